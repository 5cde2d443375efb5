"""The patches of tests/mutation/faults still fit the sources, which have no fault of their own."""

import re
import unittest

import programs
from mutation import run_faults, run_mutants
from mutation.run_faults import ROOT

CONSTANT = re.compile(r'\bGUARD(?:_AGAINST)?\(\s*"([^"]+)",\s*!?(?:true|false)\s*\)')
DOUBLE_NEGATION = re.compile(r'!GUARD(?:\(\s*"([^"]+)",\s*!|_AGAINST\(\s*"([^"]+)")')


def refused_guards(text):
    return CONSTANT.findall(text) + ["".join(ids) for ids in DOUBLE_NEGATION.findall(text)]


def names_of_tests():
    names = {".".join(test) for path in ROOT.glob("tests/**/*.cc")
             for test in programs.TEST.findall(path.read_text())}
    for path in ROOT.glob("tests/**/*_test.py"):
        for body in re.split(r"(?m)^class ", path.read_text())[1:]:
            suite = re.match(r"\w+", body)[0]
            names |= {f"{suite}.{case}" for case in re.findall(r"def (test_\w+)", body)}
    return names


class FaultsTest(unittest.TestCase):
    def test_patch_must_match_exactly_once(self):
        fault = run_faults.Fault("a.b", "a.cc", "A.B", "", find="f(a, b)", replace="g()")
        self.assertEqual(fault.apply("1 + f(a,\n      b);"), "1 + g();")
        for text in "f(a, c)", "f(a, b) + f(a, b)":
            self.assertRaises(ValueError, fault.apply, text)

    def test_all_patches_apply_together_and_each_adds_its_guard(self):
        faults = run_faults.read_faults()
        patched = run_faults.patched_files(faults)
        for fault in faults:
            self.assertEqual(run_mutants.GUARD.findall(patched[fault.file]).count(fault.id), 1,
                             fault.id)

    def test_no_id_is_used_twice(self):
        ids = [fault.id for fault in run_faults.read_faults()]
        self.assertCountEqual(ids, set(ids) - set(run_mutants.guards_in_table(ROOT)))

    def test_every_patch_names_a_test_that_exists(self):
        self.assertEqual({fault.test for fault in run_faults.read_faults()} - names_of_tests(),
                         set())

    def test_constants_and_double_negations_are_recognized(self):
        self.assertEqual(
            refused_guards('GUARD("a",\n false) GUARD_AGAINST("b", true) !GUARD("c", !x) '
                           '!GUARD_AGAINST("d", x) GUARD("e", !x) !GUARD("f", x != true)'),
            ["a", "b", "c", "d"])

    def test_no_guard_is_a_constant_or_negated_twice(self):
        exempt = (ROOT / "tools/lint/exempt.txt").read_text().splitlines()
        paths = set(run_mutants.guards_in_sources(ROOT).values()) - set(exempt)
        self.assertEqual([guard for path in sorted(paths)
                          for guard in refused_guards((ROOT / path).read_text())], [],
                         "see Guards in docs/internals/testing.md")
