"""The commands of docs/start.md work as they stand."""

import contextlib
import re
import unittest

from manual.reader import ROOT, Reader, Step, page, section, steps

TEXT = page("start.md")
COMPANY, FLEET = section(TEXT, "## A company"), section(TEXT, "## A fleet of resources")


class StartTest(unittest.TestCase):
    def follow(self, path):
        with contextlib.ExitStack() as cleanup:
            reader = Reader(cleanup, with_postgres=True)
            for step in steps(path):
                reader.follow(step)

    def test_the_company_ends_with_its_kills_on_a_second_replica(self):
        self.follow(COMPANY)

    def test_the_fleet_converges_through_a_second_replica(self):
        self.follow(FLEET)

    def test_the_first_five_commands_work_when_pasted_at_once(self):
        first = steps(section(TEXT, "### Five commands to a device and a kill"))
        pasted = Step("".join(step.commands for step in first), "...is now killed")
        with contextlib.ExitStack() as cleanup:
            Reader(cleanup).follow(pasted)

    def test_the_two_paths_have_every_command_of_the_page(self):
        self.assertEqual(steps(COMPANY) + steps(FLEET), steps(TEXT))

    def test_a_device_and_a_kill_take_at_most_eight_commands_and_no_file_by_hand(self):
        first = steps(section(TEXT, "### Five commands to a device and a kill"))
        self.assertEqual(first, steps(TEXT)[:len(first)])
        commands = "".join(step.commands for step in first).splitlines()
        self.assertEqual(len(commands), 5, "The heading and README.md give this number.")
        for command in commands:
            # Each line is one command of Halo's, and redirects nothing but a token or a log.
            self.assertRegex(command, r"^halo(-server)? [^;|&<>`$]*(<[\w/-]+|2>\w+\.log &)?$")
        self.assertIn("halo devices enroll", commands)
        self.assertRegex(commands[-1], "^halo kill ")

    def test_the_page_shows_the_short_packaged_adapter(self):
        adapter = (ROOT / "deploy/examples/adapter.py").read_text()
        self.assertIn(f"cat >adapter.py <<'END'\n{adapter}END\n", FLEET)
        code = [line for line in adapter.splitlines() if not re.match(r' *(#|"""|$)', line)]
        self.assertLessEqual(len(code), 26)
