"""The steps of docs/reference/removals.md, and the matrix of their tests."""

import itertools
import re
import unittest

from reader import ROOT

FAULTS = ("store's clock", "replica's clock", "both clocks", "stale view", "empty answer",
          "restored store")
MATRIX = (ROOT / "tests/control_plane/irreversible/matrix.tsv").read_text()
ROWS = [line.split("\t") for line in MATRIX.splitlines() if not line.startswith("#")]


class IrreversibleStepsTest(unittest.TestCase):
    def test_each_step_meets_each_fault(self):
        section = (ROOT / "docs/reference/removals.md").read_text().split("\n## ")[1]
        steps = re.findall(r"^\| \[?([^]|]+?)(?:\]| \|)", section, re.MULTILINE)[2:]
        self.assertEqual({(step, fault) for step, fault, _ in ROWS},
                         set(itertools.product(steps, FAULTS)))

    def test_each_named_test_exists(self):
        known = {".".join(name) for path in (ROOT / "tests").rglob("*.cc")
                 for name in re.findall(r"TEST(?:_[FP])?\((\w+),\s+(\w+)", path.read_text("utf-8"))}
        named = {test.removeprefix("shared: ") for *_, test in ROWS if not test.startswith("none:")}
        self.assertEqual(named - known, set())
