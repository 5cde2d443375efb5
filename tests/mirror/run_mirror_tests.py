#!/usr/bin/env python3
"""Runs this folder's tests, and lists and announces them as GoogleTest does."""

import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
COMMAND = [sys.executable, "-B", str(HERE.parent / "run_unittest.py"), str(HERE)]


def main() -> int:
    flags = [flag for flag in sys.argv[1:] if flag != "--gtest_fail_fast"]
    names = subprocess.run([*COMMAND, *flags, "--gtest_list_tests"], stdout=subprocess.PIPE,
                           text=True, check=True).stdout.split()
    if "--gtest_list_tests" in flags:
        print("\n".join(name.replace(".", ".\n  ") for name in names))
        return 0
    print(f"[==========] Running {len(names)} tests", flush=True)
    return subprocess.run([*COMMAND, *flags], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
