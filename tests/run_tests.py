"""Runs the test programs of a build folder and adds up what they report.

usage: run_tests.py BUILD_DIR [SUITE] [NAME]

Programs and their suites come from meson; programs.py says what NAME selects. Three programs run at
a time, longest first: by meson's priority, then those that start servers. Mutants run alone. The
output names what was skipped, and why. The last line is `N passed, N failed[, N skipped]`; the exit
code is 0 only when a test ran and none failed.
"""

import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import xml.etree.ElementTree

from programs import Program, introspect, select, suites

PARALLEL = 3
SERIAL_SUITES = {"mutation"}
# Meson's limits are for a quiet machine; a shared one is slower. Nothing may hang for ever.
TIMEOUT_FACTOR = 10
NO_TIMEOUT_LIMIT = 3600
TAIL_LINES = 60
# A failure or a sanitizer's report is far from the end when a program goes on after it.
REPORT = re.compile(r"(?:WARNING|ERROR): \w+Sanitizer:|: runtime error: |: Failure$")
REPORT_LINES = 120
# For programs that are built with a sanitizer, and those that they start.
SANITIZERS = {
    "TSAN_OPTIONS": f"suppressions={pathlib.Path(__file__).resolve().parent}/thread_sanitizer.supp",
}
# GoogleTest puts the place of GTEST_SKIP on a line before the reason.
PLACE = re.compile(r"\A\S+:\d+(: Skipped)?$", re.MULTILINE)

running: set[subprocess.Popen[bytes]] = set()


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


def interrupted(number: int, _frame: object) -> None:
    """Takes the running programs along when this one is told to stop."""
    for process in list(running):
        end(process)
    os._exit(128 + number)


def run(test: Program, test_filter: str, scratch: str) -> Result:
    """Runs one program to its end."""
    result = Result(test["name"])
    report = pathlib.Path(scratch) / f"{test['name']}.xml"
    command = list(test["cmd"]) + [f"--gtest_output=xml:{report}"]
    if test_filter:
        command.append(f"--gtest_filter={test_filter}")
    limit = (test.get("timeout") or 0) * TIMEOUT_FACTOR or NO_TIMEOUT_LIMIT
    environment = {**SANITIZERS, **os.environ, **test.get("env", {})}
    begin = time.monotonic()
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
    if (process.returncode != 0 or ended) and not result.failed:
        result.failed.append(f"{test['name']} ({ended or f'exit code {process.returncode}'})")
    return result


def show(result: Result) -> None:
    """One line a program; for a failed one also its failed tests and the end of its output."""
    ran = result.passed + len(result.failed) + len(result.skipped)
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


def show_skipped(results: list[Result]) -> None:
    """Each reason once, with its tests below it."""
    by_reason: dict[str, list[str]] = {}
    for name, why in sorted(skip for result in results for skip in result.skipped):
        by_reason.setdefault(why, []).append(name)
    for why, names in by_reason.items():
        print(f"\nskipped: {why}", *names, sep="\n  ")


def show_left_out(build: str) -> None:
    """What runs only when it is named."""
    programs = introspect(build, "tests")
    if any(program["name"] == "mutants" for program in programs):
        print("\nskipped: the guards outside this commit's sample\n"
              "  `./dev test mutants` takes out every guard")
    if any("deploy" in suites(program) for program in programs):
        print("\nskipped: the suite deploy, which needs a fresh root, Helm and a Kubernetes API "
              "server\n  `./dev test deploy` runs it, as root")


def main() -> int:
    build, *words = sys.argv[1:]
    pattern = " ".join(words)
    chosen, test_filter = select(build, *words)
    serial = [t for t in chosen if suites(t) & SERIAL_SUITES]
    parallel = sorted((t for t in chosen if t not in serial),
                      key=lambda t: (-t.get("priority", 0), bool(t["is_parallel"])))
    signal.signal(signal.SIGINT, interrupted)
    signal.signal(signal.SIGTERM, interrupted)
    results = []
    with tempfile.TemporaryDirectory(prefix="halo-tests.") as scratch:
        with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
            jobs = [pool.submit(run, t, test_filter, scratch) for t in parallel]
            for job in concurrent.futures.as_completed(jobs):
                results.append(job.result())
                show(results[-1])
        for test in serial:
            results.append(run(test, test_filter, scratch))
            show(results[-1])
    passed = sum(r.passed for r in results)
    failed = [name for r in results for name in r.failed]
    skipped = sum(len(r.skipped) for r in results)
    show_skipped(results)
    if not pattern:
        show_left_out(build)
    if failed:
        print("\nfailed tests:")
        for name in failed:
            print(f"  {name}")
    if passed + len(failed) == 0:
        print(f"no test ran{f' that matches {pattern!r}' if pattern else ''}")
    print(f"{passed} passed, {len(failed)} failed" + (f", {skipped} skipped" if skipped else ""))
    return 0 if passed > 0 and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
