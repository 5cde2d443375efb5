"""What `./dev test` builds for a name, and which guards it takes out."""

import os
import pathlib
import subprocess
import sys
import unittest

from mutation import sample
from repository import RepositoryTestCase

TESTS = pathlib.Path(__file__).resolve().parents[1]


def built_for(name):
    targets = subprocess.check_output(
        [sys.executable, TESTS / "programs.py", os.environ["BUILD_DIR"], name], text=True)
    return {os.path.basename(target) for target in targets.split()}


class TargetsTest(unittest.TestCase):
    def test_name_builds_only_the_programs_that_it_needs(self):
        self.assertEqual(built_for("base"), {"base_test"})
        self.assertEqual(built_for("CoalescerTest"), {"engine_test"})
        self.assertEqual(built_for("ReadmeTest.Three"), {"e2e_test", "halo", "halo-server"})
        self.assertLess({"halo-server", "package-lock.json"}, built_for("ConsoleRoles.AViewer"))
        self.assertEqual(built_for("NoTestHasThisName"), set())

    def test_shared_suite_builds_every_program_that_links_it(self):
        self.assertEqual(built_for("LeaseConformance"),
                         {"engine_test", "forking_store_test", "postgres_test", "sqlite_test"})


class GuardSampleTest(RepositoryTestCase):
    GUARDS = {f"guard{i:02}": f"file{i}.cc" for i in range(30)}

    def change(self, name, text="int a;"):
        self.write(name, text)
        self.commit()

    def choose(self, commits=1):
        return sample.choose(self.tree, self.GUARDS, commits)

    def test_twenty_commits_take_out_every_guard_once(self):
        taken = []
        for i in range(20):
            self.change(f"unrelated{i}.cc")
            taken += self.choose()
        self.assertCountEqual(taken, self.GUARDS)

    def test_guards_in_recently_changed_files_are_taken_out(self):
        for name in ("file4.cc", "file5.cc", "file6.cc"):
            self.change(name)
        self.write("file7.cc", "int a;")
        self.assertEqual(self.choose(2) & {"guard04", "guard05", "guard06", "guard07"},
                         {"guard05", "guard06", "guard07"})

    def test_docs_and_comments_do_not_move_the_sample(self):
        self.change("file4.cc", "int a = 1'000;\nchar b = '\"';\n")
        self.change("file5.cc")
        before = self.choose()
        for name, text in [
            ("README.md", "Words."),
            ("tool.py", "# A comment."),
            ("file4.cc", "int a = 1'000;  // It's new.\nchar b = '\"';  // So is \"this\".\n"),
            ("file4.cc", "/* Two\nlines. */\nint a =\n    /*count=*/1'000;\nchar b = '\"';\n"),
        ]:
            with self.subTest(text):
                self.write(name, text)
                self.assertEqual(self.choose(), before)
                self.commit()
                self.assertEqual(self.choose(), before)

    def test_slashes_in_a_string_are_code(self):
        for text in (b'"http://a"', b'"\\" // a"', b'R"x(\n)" // a\n)x"', b'"/*" a "*/"'):
            self.assertNotEqual(sample.tokens(text), sample.tokens(text.replace(b"a", b"b")))
