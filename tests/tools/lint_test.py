"""The linter, run on small trees with planted findings."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGES = pathlib.Path(os.environ.get("BUILD_DIR", ""), "tools/lint/node_modules")
FINDING = "inline int* Nothing() {\n  return 0;\n}\n"
WORKFLOW = "on: push\njobs:\n  one:\n    runs-on: ubuntu-latest\n    steps:\n      - run: echo %s\n"


@unittest.skipUnless(all(map(shutil.which, ["clang-format-19", "flake8", "mypy", "shellcheck"])),
                     "./dev lint installs the linters")
class LintTest(unittest.TestCase):
    def setUp(self):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory())

    def lint(self, files, exit_code):
        """Lints the files in a new tree. All trees of a test share one cache."""
        tree = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        configuration = {name: (ROOT / name).read_text()
                         for name in (".clang-tidy", ".clang-format", "tests/.clang-tidy")}
        for name, text in {"build/compile_commands.json": "[]", **configuration, **files}.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text)
        (tree / "build/tools/lint").mkdir(parents=True)
        (tree / "build/tools/lint/node_modules").symlink_to(PACKAGES)
        done = subprocess.run([sys.executable, ROOT / "tools/lint/lint.py", "--build=build"],
                              cwd=tree, env={**os.environ, "XDG_CACHE_HOME": self.scratch},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, exit_code, done.stdout)
        return done.stdout

    def test_finding_in_a_new_file_fails_with_its_place(self):
        for name, text, expected in [
            ("api/new.cc", FINDING, "api/new.cc:2:.*use-nullptr"),
            ("api/never_included.h", FINDING, "never_included.h:2:.*use-nullptr"),
            ("tests/new_test.cc", FINDING, "new_test.cc:2:.*use-nullptr"),
            ("api/new.cc", "int BadName;\n", "new.cc:1:.*identifier-naming"),
            ("api/new.cc", "int  spaced;\n", "new.cc:1:.*clang-format"),
            ("deploy/script", "#!/bin/sh\nrm $1\n", "SC2086"),
            ("tests/new_test.py", "import os\n", "F401"),
            ("tools/new.py", "def same(x):\n    return x\n", "no-untyped-def"),
        ]:
            with self.subTest(expected):
                self.assertRegex(self.lint({"api/clean.cc": "int a;\n", name: text}, 1), expected)

    def test_main_files_share_a_batch_and_keep_their_findings(self):
        output = self.lint({"bench/a.cc": "int main() {\n  return 0;\n}\n",
                            "bench/b.cc": "int main() {\n  throw 1;\n}\n"}, 1)
        self.assertRegex(output, "b.cc:1:.*exception-escape")
        self.assertIn("Main1", output)
        self.assertNotIn("splitting", output)

    @unittest.skipUnless(PACKAGES.exists(), "./dev lint installs the npm packages")
    def test_javascript_is_checked_for_format_markup_and_types(self):
        output = self.lint({"api/new.js": "export const f = (x)=>{ x.innerHTML = 1 };\n"}, 1)
        for expected in ("Code style issues", "Text must stay text", "implicitly has an 'any'"):
            self.assertIn(expected, output)

    @unittest.skipUnless(shutil.which("actionlint"), "actionlint is not on PATH")
    def test_workflow_with_untrusted_text_in_its_script_fails(self):
        self.lint({".github/workflows/new.yml": WORKFLOW % "hello"}, 0)
        unsafe = WORKFLOW % "${{ github.event.head_commit.message }}"
        self.assertRegex(self.lint({".github/workflows/new.yml": unsafe}, 1),
                         "new.yml:6:.*untrusted")

    def test_without_actionlint_the_workflows_are_reported_as_skipped(self):
        programs = pathlib.Path(tempfile.mkdtemp(dir=self.scratch))
        for program in pathlib.Path("/usr/bin").glob("clang*"):
            (programs / program.name).symlink_to(program)
        with mock.patch.dict(os.environ, PATH=str(programs)):
            output = self.lint({".github/workflows/new.yml": WORKFLOW % "hello"}, 0)
        self.assertIn("SKIPPED the workflows", output)

    def test_exempt_header_is_not_reported_through_a_new_source(self):
        self.lint({"engine/state/view.h": FINDING,
                   "engine/new.cc": '#include "engine/state/view.h"\n'}, 0)

    def test_cache_is_shared_by_clones_and_notices_a_changed_header(self):
        files = {"engine/state/view.h": "using Handle = int;\n",
                 "api/new.cc": '#include "engine/state/view.h"\n\nHandle handle = 0;\n'}
        self.assertIn("0 of them cached", self.lint(files, 0))
        self.assertIn("1 of them cached", self.lint(files, 0))
        files["engine/state/view.h"] = "using Handle = int*;\n"
        self.lint(files, 1)
        self.assertIn("0 of them cached", self.lint(files, 1))
