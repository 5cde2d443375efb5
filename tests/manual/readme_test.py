"""The README and the library's pages show only code that some test runs."""

import contextlib
import re
import shutil
import textwrap
import unittest

from reader import ROOT, Reader, Step, fenced, library_pages, section, steps

README = (ROOT / "README.md").read_text()
# This project builds the server by copying the one under test.
COPYING_BUILD = """project('halo', 'cpp')
subdir('api/main')
"""
COPYING_TARGET = """custom_target(output: 'halo-server',
  command: ['cp', find_program('halo-server'), '@OUTPUT@'])
"""

# A page's other blocks than `cpp` and output. These tests take one block of each language.
SINGLE_BLOCKS = {
    "embedding.md": ["sh", "cmake"],  # embedding
    "library-build.md": ["ini", "meson"],  # embedding, subproject
    "modelling.md": ["fbs"],  # library_pages
    "scaling.md": ["sh", "cmake"],  # embedding
}
# These tests take every block of the languages.
ALL_BLOCKS = {
    "deploying.md": ["sh"],  # library_pages
    "library-sql-states.md": ["sh"],  # library_pages
    "library-tools.md": ["sh"],  # library_tools
    "orders.md": ["sh", "fbs"],  # library_pages
    "running.md": ["sh"],  # library_tools
}


class ReadmeCodeTest(unittest.TestCase):
    def test_its_cpp_is_a_part_of_the_ledger(self):
        code = dict(fenced(README))["cpp"]
        self.assertIn(code, (ROOT / "engine/examples/ledger.cc").read_text())

    def test_its_first_command_serves_the_things_to_try(self):
        """The second runs the tests, and .ci/run calls it. tests/deploy installs the library."""
        run = steps(README)[0].commands.split("#")[0]
        with contextlib.ExitStack() as cleanup:
            reader = Reader(cleanup)
            for name in ("dev", "meson_options.txt"):
                shutil.copy(ROOT / name, reader.folder)
            (reader.folder / "tools").symlink_to(ROOT / "tools")
            (reader.folder / "meson.build").write_text(COPYING_BUILD)
            (reader.folder / "api/main").mkdir(parents=True)
            (reader.folder / "api/main/meson.build").write_text(COPYING_TARGET)
            reader.follow(Step(f"{run} --listen 127.0.0.1:8080 2>dev.log &\n",
                               "...Halo serves at http://127.0.0.1:8080...Ctrl-C stops it."))
            for commands, output in steps(section(README, "## Three things to try")):
                reader.follow(Step(commands, textwrap.dedent(output)))
            self.assertTrue(any((reader.folder / "halo-data").iterdir()))

    def test_the_librarys_pages_have_no_block_that_the_tests_pass_over(self):
        for path in library_pages():
            run = ["cpp", "text", *ALL_BLOCKS.get(path.name, [])]
            languages = re.findall(r"(?m)^ *```(\S+)", path.read_text())
            self.assertEqual([language for language in languages if language not in run],
                             SINGLE_BLOCKS.get(path.name, []), path.name)
