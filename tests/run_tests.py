"""Runs the test programs of a build folder and adds up what they report.

Programs and their suites come from meson; programs.py says what NAME selects. With --compile, each
program joins the queue as soon as it and what it starts are linked. docs/testing.md describes the
order. The output names what was skipped, and why. The last line is
`N passed, N failed[, N skipped]`; the exit code is 0 only when a test ran and nothing failed.
"""

import argparse
import concurrent.futures
import dataclasses
import itertools
import os
import pathlib
import queue
import re
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import xml.etree.ElementTree

from compiling import Compiler
from programs import TIERS, Program, select, targets

# Most of the time a test waits for a server that it starts.
PARALLEL = int(os.environ.get("HALO_TEST_PARALLEL", "4"))
# Meson's limits are for a quiet machine; a shared one is slower. Nothing may hang for ever.
TIMEOUT_FACTOR = 10
NO_TIMEOUT_LIMIT = 3600
TAIL_LINES = 60
# A failure or a sanitizer's report is far from the end when a program goes on after it.
REPORT = re.compile(r"(?:WARNING|ERROR): \w+Sanitizer:|: runtime error: |: Failure$")
REPORT_LINES = 120
STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)
TESTS = pathlib.Path(__file__).resolve().parent
# For programs that are built with a sanitizer, and those that they start.
SANITIZERS = {
    "LSAN_OPTIONS": f"suppressions={TESTS}/leak_sanitizer.supp:print_suppressions=0",
    "TSAN_OPTIONS": f"suppressions={TESTS}/thread_sanitizer.supp",
}
# GoogleTest puts the place of GTEST_SKIP on a line before the reason.
PLACE = re.compile(r"\A\S+:\d+(: Skipped)?$", re.MULTILINE)

running: set[subprocess.Popen[bytes]] = set()
starting = threading.Lock()
printing = threading.Lock()


@dataclasses.dataclass(order=True)
class Job:
    """One process: a program, or a shard of its tests. The lowest job runs first."""

    rank: tuple[int, bool]
    name: str
    program: Program = dataclasses.field(compare=False)
    test_filter: str
    # How many tests a shard must report.
    expected: int = 0


class Result:
    """What one program reported."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.passed = 0
        self.failed: list[str] = []
        # Names with their reasons.
        self.skipped: list[tuple[str, str]] = []
        self.output = ""
        self.seconds = 0.0

    def ran(self) -> int:
        return self.passed + len(self.failed) + len(self.skipped)


def reason(message: str) -> str:
    return " ".join(PLACE.sub("", message).split()) or "the test gives no reason"


def read_report(result: Result, report: pathlib.Path) -> None:
    """Adds up a report in GoogleTest's XML format."""
    root = xml.etree.ElementTree.parse(report).getroot()
    for case in root.iter("testcase"):
        name = f"{case.get('classname')}.{case.get('name')}"
        if case.get("status") == "notrun":
            continue  # Disabled, or left out by the filter.
        if case.find("failure") is not None:
            result.failed.append(name)
        elif case.get("result") == "skipped" or case.find("skipped") is not None:
            messages = [skip.get("message", "") for skip in case.iter("skipped")]
            result.skipped.append((name, reason(messages[0] if messages else "")))
        else:
            result.passed += 1


def read_output(result: Result) -> None:
    """For a program that died before it could write its report: count what it printed."""
    started = re.findall(r"^\[ RUN      \] (\S+)", result.output, re.MULTILINE)
    passed = re.findall(r"^\[       OK \] (\S+)", result.output, re.MULTILINE)
    skipped = {name: reason(message) for message, name in re.findall(
        r"^(\S+: Skipped\n(?:(?!\[ RUN ).*\n)*?)?\[  SKIPPED \] (\S+) \(", result.output,
        re.MULTILINE)}
    result.passed = len(passed)
    result.skipped = list(skipped.items())
    result.failed = [t for t in started if t not in set(passed) | set(skipped)]


def end(process: subprocess.Popen[bytes]) -> None:
    """Ends the program and everything it started."""
    try:
        os.killpg(process.pid, signal.SIGKILL)
    except ProcessLookupError:
        pass


def interrupted(number: int, compiler: Compiler) -> None:
    """Takes the compilers and the running programs along when this one is told to stop."""
    for ignored in STOP_SIGNALS:
        signal.signal(ignored, signal.SIG_IGN)
    with starting:
        # The killed programs have not failed, so their results are not shown.
        printing.acquire(timeout=1)
        for process in list(running):
            end(process)
        compiler.stop()
        os._exit(128 + number)


def rank(program: Program) -> tuple[int, bool]:
    """The longest come first: by meson's priority, then those that start servers."""
    return -program.get("priority", 0), bool(program["is_parallel"])


def listed_tests(program: Program, test_filter: str) -> list[str]:
    """The tests that a program would run; none if it cannot list them."""
    listing = subprocess.run(
        [*program["cmd"], "--gtest_list_tests", *filter_flag(test_filter)],
        stdout=subprocess.PIPE, text=True, errors="replace", check=False)
    names = []
    suite = ""
    for line in listing.stdout.splitlines() if listing.returncode == 0 else []:
        # GoogleTest indents the cases below their `Suite.`; scripts print whole names.
        name = line.split("#")[0].strip()
        if name.endswith("."):
            suite = name
        elif name:
            names.append(suite + name)
    return [name for name in names if "DISABLED_" not in name]


def filter_flag(test_filter: str) -> list[str]:
    return [f"--gtest_filter={test_filter}"] if test_filter else []


def jobs_of(program: Program, test_filter: str) -> list[Job]:
    """Deals the tests out to the program's shards.

    GTEST_TOTAL_SHARDS would also reach the copies of itself that a test starts, so each shard
    gets the names of its tests instead.
    """
    shards = int(program.get("env", {}).get("HALO_TEST_SHARDS", "1"))
    names = listed_tests(program, test_filter) if shards > 1 else []
    shards = min(shards, len(names))
    if shards < 2:
        return [Job(rank(program), program["name"], program, test_filter)]
    return [Job(rank(program), f"{program['name']}.{at + 1}", program,
                ":".join(names[at::shards]), len(names[at::shards])) for at in range(shards)]


def run(job: Job, scratch: pathlib.Path) -> Result:
    """Runs one job to its end."""
    test = job.program
    result = Result(job.name)
    report = scratch / f"{job.name}.xml"
    command = [*test["cmd"], f"--gtest_output=xml:{report}", *filter_flag(job.test_filter)]
    limit = (test.get("timeout") or 0) * TIMEOUT_FACTOR or NO_TIMEOUT_LIMIT
    environment = {**SANITIZERS, **os.environ, **test.get("env", {}),
                   "HALO_TEST_TEMPLATES": str(scratch)}
    begin = time.monotonic()
    with starting:
        process = subprocess.Popen(
            command,
            cwd=test.get("workdir"),
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        running.add(process)
    ended = ""
    try:
        output, _ = process.communicate(timeout=limit)
    except subprocess.TimeoutExpired:
        ended = f"no end within {limit} s"
        end(process)
        output, _ = process.communicate()
    running.discard(process)
    result.seconds = time.monotonic() - begin
    result.output = output.decode(errors="replace")
    try:
        read_report(result, report)
    except (OSError, xml.etree.ElementTree.ParseError):
        read_output(result)
        ended = ended or "no report"
    if process.returncode < 0 and not ended:
        ended = f"signal {-process.returncode}"
    if result.ran() < job.expected and not ended:
        ended = f"{result.ran()} of {job.expected} tests ran"
    if ended and result.failed:
        result.failed[-1] += f" ({ended})"
    elif (process.returncode != 0 or ended) and not result.failed:
        result.failed.append(f"{job.name} ({ended or f'exit code {process.returncode}'})")
    return result


def show(result: Result) -> None:
    """One line a job; for a failed one also its failed tests and the end of its output."""
    ran = result.ran()
    if ran == 0:
        return
    verdict = "FAILED" if result.failed else "ok"
    skipped = f"  {len(result.skipped)} skipped" if result.skipped else ""
    print(f"{result.name:<28} {verdict:<7} {ran:>5} tests {result.seconds:7.1f} s{skipped}",
          flush=True)
    if not result.failed:
        return
    for name in result.failed:
        print(f"  failed: {name}")
    lines = result.output.splitlines()
    reported = next((at for at, line in enumerate(lines) if REPORT.search(line)), len(lines))
    tail = max(len(lines) - TAIL_LINES, 0)
    shown = lines[reported:min(reported + REPORT_LINES, tail)]
    for line in shown + (["..."] if shown else []) + lines[tail:]:
        print(f"  | {line}")
    sys.stdout.flush()


def show_failed_again(results: list[Result]) -> None:
    """A reader of a long log may have only its end."""
    for result in results:
        if result.failed and result.output:
            print()
            show(result)


def show_skipped(results: list[Result]) -> None:
    """Each reason once, with its tests below it."""
    by_reason: dict[str, list[str]] = {}
    for name, why in sorted(skip for result in results for skip in result.skipped):
        by_reason.setdefault(why, []).append(name)
    for why, names in by_reason.items():
        print(f"\nskipped: {why}", *names, sep="\n  ")


def show_left_out(build: str, name: str) -> None:
    """Says what a tier did not run, and which command runs it."""
    for other, command in ("quick", "./dev test"), ("rest", "./dev test rest"):
        names = sorted(program["name"] for program in select(build, other)[0])
        if names and other not in TIERS[name]:
            print(f"\nleft out; `{command}` and `./dev test all` run these programs:")
            print(textwrap.indent(textwrap.fill(", ".join(names), 96), "  "))
    print("\nleft out; `./dev test release` runs these:\n  every guard, the suite deploy, servers "
          "under the sanitizers, the whole sweep, the soak, the fuzzers")


def say(line: str) -> None:
    with printing:
        print(line, flush=True)


class Runner:
    """Runs the programs that it is given, PARALLEL jobs at a time."""

    def __init__(self, programs: list[Program], test_filter: str, scratch: pathlib.Path) -> None:
        self.not_started = {program["name"]: program for program in programs}
        self.test_filter = test_filter
        self.scratch = scratch
        self.waiting: queue.PriorityQueue[Job] = queue.PriorityQueue()
        self.pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
        self.results: list[concurrent.futures.Future[Result]] = []
        # For each program, its jobs that have not passed.
        self.not_passed: dict[str, set[str]] = {}

    def start(self, name: str) -> None:
        jobs = jobs_of(self.not_started.pop(name), self.test_filter)
        self.not_passed[name] = {job.name for job in jobs}
        for job in jobs:
            self.waiting.put(job)
            self.results.append(self.pool.submit(self.run_next))

    def run_next(self) -> Result:
        job = self.waiting.get()
        result = run(job, self.scratch)
        name = job.program["name"]
        if not result.failed:
            self.not_passed[name].remove(job.name)
        if not self.not_passed[name] and not self.test_filter:
            # This tells run_mutants.py that the program's tests pass with every guard in place.
            pathlib.Path(os.environ["HALO_TEST_PASSED"], f"{name}.passed").touch()
        with printing:
            show(result)
        return result

    def wait(self) -> list[Result]:
        self.pool.shutdown()
        return [result.result() for result in self.results]


def build_and_run(options: argparse.Namespace, scratch: pathlib.Path) -> list[Result]:
    begin = time.monotonic()
    chosen, test_filter = select(options.build, *options.words)
    chosen.sort(key=rank)
    runner = Runner(chosen, test_filter, scratch)
    compiler = Compiler(options.build, options.compile, runner.start, say)
    for number in STOP_SIGNALS:
        # Under nohup, a run outlives its terminal.
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: interrupted(received, compiler))
    build = Result("the build")
    times = ""
    if options.compile:
        batches = [{program["name"]: targets(options.build, program, test_filter)
                    for program in batch} for _, batch in itertools.groupby(chosen, rank)]
        if not compiler.compile(batches, os.environ.get("HALO_TEST_ALSO_BUILD", "").split()):
            say("the build FAILED; only the programs that are linked still run")
            left = ", ".join(runner.not_started)
            build.failed.append("the build" + (f", so these did not run: {left}" if left else ""))
        times = f"compiling ended after {time.monotonic() - begin:.0f} s, "
    else:
        for program in chosen:
            runner.start(program["name"])
    results = runner.wait()
    print(f"\n{times}the tests ended after {time.monotonic() - begin:.0f} s")
    return [*results, build]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--compile", type=int, default=0, metavar="JOBS",
                        help="build what the tests need, with this many compilers")
    parser.add_argument("build")
    parser.add_argument("words", nargs="*", metavar="[SUITE] NAME")
    options = parser.parse_args()
    pattern = " ".join(options.words) or "quick"
    with tempfile.TemporaryDirectory(prefix="halo-tests.") as scratch:
        # .ci/run gives its two runs one folder.
        os.environ.setdefault("HALO_TEST_PASSED", scratch)
        results = build_and_run(options, pathlib.Path(scratch))
    passed = sum(r.passed for r in results)
    failed = [name for r in results for name in r.failed]
    skipped = sum(len(r.skipped) for r in results)
    show_skipped(results)
    if pattern in TIERS:
        show_left_out(options.build, pattern)
        show_failed_again(results)
    if failed:
        print("\nfailed tests:")
        for name in failed:
            print(f"  {name}")
    if passed + len(failed) == 0:
        print(f"no test ran that matches {pattern!r}")
    print(f"{passed} passed, {len(failed)} failed" + (f", {skipped} skipped" if skipped else ""))
    return 0 if passed > 0 and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
