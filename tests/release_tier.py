"""Runs what must pass before a release, part by part.

A part that has passed on this commit does not run again, so the same command resumes.
"""

import argparse
import contextlib
import fcntl
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
STATE = pathlib.Path("build/release-tier")
# The arguments of `./dev` for each part.
PARTS = {
    "all": "test all",
    "mutants": "test mutants",
    "deploy": "test deploy",
    "asan": "test --asan servers",
    "tsan": "test --tsan servers",
    "sweep": "sweep",
    "soak": "soak",
    "fuzz": "fuzz",
}
TAIL_LINES = 20
STOP_TIMEOUT_SECONDS = 30
# Other tiers may skip the tests that need these tools. Only CI needs the linters.
MISSING_TOOL = re.compile(r"(?im)^skipped: (?!\./dev lint).*\b(?:npm|chromium|micromamba)\b.*")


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


def has_passed(part: str, commit: str) -> bool:
    record = STATE / f"{part}.passed"
    return record.exists() and record.read_text() == commit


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
    with log.open("w") as output, subprocess.Popen(
            ["./dev", *arguments.split()], stdin=subprocess.DEVNULL, stdout=output, stderr=output,
            env={**os.environ, "DEV_WERROR": "1"}, process_group=0) as dev:
        try:
            return dev.wait() == 0
        except KeyboardInterrupt:
            stop(dev)
            raise


def run(part: str, commit: str) -> bool:
    if has_passed(part, commit):
        print(f"{part:<8} passed earlier on this commit")
        return True
    log = STATE / f"{part}.log"
    print(f"{part:<8} runs `./dev {PARTS[part]}` into {log}", flush=True)
    begin = time.monotonic()
    passed = call_dev(PARTS[part], log)
    require_unchanged(commit)
    output = log.read_text(errors="replace")
    for skip in MISSING_TOOL.findall(output):
        print(f"{part:<8} lacks a tool, and {skip}")
        passed = False
    if passed:
        (STATE / f"{part}.passed").write_text(commit)
    print(f"{part:<8} {'passed' if passed else 'FAILED'} after {time.monotonic() - begin:.0f} s")
    for line in output.splitlines()[-1 if passed else -TAIL_LINES:]:
        print(f"  | {line}")
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test release", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART",
                        help=f"{', '.join(PARTS)}; the default is every part")
    parser.add_argument("--list", action="store_true", help="show the parts and run nothing")
    options = parser.parse_args()
    parts = dict.fromkeys(options.parts or PARTS)
    for unknown in parts.keys() - PARTS:
        parser.error(f"there is no part '{unknown}'; the parts are {', '.join(PARTS)}")
    os.chdir(ROOT)
    commit = git("rev-parse", "HEAD")
    if options.list:
        for part in parts:
            state = "passed" if has_passed(part, commit) else "to run"
            print(f"{part:<8} {state:<7} ./dev {PARTS[part]}")
        return 0
    require_unchanged(commit)
    STATE.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(STATE, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("dev: the release tier already runs in this clone")
    results = [run(part, commit) for part in parts]
    if left := [part for part in PARTS if not has_passed(part, commit)]:
        print(f"\nnot yet passed on this commit: {', '.join(left)}")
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
        sys.exit("dev: interrupted; the same command resumes with this part")
