"""How `./dev test` overlaps compiling with testing, over a tiny ninja project of scripts."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
# It acts like a GoogleTest program with the tests NAME.A to NAME.C, and logs those that it runs.
PROGRAM = """#!{python}
import fnmatch, os, pathlib, sys
flags = dict(flag.partition("=")[::2] for flag in sys.argv[1:])
os.chdir(os.path.dirname(sys.argv[0]))
mutant = os.environ.get("HALO_MUTANT", "")
patterns = flags.get("--gtest_filter", "*").split(":")
cases = [c for c in "ABC" if any(fnmatch.fnmatch("{name}." + c, p) for p in patterns)]
if "--gtest_list_tests" in flags:
    print("{name}.", *(case + "  # GetParam() = 1" for case in cases), sep="\\n  ")
    sys.exit()
{body}
print(f"[==========] Running {{len(cases)}} tests")
with open("ran", "a") as log:
    log.write("".join(f"{name}.{{case}}{{mutant}}\\n" for case in cases))
if "--gtest_output" in flags:
    pathlib.Path(flags["--gtest_output"][4:]).write_text("<testsuites>" + "".join(
        f'<testcase classname="{name}" name="{{case}}"/>' for case in cases) + "</testsuites>")
sys.exit(bool(mutant))
"""
# A compiler that ends only after a test has run.
AFTER_A_TEST = "timeout 60 sh -c 'until [ -e ran ]; do sleep 0.05; done'"


def is_alive(pid):
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


class QueueTest(unittest.TestCase):
    def setUp(self):
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ninja = "rule make\n  command = $first && cp $out.in $out && chmod +x $out\n"
        self.programs = []
        self.targets = []

    def add_target(self, name, compiler="true", body=""):
        (self.build / f"{name}.in").write_text(
            PROGRAM.format(python=sys.executable, name=name, body=body))
        self.ninja += f"build {name}: make\n  first = {compiler}\n"
        self.targets.append({"id": name, "filename": [str(self.build / name)]})

    def add(self, name, compiler="true", body="", depends=(), **settings):
        self.add_target(name, compiler, body)
        self.programs.append({"name": name, "suite": ["halo:quick"], "is_parallel": True,
                              "cmd": [str(self.build / name)], "depends": [name, *depends],
                              **settings})

    def add_guard(self, test):
        # The guard's file is new, so it counts as recently changed.
        subprocess.run("git init -q && git -c user.name=test -c user.email=test@halo.invalid "
                       "commit -q --allow-empty -m begin", shell=True, cwd=self.build, check=True)
        (self.build / "engine").mkdir()
        (self.build / "engine/check.cc").write_text('GUARD("-out", true)')
        (self.build / "tests/mutation").mkdir(parents=True)
        (self.build / "tests/mutation/guards.tsv").write_text(f"guard\ttest\n-out\t{test}\n")
        self.programs.append({
            "name": "mutants", "suite": ["halo:mutation"], "is_parallel": False, "priority": -1,
            "depends": [], "env": {"HALO_TEST_SHARDS": "2"},
            "cmd": [sys.executable, str(TESTS / "mutation/run_mutants.py"), *[str(self.build)] * 2]
        })

    def start(self, *words, **environment):
        (self.build / "build.ninja").write_text(self.ninja)
        (self.build / "meson-info").mkdir(exist_ok=True)
        (self.build / "meson-info/intro-tests.json").write_text(json.dumps(self.programs))
        (self.build / "meson-info/intro-targets.json").write_text(json.dumps(self.targets))
        inherited = {name: value for name, value in os.environ.items() if "HALO_" not in name}
        return self.enterContext(subprocess.Popen(
            [sys.executable, TESTS / "run_tests.py", "--compile", "2", "--", self.build, *words],
            env={**inherited, "TMPDIR": str(self.build), **environment},
            stdout=subprocess.PIPE, text=True))

    def run_tests(self, *words, code=0, last, **environment):
        runner = self.start(*words, **environment)
        output, _ = runner.communicate()
        self.assertEqual((runner.returncode, output.splitlines()[-1]), (code, last), output)
        return output

    def ran(self):
        return (self.build / "ran").read_text().split()

    def await_true(self, condition):
        deadline = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def test_python_test_can_kill_a_mutant(self):
        (self.build / "guard_test.py").write_text(
            "import os, unittest\nclass Script(unittest.TestCase):\n"
            "    def test_guard(self): assert 'HALO_MUTANT' not in os.environ\n")
        self.add("script", cmd=[sys.executable, str(TESTS / "run_unittest.py"), str(self.build)])
        self.add_guard("Script.test_guard")
        self.run_tests("mutants", last="1 passed, 0 failed")

    def test_guard_with_a_missing_test_fails_although_its_file_is_unchanged(self):
        self.add("Unit")
        self.add_guard("Unit.A")
        (self.build / "engine/other.cc").write_text('GUARD("unchanged", true)')
        (self.build / ".gitignore").write_text("other.cc")
        with (self.build / "tests/mutation/guards.tsv").open("a") as table:
            table.write("unchanged\tUnit.Missing\n")
        self.assertIn("there is no test Unit.Missing",
                      self.run_tests("all", code=1, last="4 passed, 1 failed"))

    def test_program_runs_while_its_batch_still_compiles(self):
        self.add("Slow", AFTER_A_TEST)
        self.add("Quick")
        self.assertRegex(self.run_tests(last="6 passed, 0 failed"),
                         r"\ncompiling ended after \d+ s, the tests ended after \d+ s\n")

    def test_program_waits_for_what_it_starts_and_runs_again_when_nothing_is_to_build(self):
        self.add_target("server", "sleep 0.5")
        self.add("Client", body="assert os.path.exists('server')", depends=["server"])
        self.run_tests(last="3 passed, 0 failed")
        self.run_tests(last="3 passed, 0 failed")

    def test_higher_priority_compiles_first_and_the_rest_makes_way_for_tests(self):
        self.add("Late", "test -e Early && nice >late")
        self.add("Early", "sleep 0.2 && nice >early", priority=1)
        self.run_tests(last="6 passed, 0 failed")
        self.assertEqual([int((self.build / name).read_text()) for name in ("early", "late")],
                         [os.nice(0), min(os.nice(0) + 10, 19)])

    def test_compile_error_is_shown_and_fails_the_run(self):
        self.add("Good", priority=1)
        self.add("Bad", "printf 'error: %s' 'no such name' && false")
        self.add("Later", priority=-1)
        output = self.run_tests(code=1, last="3 passed, 1 failed")
        self.assertIn("error: no such name", output)
        self.assertIn("the build, so these did not run: Bad, Later\n", output)

    def test_interrupt_ends_compilers_and_tests(self):
        self.add("Hangs", body="os.system('setsid sh -c \"echo \\$$ >a; mv a test.pid; "
                               "exec sleep 600\"')")
        self.add("Never", "echo $$$$ >b && mv b compiler.pid && exec sleep 600")
        runner = self.start()
        files = [self.build / "test.pid", self.build / "compiler.pid"]
        self.await_true(lambda: all(file.exists() for file in files))
        runner.send_signal(signal.SIGINT)
        self.assertEqual(runner.wait(), 128 + signal.SIGINT)
        self.await_true(lambda: not any(is_alive(int(file.read_text())) for file in files))
        self.assertEqual([path for path in self.build.glob("halo-tests.*") if path.is_dir()], [])

    def test_shards_run_each_test_once(self):
        self.add("Long", env={"HALO_TEST_SHARDS": "2"})
        self.assertRegex(self.run_tests(last="3 passed, 0 failed"), r"Long\.2 +ok +1 tests")
        self.assertCountEqual(self.ran(), ["Long.A", "Long.B", "Long.C"])

    def test_shares_run_each_test_once(self):
        self.add("Long", env={"HALO_TEST_SHARDS": "2"})
        self.add("Short")
        self.run_tests("all", "1/2", last="4 passed, 0 failed")
        self.run_tests("all", "2/2", last="2 passed, 0 failed")
        self.assertCountEqual(self.ran(), [f"{name}.{case}" for name in ("Long", "Short")
                                           for case in "ABC"])

    def test_stopped_run_keeps_the_log_and_has_shown_how_far_it_was(self):
        self.add("Hangs", body="print('[       OK ] Hangs.A', flush=True); os.system('sleep 600')")
        runner = self.start(HALO_TEST_PROGRESS_SECONDS="0.1")
        self.assertTrue(any(line.split()[:4] == ["Hangs", "running", "1", "tests"]
                            for line in runner.stdout))
        runner.terminate()
        runner.wait()
        self.assertEqual((self.build / "test-logs/Hangs.log").read_text(), "[       OK ] Hangs.A\n")

    def test_program_that_outlasts_its_timeout_is_ended_and_fails(self):
        self.add("Hangs", body="os.system('sleep 600')", timeout=0.05)
        self.assertIn("Hangs (no end within", self.run_tests(code=1, last="0 passed, 1 failed"))

    def test_program_that_crashes_fails_with_its_signal(self):
        self.add("Dies", body="import atexit; atexit.register(os.kill, os.getpid(), 9)")
        self.assertIn("Dies (signal 9)", self.run_tests(code=1, last="3 passed, 1 failed"))

    def test_shard_that_leaves_out_a_test_fails(self):
        self.add("Long", body="cases = cases[:1]", env={"HALO_TEST_SHARDS": "2"})
        self.assertIn("Long.1 (1 of 2 tests ran)",
                      self.run_tests(code=1, last="2 passed, 1 failed"))

    def test_guard_reuses_the_pass_of_this_run(self):
        self.add("Killer")
        self.add_guard("Killer.B")
        self.run_tests("all", last="4 passed, 0 failed", HALO_TEST_PARALLEL="1")
        self.assertEqual(self.ran(), ["Killer.A", "Killer.B", "Killer.C", "Killer.B-out"])

    def test_quick_tier_and_the_rest_run_nothing_twice(self):
        self.add("Killer")
        self.add_guard("Killer.B")
        self.run_tests(last="3 passed, 0 failed", HALO_TEST_PASSED=self.build)
        self.run_tests("rest", last="1 passed, 0 failed", HALO_TEST_PASSED=self.build)
        self.assertEqual(self.ran(), ["Killer.A", "Killer.B", "Killer.C", "Killer.B-out"])

    def test_guards_alone_build_their_tests_and_run_them_both_ways(self):
        self.add("Killer")
        self.add_guard("Killer.B")
        self.run_tests("mutants", last="1 passed, 0 failed")
        self.assertEqual(self.ran(), ["Killer.B-out", "Killer.B"])

    def test_guard_fails_if_its_test_fails_in_one_shard_anyway(self):
        self.add("Killer", body="assert 'B' not in cases", env={"HALO_TEST_SHARDS": "2"})
        self.add_guard("Killer.B")
        self.assertIn("Killer.B fails with the guard in place", self.run_tests(
            "all", code=1, last="2 passed, 2 failed", HALO_TEST_PARALLEL="1"))
