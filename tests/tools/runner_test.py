"""What `./dev test` runs and what it says it skipped, over a build folder of small programs."""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap
import unittest
import unittest.mock

import programs

TESTS = pathlib.Path(__file__).resolve().parents[1]
# GoogleTest's report of a skipped test, and its output up to a crash.
REPORT = """<testsuites><testsuite>
<testcase classname="Disk" name="Locks" status="run" result="skipped">
<skipped message="../tests/disk_test.cc:12&#x0A;only root can lock"/></testcase>
<testcase classname="Disk" name="Syncs" status="run" result="skipped"><skipped/></testcase>
</testsuite></testsuites>"""
OUTPUT = """[ RUN      ] Disk.Locks
../tests/disk_test.cc:12: Skipped
only root can lock
[  SKIPPED ] Disk.Locks (0 ms)
[ RUN      ] Disk.Crashes
"""


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.programs = []
        self.add_tests("fast", "quick", "def test_adds(self): pass")
        self.add_tests("slow", "deploy",
                       "def test_image(self): pass\ndef test_chart(self): self.fail()")

    def add(self, name, suite, *arguments):
        self.programs.append({"name": name, "suite": [f"halo:{suite}"], "is_parallel": True,
                              "cmd": [sys.executable, *map(str, arguments)]})

    def add_tests(self, name, suite, body):
        (self.build / name).mkdir()
        (self.build / name / "some_test.py").write_text(
            f"import unittest\nclass {name.title()}(unittest.TestCase):\n"
            + textwrap.indent(body, "    "))
        self.add(name, suite, TESTS / "run_unittest.py", self.build / name)

    def run_tests(self, *words, code=0, last):
        (self.build / "meson-info").mkdir(exist_ok=True)
        (self.build / "meson-info/intro-tests.json").write_text(json.dumps(self.programs))
        done = subprocess.run([sys.executable, TESTS / "run_tests.py", self.build, *words],
                              env={**os.environ, "HALO_TEST_PASSED": self.build},
                              stdout=subprocess.PIPE, text=True)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (code, last), done.stdout)
        return done.stdout

    def test_each_tier_runs_its_programs_and_says_what_it_left_out(self):
        self.add_tests("web", "e2e", "def test_a(self): pass\ndef test_b(self): pass")
        self.assertRegex(self.run_tests(last="1 passed, 0 failed"),
                         r"\nleft out; `\./dev test rest`.*\n  web\n")
        self.assertRegex(self.run_tests("rest", last="2 passed, 0 failed"),
                         r"\nleft out; `\./dev test`.*\n  fast\n")
        self.assertRegex(self.run_tests("all", last="3 passed, 0 failed"),
                         r"logs\n\nleft out; `\./dev test release`.*\n"
                         r"  every guard and fault, .* deploy")
        self.assertNotIn("left out", self.run_tests("adds", last="1 passed, 0 failed"))

    def test_only_all_and_a_name_run_the_long_tests_and_at_full_size(self):
        self.add_tests("web", "e2e", "def test_short(self): pass\ndef test_long(self):\n"
                       "    import os; assert os.environ['HALO_TEST_SIZE'] == 'full'")
        self.programs[-1]["env"] = {"HALO_TEST_LONG": "*_long"}
        self.add_tests("demo", "e2e", "def test_whole(self): pass")
        self.programs[-1]["env"] = {"HALO_TEST_LONG": "*", "HALO_TEST_LONG_CODE": "no/such/"}
        self.assertRegex(self.run_tests("rest", last="1 passed, 0 failed"),
                         r"\nleft out; `\./dev test all` runs the long tests.*\n  demo, web\n")
        self.run_tests("all", last="4 passed, 0 failed")
        self.run_tests("web", last="2 passed, 0 failed")

    def test_long_tests_run_after_a_change_of_their_code(self):
        settings = {"HALO_TEST_LONG": "*", "HALO_TEST_LONG_CODE": "tools/demo/:docs/demo.md"}
        for changed, left_out in ("tools/demo/a.py", ""), ("docs/demo.md", ""), ("tools/b.py", "*"):
            with unittest.mock.patch("changes.recent", return_value={changed}):
                self.assertEqual(programs.long_tests({"env": settings}), left_out)

    def test_processor_time_of_a_program_includes_its_daemons(self):
        (self.build / "daemon.py").write_text(
            "import time\nwhile time.process_time() < 0.5: pass\n")
        self.add_tests("web", "quick", f"""def test_a(self):
    import os, time
    pid = os.popen("{sys.executable} {self.build}/daemon.py >/dev/null & echo $!").read()
    while os.path.exists("/proc/" + pid.strip()): time.sleep(0.05)""")
        table = self.run_tests(last="2 passed, 0 failed").split("processor seconds:")[1]
        self.assertGreaterEqual(float(re.search(r"(\S+)  web", table)[1]), 0.5)

    def test_plain_run_ends_with_the_output_of_what_failed(self):
        self.add_tests("web", "quick", "def test_a(self): self.fail('the button is gone')")
        output = self.run_tests(code=1, last="1 passed, 1 failed")
        self.assertIn("the button is gone", output.split("the tests ended after")[1])

    def test_each_skipped_test_is_named_under_its_reason(self):
        self.add_tests("web", "quick", "def test_a(self): self.skipTest('no browser')\n"
                       "def test_b(self): self.skipTest('no browser')")
        self.add("disk", "quick", "-c",
                 f"import sys; open(sys.argv[1].split(':', 1)[1], 'w').write({REPORT!r})")
        output = self.run_tests(last="1 passed, 0 failed, 4 skipped")
        self.assertIn("\nskipped: no browser\n  Web.test_a\n  Web.test_b\n", output)
        self.assertIn("\nskipped: only root can lock\n  Disk.Locks\n", output)
        self.assertIn("\nskipped: the test gives no reason\n  Disk.Syncs\n", output)

    def test_skip_before_a_crash_is_named(self):
        self.add("disk", "quick", "-c", f"print({OUTPUT!r}); exit(1)")
        self.assertIn("\nskipped: only root can lock\n  Disk.Locks\n",
                      self.run_tests(code=1, last="1 passed, 1 failed, 1 skipped"))

    def test_tests_of_a_class_that_was_not_set_up_do_not_pass(self):
        body = ("@classmethod\ndef setUpClass(cls): raise {}\n"
                "def test_a(self): pass\ndef test_b(self): pass")
        self.add_tests("helm", "quick", body.format("unittest.SkipTest('no Helm')"))
        self.add_tests("broken", "quick", body.format("OSError"))
        self.assertIn("\nskipped: no Helm\n  Helm.test_a\n  Helm.test_b\n",
                      self.run_tests(code=1, last="1 passed, 2 failed, 2 skipped"))

    def test_name_after_a_suite_selects_among_its_tests(self):
        self.run_tests("deploy", code=1, last="1 passed, 1 failed")
        self.run_tests("deploy", "image", last="1 passed, 0 failed")
        self.run_tests("deploy", "adds", code=1, last="0 passed, 0 failed")
        self.run_tests("image", code=1, last="0 passed, 0 failed")

    def test_filter_does_not_hide_a_file_that_does_not_load(self):
        (self.build / "fast/other_test.py").write_text("import no_such_module")
        done = subprocess.run([*self.programs[0]["cmd"], "--gtest_filter=*adds*"],
                              stderr=subprocess.PIPE, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertIn("no_such_module", done.stderr)
