"""The README and the library's pages show only code that some test runs."""

import re
import unittest

from reader import ROOT, fenced

# A page's other blocks than `cpp` and output. These tests take one block of each language.
SINGLE_BLOCKS = {
    "building.md": ["cmake", "ini", "meson"],  # embedding, subproject
    "embedding.md": ["sh"],  # embedding
    "flatbuffers.md": ["fbs"],  # library_pages
    "on-disk.md": ["sh", "cmake"],  # embedding
}
# These tests take every block of the languages.
ALL_BLOCKS = {
    "moving.md": ["sh"],  # library_tools
    "orders.md": ["sh", "fbs"],  # library_pages
    "tools.md": ["sh"],  # library_tools
}


class ReadmeCodeTest(unittest.TestCase):
    def test_its_cpp_is_a_part_of_the_ledger(self):
        code = dict(fenced((ROOT / "README.md").read_text()))["cpp"]
        self.assertIn(code, (ROOT / "engine/examples/ledger.cc").read_text())

    def test_the_librarys_pages_have_no_block_that_the_tests_pass_over(self):
        for path in (ROOT / "docs/library").glob("*.md"):
            run = ["cpp", "text", *ALL_BLOCKS.get(path.name, [])]
            languages = re.findall(r"(?m)^ *```(\S+)", path.read_text())
            self.assertEqual([language for language in languages if language not in run],
                             SINGLE_BLOCKS.get(path.name, []), path.name)
