"""The generated files of the manual are what the programs say today."""

import os
import pathlib
import sys
import unittest

from reader import ROOT, fenced, page

sys.path.append(str(ROOT / "tools/reference"))
import generate  # noqa: E402


class GeneratedFilesTest(unittest.TestCase):
    def test_no_file_is_stale(self):
        server = pathlib.Path(os.environ["HALO_TEST_PROGRAMS"].split(":")[0])
        stale = [str(path.relative_to(ROOT)) for path, text in generate.files(server.parent).items()
                 if path.read_text("utf-8") != text]
        self.assertEqual(stale, [], "run `./dev openapi`")

    def test_the_pages_reach_every_level(self):
        self.assertIn("--grace-period", page("reference/commands.md"))
        self.assertIn("--from-data-dir", page("reference/flags.md"))
        self.assertIn("| `HYPERFLEET-CNF-002` | 412 |", page("reference/errors.md"))

    def test_the_librarys_reference_has_the_public_declarations_without_their_bodies(self):
        reference = page("reference/library.md")
        for shown in ("## store.h", "## postgres/options.h", "  void Stop();\n",
                      "  Change Remove(std::string key) const;\n", "  kProven,\n"):
            self.assertIn(shown, reference)
        self.assertNotRegex(reference, r"private:|protected:|[Pp]rivate to Halo|(?m:^ +return )")
        for _, code in fenced(reference):
            self.assertEqual(code.count("{"), code.count("}"), code)
