"""Runs what must pass before a release, part by part.

A part's pass also holds for later commits, so the same command resumes. A part that is named runs
again, unless it has passed on this very commit. Each run of a part has a folder of logs in
build/release-tier, which also stays if the part is stopped.
"""

import argparse
import contextlib
import fcntl
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
STATE = pathlib.Path("build/release-tier")


def shares(name: str, arguments: str, count: int) -> dict[str, str]:
    return {f"{name}-{number}": f"{arguments} {number}/{count}" for number in range(1, count + 1)}


def deploy(*patterns: str) -> str:
    return "test deploy " + ":".join(patterns)


# The arguments of `./dev` for each part. A part must end within 45 minutes on two cores, from a
# cold build. The deploy tests are grouped by what they have to build. Only those of `upgrade`
# build the preceding release.
PARTS = {
    **shares("all", "test all", 2),
    **shares("mutants", "test mutants", 4),
    "faults": "test faults",
    "asan-library": "test --asan library",
    "tsan-library": "test --tsan library",
    **shares("asan-servers", "test --asan servers", 3),
    **shares("tsan-servers", "test --tsan servers", 3),
    "package": deploy("PackageTest.*", "InstallTest.*", "LibraryTest.*", "Image*", "RunbookTest.*"),
    "chart": deploy("Chart*"),
    "upgrade": deploy("*UpgradeTest.*", "RollTest.*", "SideBySideTest.*", "UndoBesideTest.*",
                      "LibraryRollTest.*", "ReleasedCommandsTest.*", "SameDecisionsTest.*"),
    "services": deploy("Balance*", "CollectorExampleTest.*", "DatabaseTest.*", "EvidenceTest.*",
                       "Gitea*", "RestoreTest.*", "TraefikTest.*", "SoakAdministratorTest.*",
                       "*AsASubproject"),
    "debian-13": "test debian-13",
    "sweep": "sweep 15",
    "sweep-others": "sweep --tenth 14 newest",
    "soak": "soak",
    "fuzz": "fuzz --minutes 2",
}
WIDTH = max(map(len, PARTS))
STOP_TIMEOUT_SECONDS = 30
# Other tiers may skip the tests that need these tools. Only CI needs the linters.
MISSING_TOOL = re.compile(r"(?im)^skipped: (?!\./dev lint).*\b(?:npm|chromium|micromamba)\b.*")
# These variables could make a part pass with fewer tests.
NARROWING = re.compile(r"GTEST_|HALO_MUTANT|HALO_TEST_(?!CHROMIUM|PARALLEL)")


def git(*arguments: str) -> str:
    done = subprocess.run(["git", *arguments], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit("dev: the release tier needs a git clone")
    return done.stdout.rstrip()


def require_unchanged(commit: str) -> None:
    if changes := git("status", "--porcelain"):
        sys.exit(f"dev: the release tier tests a commit, so commit these files first:\n{changes}")
    if git("rev-parse", "HEAD") != commit:
        sys.exit("dev: the commit changed during the run, so this part does not count")


def passed_at(part: str) -> str:
    """Returns the commit of the part's pass, if that is this one or one since the last release."""
    record = STATE / f"{part}.passed"
    commit = record.read_text() if record.exists() else ""
    since_release = git("rev-list", "HEAD", "--not", "--tags=v*").split()
    return commit if commit in (git("rev-parse", "HEAD"), *since_release) else ""


def stop(dev: subprocess.Popen[bytes]) -> None:
    """Waits for the part's processes to end, so that the next run does not start beside them."""
    deadline = time.monotonic() + STOP_TIMEOUT_SECONDS
    with contextlib.suppress(ProcessLookupError):
        os.killpg(dev.pid, signal.SIGTERM)
        while time.monotonic() < deadline:
            time.sleep(0.05)
            dev.poll()
            os.killpg(dev.pid, 0)
        os.killpg(dev.pid, signal.SIGKILL)


def call_dev(arguments: str, log: pathlib.Path) -> bool:
    """Shows what the part writes into its log. A pipe would break the part when we are killed."""
    environment = {name: value for name, value in os.environ.items() if not NARROWING.match(name)}
    environment |= {"DEV_WERROR": "1", "HALO_TEST_LOGS": str(log.parent.resolve())}
    with log.open("w") as output, log.open(errors="replace") as written, subprocess.Popen(
            ["./dev", *arguments.split()], stdin=subprocess.DEVNULL, stdout=output, stderr=output,
            env=environment, process_group=0) as dev:
        try:
            while dev.returncode is None:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    dev.wait(timeout=1)
                print(written.read(), end="", flush=True)
        except KeyboardInterrupt:
            stop(dev)
            raise
    return dev.returncode == 0


def run(part: str, commit: str, is_named: bool) -> bool:
    earlier = passed_at(part)
    if earlier == commit or earlier and not is_named:
        print(f"== {part} passed at {earlier[:8]}")
        return True
    (STATE / f"{part}.passed").unlink(missing_ok=True)
    logs = tempfile.mkdtemp(prefix=time.strftime(f"{part}.%Y%m%d-%H%M%S."), dir=STATE)
    log = pathlib.Path(logs, "part.log")
    print(f"== {part} runs `./dev {PARTS[part]}`; its logs are in {logs}", flush=True)
    begin = time.monotonic()
    passed = call_dev(PARTS[part], log)
    require_unchanged(commit)
    for skip in MISSING_TOOL.findall(log.read_text(errors="replace")):
        print(f"== {part} lacks a tool, and {skip}")
        passed = False
    if passed:
        (STATE / f"{part}.passed").write_text(commit)
    print(f"== {part} {'passed' if passed else 'FAILED'} after {time.monotonic() - begin:.0f} s")
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test release", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART",
                        help="a name from --list; the default is every part")
    parser.add_argument("--list", action="store_true", help="show the parts and run nothing")
    parser.add_argument("--matrix", action="store_true",
                        help="print the names of the parts as JSON, for the workflow")
    options = parser.parse_args()
    if options.matrix:
        print(json.dumps(list(PARTS)))
        return 0
    parts = dict.fromkeys(options.parts or PARTS)
    for unknown in parts.keys() - PARTS:
        parser.error(f"there is no part '{unknown}'; the parts are {', '.join(PARTS)}")
    os.chdir(ROOT)
    commit = git("rev-parse", "HEAD")
    if options.list:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        for part in parts:
            state = f"passed at {earlier[:8]}" if (earlier := passed_at(part)) else "to run"
            print(f"{part:<{WIDTH}} {state:<18} ./dev {PARTS[part]}")
        return 0
    require_unchanged(commit)
    STATE.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(STATE, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("dev: the release tier already runs in this clone")
    results = [run(part, commit, bool(options.parts)) for part in parts]
    if failed := [part for part, passed in zip(parts, results) if not passed]:
        print(f"\nfailed parts: {', '.join(failed)}")
    if left := [part for part in PARTS if not passed_at(part)]:
        print(f"\nnot yet passed: {', '.join(left)}")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    for number in (signal.SIGHUP, signal.SIGTERM):
        # Under nohup, a run outlives its terminal.
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("dev: interrupted; the same command starts this part again")
