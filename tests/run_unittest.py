"""Runs the *_test.py files of a folder with GoogleTest's flags and report format."""

import argparse
import fnmatch
import sys
import unittest
from collections.abc import Iterator
from xml.etree import ElementTree


def cases(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for item in suite:
        yield from cases(item) if isinstance(item, unittest.TestSuite) else [item]


def name(test: unittest.TestCase) -> str:
    """`Class.method`, also for a subtest."""
    return getattr(test, "test_case", test).id().split(".", 1)[-1]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder")
    parser.add_argument("--gtest_filter", default="*")
    parser.add_argument("--gtest_output")
    parser.add_argument("--gtest_list_tests", action="store_true")
    options = parser.parse_args()
    tests = [test for test in cases(unittest.TestLoader().discover(options.folder, "*_test.py"))
             if any(fnmatch.fnmatch(name(test), part) for part in options.gtest_filter.split(":"))]
    if options.gtest_list_tests:
        print("\n".join(map(name, tests)))
        return 0
    result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(tests))
    outcomes = {name(test): "passed" for test in tests}
    outcomes.update({name(test): "skipped" for test, _ in result.skipped})
    outcomes.update({name(test): "failure" for test, _ in result.failures + result.errors})
    report = ElementTree.Element("testsuites")
    for test, outcome in outcomes.items():
        suite, _, case = test.partition(".")
        ElementTree.SubElement(
            ElementTree.SubElement(report, "testcase", classname=suite, name=case), outcome)
    if options.gtest_output:
        ElementTree.ElementTree(report).write(options.gtest_output.removeprefix("xml:"))
    return 0 if result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
