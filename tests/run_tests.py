"""Runs the test programs of a build folder and adds up what they report.

Programs and their suites come from meson; programs.py says what NAME selects. With --compile, each
program joins the queue as soon as it and what it starts are linked. docs/internals/testing.md
describes the order. Each program writes into a log in BUILD/test-logs, or in HALO_TEST_LOGS. The
output names what was skipped, and why. The last line is
`N passed, N failed[, N skipped]`; the exit code is 0 only when a test ran and nothing failed.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import pathlib
import queue
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
import xml.etree.ElementTree

import clusters
from compiling import Compiler
from programs import (TIERS, Program, Selection, filter_flag, listed_tests, long_tests, select,
                      targets)
from results import (Result, count_ended, read_output, read_report, show, show_failed_again,
                     show_processor_time, show_skipped)

# Most of the time a test waits for a server that it starts.
PARALLEL = int(os.environ.get("HALO_TEST_PARALLEL", "4"))
# Meson's limits are for a quiet machine; a shared one is slower. Nothing may hang for ever.
TIMEOUT_FACTOR = 10
NO_TIMEOUT_LIMIT = 3600
PROGRESS_SECONDS = float(os.environ.get("HALO_TEST_PROGRESS_SECONDS", "60"))
STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)
TESTS = pathlib.Path(__file__).resolve().parent
# For programs that are built with a sanitizer, and those that they start.
SANITIZERS = {
    "LSAN_OPTIONS": f"suppressions={TESTS}/leak_sanitizer.supp:print_suppressions=0",
    "TSAN_OPTIONS": f"suppressions={TESTS}/thread_sanitizer.supp",
}

running: set[subprocess.Popen[bytes]] = set()
starting = threading.Lock()
printing = threading.Lock()
# It removes the run's temporary folders.
cleanup = contextlib.ExitStack()


@dataclasses.dataclass(order=True)
class Job:
    """One process: a program, or a shard of its tests. The lowest job runs first."""

    rank: tuple[int, bool]
    name: str
    program: Program = dataclasses.field(compare=False)
    test_filter: str
    # How many tests a shard must report.
    expected: int = 0


def interrupted(number: int, compiler: Compiler) -> None:
    """Takes the compilers and the running programs along when this one is told to stop."""
    for ignored in STOP_SIGNALS:
        signal.signal(ignored, signal.SIG_IGN)
    with starting:
        # The killed programs have not failed, so their results are not shown.
        printing.acquire(timeout=1)
        for process in list(running):
            process.terminate()
        compiler.stop()
        for process in list(running):
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(timeout=10)
        cleanup.close()
        os._exit(128 + number)


def rank(program: Program) -> tuple[int, bool]:
    """The longest come first: by meson's priority, then those that start servers."""
    return -program.get("priority", 0), bool(program["is_parallel"])


def jobs_of(program: Program, selection: Selection) -> list[Job]:
    """Deals the selected share of the tests out to the program's shards.

    GTEST_TOTAL_SHARDS would also reach the copies of itself that a test starts, so each shard
    gets the names of its tests instead.
    """
    whole = Job(rank(program), program["name"], program, selection.filter_of(program))
    shards = int(program.get("env", {}).get("HALO_TEST_SHARDS", "1"))
    if shards == 1 and not selection.share:
        return [whole]
    try:
        names = listed_tests(program, whole.test_filter)[selection.share or slice(None)]
    except subprocess.CalledProcessError:
        return [whole]  # Its run shows what is wrong.
    return [Job(whole.rank, whole.name + (f".{at + 1}" if shards > 1 else ""), program,
                ":".join(names[at::shards]), len(names[at::shards]))
            for at in range(min(shards, len(names)))]


def wait_with_progress(process: subprocess.Popen[bytes], job: Job, log: pathlib.Path) -> bool:
    """Returns whether the job ended within its time. A long one says how far it is."""
    limit = (job.program.get("timeout") or 0) * TIMEOUT_FACTOR or NO_TIMEOUT_LIMIT
    begin = time.monotonic()
    while (seconds := time.monotonic() - begin) < limit:
        if seconds >= PROGRESS_SECONDS:
            ended = count_ended(log.read_text(errors="replace"))
            say(f"{job.name:<28} {'running':<7} {ended:>5} tests {seconds:7.1f} s")
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(timeout=min(PROGRESS_SECONDS, limit - seconds))
            return True
    return False


def run(job: Job, scratch: pathlib.Path, logs: pathlib.Path) -> Result:
    """Runs one job to its end."""
    test = job.program
    result = Result(job.name, test["name"])
    report, used = scratch / f"{job.name}.xml", scratch / f"{job.name}.seconds"
    log = logs / f"{job.name}.log"
    command = [sys.executable, "-S", TESTS / "processor_time.py", used, *test["cmd"],
               f"--gtest_output=xml:{report}", *filter_flag(job.test_filter)]
    environment = {**SANITIZERS, **os.environ, **test.get("env", {}),
                   "HALO_TEST_TEMPLATES": str(scratch),
                   "XDG_STATE_HOME": str(scratch / f"{job.name}.state")}
    # A run that a test starts must not write into these logs.
    environment.pop("HALO_TEST_LOGS", None)
    begin = time.monotonic()
    with starting, log.open("wb") as output:
        process = subprocess.Popen(
            command,
            cwd=test.get("workdir"),
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        running.add(process)
    ended = ""
    if not wait_with_progress(process, job, log):
        ended = f"no end within {time.monotonic() - begin:.0f} s"
        process.terminate()
        process.wait()
    running.discard(process)
    result.seconds = time.monotonic() - begin
    result.processor_seconds = float(used.read_text()) if used.exists() else 0.0
    result.output = log.read_text(errors="replace")
    try:
        read_report(result, report)
    except (OSError, xml.etree.ElementTree.ParseError):
        read_output(result)
        ended = ended or "no report"
    if process.returncode > 128 and not ended:
        ended = f"signal {process.returncode - 128}"
    if result.ran() < job.expected and not ended:
        ended = f"{result.ran()} of {job.expected} tests ran"
    if ended and result.failed:
        result.failed[-1] += f" ({ended})"
    elif (process.returncode != 0 or ended) and not result.failed:
        result.failed.append(f"{job.name} ({ended or f'exit code {process.returncode}'})")
    return result


def show_left_out(build: str, name: str) -> None:
    """Says what a tier did not run, and which command runs it."""
    def show_names(heading: str, programs: list[Program]) -> None:
        if programs:
            names = ", ".join(sorted(program["name"] for program in programs))
            print(f"\nleft out; {heading}:", textwrap.indent(textwrap.fill(names, 96), "  "),
                  sep="\n")

    for other, command in ("quick", "./dev test"), ("rest", "./dev test rest"):
        if other not in TIERS[name]:
            show_names(f"`{command}` runs these programs", select(build, other).programs)
    if name != "all":
        show_names("`./dev test all` runs the long tests of these programs",
                   list(filter(long_tests, select(build, "all").programs)))
    print("\nleft out; `./dev test release` runs these:\n  every guard and fault, the suite "
          "deploy, the sanitizers, the whole sweep, the soak, the fuzzers")


def say(line: str) -> None:
    with printing:
        print(line, flush=True)


class Runner:
    """Runs the programs that it is given, PARALLEL jobs at a time."""

    def __init__(self, selection: Selection, scratch: pathlib.Path, logs: pathlib.Path) -> None:
        self.not_started = {program["name"]: program for program in selection.programs}
        self.selection = selection
        self.scratch = scratch
        self.logs = logs
        self.waiting: queue.PriorityQueue[Job] = queue.PriorityQueue()
        self.pool = concurrent.futures.ThreadPoolExecutor(PARALLEL)
        self.results: list[concurrent.futures.Future[Result]] = []
        # For each program, its jobs that have not passed.
        self.not_passed: dict[str, set[str]] = {}

    def start(self, name: str) -> None:
        jobs = jobs_of(self.not_started.pop(name), self.selection)
        self.not_passed[name] = {job.name for job in jobs}
        for job in jobs:
            self.waiting.put(job)
            self.results.append(self.pool.submit(self.run_next))

    def run_next(self) -> Result:
        job = self.waiting.get()
        result = run(job, self.scratch, self.logs)
        name = job.program["name"]
        if not result.failed:
            self.not_passed[name].remove(job.name)
        is_whole = not self.selection.filter_of(job.program) and not self.selection.share
        if is_whole and not self.not_passed[name]:
            # This tells run_mutants.py that the program's tests pass with every guard in place.
            pathlib.Path(os.environ["HALO_TEST_PASSED"], f"{name}.passed").touch()
        with printing:
            show(result)
        return result

    def wait(self) -> list[Result]:
        self.pool.shutdown()
        return [result.result() for result in self.results]


def logs_of(build: str) -> pathlib.Path:
    return pathlib.Path(os.environ.get("HALO_TEST_LOGS") or f"{build}/test-logs")


def build_and_run(options: argparse.Namespace, selection: Selection,
                  scratch: pathlib.Path) -> list[Result]:
    begin = time.monotonic()
    chosen = selection.programs
    chosen.sort(key=rank)
    logs = logs_of(options.build)
    logs.mkdir(parents=True, exist_ok=True)
    runner = Runner(selection, scratch, logs)
    compiler = Compiler(options.build, options.compile, runner.start, say)
    for number in STOP_SIGNALS:
        # Under nohup, a run outlives its terminal.
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda received, _: interrupted(received, compiler))
    build = Result("the build")
    times = ""
    if options.compile:
        batches = [{program["name"]: targets(options.build, program, selection.test_filter)
                    for program in batch} for _, batch in itertools.groupby(chosen, rank)]
        if not compiler.compile(batches):
            say("the build FAILED; only the programs that are linked still run")
            left = ", ".join(runner.not_started)
            build.failed.append("the build" + (f", so these did not run: {left}" if left else ""))
        build.processor_seconds = compiler.processor_seconds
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
    parser.add_argument("words", nargs="*", metavar="[SUITE] NAME [K/N]")
    options = parser.parse_args()
    selection = select(options.build, *options.words)
    os.environ["HALO_TEST_SIZE"] = "small" if selection.is_short else "full"
    with cleanup:
        scratch = cleanup.enter_context(
            tempfile.TemporaryDirectory(prefix="halo-tests.", ignore_cleanup_errors=True))
        clusters.keep_in_memory(cleanup, PARALLEL)
        # .ci/run gives its two runs one folder.
        os.environ.setdefault("HALO_TEST_PASSED", scratch)
        results = build_and_run(options, selection, pathlib.Path(scratch))
    passed = sum(r.passed for r in results)
    failed = [name for r in results for name in r.failed]
    skipped = sum(len(r.skipped) for r in results)
    show_processor_time(results)
    print(f"\nthe logs are in {logs_of(options.build)}")
    show_skipped(results)
    if selection.name in TIERS:
        show_left_out(options.build, selection.name)
        show_failed_again(results)
    if failed:
        print("\nfailed tests:")
        for name in failed:
            print(f"  {name}")
    if passed + len(failed) == 0:
        print(f"no test ran that matches {' '.join(options.words) or selection.name!r}")
    print(f"{passed} passed, {len(failed)} failed" + (f", {skipped} skipped" if skipped else ""))
    return 0 if passed > 0 and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
