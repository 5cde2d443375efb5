"""docs/library/orders.md works as it stands, outside the checkout, with the installed library."""

import contextlib
import os
import pathlib
import subprocess
import sys
import textwrap
import unittest

from installed import install

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "manual"))
from reader import ROOT, Reader, Step, fenced, page, steps  # noqa: E402

PAGE = page("library/orders.md")
INSTALLED = "/usr/local/share/doc/halo"


def without_indents(code: str) -> str:
    return "\n".join(line.strip() for line in code.strip().splitlines())


class OrdersPageTest(unittest.TestCase):
    def test_the_service_builds_with_cmake_and_answers_as_the_page_shows(self):
        reader = Reader(self.enterContext(contextlib.ExitStack()))
        prefix = install(reader.home)
        build, *others = (Step(*map(textwrap.dedent, step))
                          for step in steps(PAGE))
        # The reader's shell would not wait for the compiler on a busy machine.
        self.assertIn(INSTALLED, build.commands)
        subprocess.run(
            ["bash", "-ec", build.commands.replace(INSTALLED, str(prefix / "share/doc/halo"))],
            cwd=reader.folder, env=os.environ | {"CMAKE_PREFIX_PATH": str(prefix)}, check=True)
        for step in others:
            reader.follow(step)

    def test_the_excerpts_are_in_the_source(self):
        source = without_indents("".join(
            path.read_text() for path in (ROOT / "engine/examples/orders").iterdir()))
        excerpts = [code for language, code in fenced(PAGE) if language in ("cpp", "fbs")]
        self.assertGreater(len(excerpts), 5)
        for excerpt in excerpts:
            self.assertTrue(without_indents(excerpt) in source, excerpt)
