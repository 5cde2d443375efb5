"""Puts faults into a copy of the sources, and demands that the test of each one fails.

A patch in the folder `faults` adds a fault behind a guard, so one build has all of them. In the
copy they are rows of guards.tsv, and run_mutants.py judges them like any other guard.
"""

import argparse
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPY = ROOT / "build/faults"
TABLE = "tests/mutation/guards.tsv"
INCLUDE = '#include "engine/base/guard.h"\n'


@dataclasses.dataclass
class Fault:
    id: str
    file: str
    test: str
    checks: str
    find: str
    replace: str

    def apply(self, text: str) -> str:
        """Raises ValueError unless `find` matches once. A blank in it matches any white space."""
        found = list(re.finditer(r"\s+".join(map(re.escape, self.find.split())), text))
        if len(found) != 1:
            raise ValueError(f"{self.id}: `{self.find}` is in {self.file} {len(found)} times")
        return text[:found[0].start()] + self.replace + text[found[0].end():]


def read_faults() -> list[Fault]:
    return [Fault(**fields) for path in sorted(ROOT.glob("tests/mutation/faults/*.toml"))
            for fields in tomllib.loads(path.read_text(encoding="utf-8"))["fault"]]


def patched_files(faults: list[Fault]) -> dict[str, str]:
    """Returns the new text of each file that the faults change, by its path."""
    texts = {fault.file: INCLUDE + (ROOT / fault.file).read_text(encoding="utf-8")
             for fault in faults}
    texts[TABLE] = (ROOT / TABLE).read_text(encoding="utf-8")
    for fault in faults:
        texts[fault.file] = fault.apply(texts[fault.file])
        texts[TABLE] += f"{fault.id}\t{fault.test}\t{fault.checks}\n"
    return texts


def update_copy(patched: dict[str, str]) -> None:
    """Writes only the files that differ, so that a second run compiles only what has changed."""
    listed = subprocess.check_output(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        cwd=ROOT, text=True)
    paths = {path for path in listed.split("\0") if (ROOT / path).is_file()}
    for old in list(COPY.rglob("*")):
        relative = old.relative_to(COPY)
        if relative.parts[0] != "build" and old.is_file() and str(relative) not in paths:
            old.unlink()
    for path in paths:
        source, target = ROOT / path, COPY / path
        content = patched[path].encode() if path in patched else source.read_bytes()
        if not target.exists() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
        target.chmod(source.stat().st_mode)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev test faults", description=__doc__)
    parser.add_argument("prefixes", nargs="*", metavar="PREFIX",
                        help="check only the faults whose id starts with it")
    prefixes = tuple(parser.parse_args().prefixes or [""])
    faults = read_faults()
    chosen = [fault.id for fault in faults if fault.id.startswith(prefixes)]
    if not chosen:
        parser.error(f"no fault's id starts with {' or '.join(prefixes)}")
    try:
        # The copy always has every fault, so that another prefix needs no new build.
        update_copy(patched_files(faults))
    except ValueError as error:
        sys.exit(f"dev: {error}")
    names = ":".join(f"Mutants.{fault}" for fault in chosen)
    dev = str(COPY / "dev")
    os.execv(dev, [dev, "test", "mutation", names])


if __name__ == "__main__":
    main()
