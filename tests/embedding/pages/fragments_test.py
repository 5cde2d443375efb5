"""Each block of `cpp` in the library's pages runs inside the ledger, and prints what is shown."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import unittest

from installed import install

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "manual"))
from reader import ROOT, fenced, library_pages, matches, scratch  # noqa: E402

HEADERS = ("csignal latch thread utility boost/asio.hpp engine/asio.h engine/flat.h "
           "engine/importer.h engine/matchers.h engine/on_disk.h engine/past.h "
           "payments_generated.h")
IS_GLOBAL = re.compile(r"(?m)^(template|boost::asio::awaitable)")


def fragments():
    """Yields each block's page, its code, and the block of `text` after it, if there is one."""
    for path in library_pages():
        blocks = [] if path.name == "orders.md" else fenced(path.read_text())
        for (language, code), (following, shown) in zip(blocks, [*blocks[1:], ("", "")]):
            # The whole programs, and the excerpts of orders.md, have tests of their own.
            if language == "cpp" and "int main(" not in code:
                yield path.stem, code, shown if following == "text" else None


def program(codes):
    """Returns the ledger, which runs the code with the number $FRAGMENT once its store is open."""
    ledger = (ROOT / "engine/examples/ledger.cc").read_text()
    cases = "".join(f'if (std::atoi(std::getenv("FRAGMENT")) == {number}) {{\n{code}'
                    "return absl::OkStatus();\n}\n"
                    for number, code in enumerate(codes) if not IS_GLOBAL.search(code))
    head, run, rest = ledger.partition("absl::Status Run(")
    return ("".join(f'#include "{header}"\n' for header in HEADERS.split())
            + head + "".join(filter(IS_GLOBAL.search, codes)) + run
            + re.sub(r"Store::Open.*\n", lambda line: line[0] + cases, rest))


class FragmentsTest(unittest.TestCase):
    def test_each_fragment_runs_and_prints_what_its_page_shows(self):
        home = scratch(self.enterContext(contextlib.ExitStack()))
        found = list(fragments())
        self.assertGreater(len(found), 20)
        (home / "fragments.cc").write_text(program([code for _, code, _ in found]))
        (home / "payments.fbs").write_text(
            dict(fenced((ROOT / "docs/library/modelling.md").read_text()))["fbs"])
        packages = next(install(home).rglob("halo-engine.pc")).parent
        subprocess.run(
            ["bash", "-ec", "flatc --cpp --gen-object-api --reflect-names payments.fbs; "
             "g++ -std=c++20 fragments.cc -o fragments "
             "$(pkg-config --cflags --libs halo-engine-disk gmock)"],
            cwd=home, env=os.environ | {"PKG_CONFIG_PATH": str(packages)}, check=True)
        for number, (name, code, shown) in enumerate(found):
            if not IS_GLOBAL.search(code):
                with self.subTest(page=name, code=code):
                    # The fragments of one page share their stores, as they do for its reader.
                    (home / name).mkdir(exist_ok=True)
                    self.check(home / name, number, code, shown)

    def check(self, folder, number, code, shown):
        with subprocess.Popen(["../fragments"], cwd=folder, stdout=subprocess.PIPE, text=True,
                              env=os.environ | {"FRAGMENT": str(number)}) as running:
            if "SIGINT" in code:
                # The rest of what its page shows needs a database that stops.
                self.assertEqual(running.stdout.readline(), shown.splitlines(True)[0])
                running.send_signal(signal.SIGINT)
                shown = None
            printed = running.stdout.read()
        self.assertEqual(running.returncode, 0, printed)
        self.assertNotIn(": Failure", printed, "an expectation of GoogleTest has failed")
        if shown is not None:
            self.assertTrue(matches(printed, re.sub(r"\d{4}-\d\d-\d\d", "...", shown)), printed)
