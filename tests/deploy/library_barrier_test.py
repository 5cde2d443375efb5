"""The preceding release's library cannot use a store that a program of this build has opened."""

import concurrent.futures
import contextlib
import os
import shlex
import subprocess
import sys
import threading
import unittest

from builds import ROOT, SCRATCH, released_library, run

sys.path.append(str(ROOT / "tests/operations"))
from machine import Folder, scratch, until  # noqa: E402
from postgres import PRIMARY, Postgres, programs  # noqa: E402

# Each process makes at least so many writes in each phase.
WRITES = 20


class Tally:
    """A process of tally.cc whose store has opened."""

    def __init__(self, cleanup, program, where):
        self.process = cleanup.enter_context(subprocess.Popen(
            [program, where], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True))
        cleanup.callback(self.process.kill)
        opened = self.process.stdout.readline()
        assert opened == "OK\n", opened

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        assert answer, f"the program exited with {self.process.wait()}"
        return answer.strip()

    def stop(self):
        self.process.stdin.close()
        assert self.process.wait() == 0


class LibraryBarrierTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.old, cls.new = SCRATCH / "tally", os.path.abspath(os.environ["HALO_BUILT_TALLY"])
        [package] = released_library().rglob("halo-engine.pc")
        flags = shlex.split(run("pkg-config", "--cflags", "--libs", package))
        run("g++", "-std=c++20", ROOT / "tests/deploy/tally.cc", "-o", cls.old, *flags)

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())

    def start_postgres(self):
        """Returns the URL of an empty database."""
        self.postgres = Postgres(self.cleanup, Folder(self.cleanup, [self.new]))
        return f"postgresql://postgres@{PRIMARY}:{self.postgres.port}/postgres"

    def old_rows(self):
        return int(self.postgres.sql(
            PRIMARY, "select count(*) from halo_journal where stream_id = 1 and key = 'old'"))

    def write_through_open(self, old, url):
        """Returns the new process, the old one's rows after the open, and its writes' answers."""
        is_open, before, after = threading.Event(), [], []

        def write():
            while len(after) < WRITES:
                answers = after if is_open.is_set() else before
                answers.append(old.ask("add old"))

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            writer = thread.submit(write)
            try:
                until(lambda: before.count("OK") >= WRITES or writer.done(), "the old one writes")
                new = Tally(self.cleanup, self.new, url)
            finally:
                is_open.set()
            rows = int(new.ask("count old"))
            writer.result()
        return new, rows, before, after

    def test_a_running_process_writes_nothing_and_reads_nothing_wrong(self):
        url = self.start_postgres()
        old = Tally(self.cleanup, self.old, url)
        self.assertEqual(old.ask("count new"), "0")
        new, rows, before, after = self.write_through_open(old, url)
        self.assertNotIn("OK", after)
        # A write with an unknown outcome may have committed before the open.
        unknown = sum(answer.startswith("UNKNOWN") for answer in before)
        self.assertIn(rows - before.count("OK"), range(unknown + 1))

        reads = []
        for count in range(1, WRITES + 1):
            self.assertEqual(new.ask("add new"), "OK")
            reads.append(old.ask("count new"))
            self.assertRegex(reads[-1], rf"^{count}$|^[A-Z_]+: ")
            self.assertNotEqual(old.ask("add old"), "OK")
        old.stop()
        self.assertEqual((self.old_rows(), new.ask("count old")), (rows, str(rows)))
        print(f"\n{rows} rows before the open; writes after it: {set(after)}; reads: {set(reads)}")

    def check_new_start(self, where, contents):
        # The second start shows that the old program can open a store that exists.
        for _ in range(2):
            old = Tally(self.cleanup, self.old, where)
            self.assertEqual(old.ask("add old"), "OK")
            old.stop()
        # The open is enough, without any write.
        Tally(self.cleanup, self.new, where).stop()

        before = contents()
        refused = subprocess.run([self.old, where], input="add old\n", capture_output=True,
                                 text=True, timeout=120, check=False)
        self.assertEqual(refused.returncode, 1, refused.stdout + refused.stderr)
        self.assertRegex(refused.stdout, r"^FAILED_PRECONDITION: .*(schema|format)")
        self.assertEqual(contents(), before)
        self.assertEqual(Tally(self.cleanup, self.new, where).ask("count old"), "2")

    def test_a_new_start_is_refused_on_postgres_and_changes_nothing(self):
        url = self.start_postgres()
        # The lines that begin with a backslash have a random key.
        self.check_new_start(url, lambda: [
            line for line in run(programs() / "pg_dump", url).splitlines()
            if not line.startswith("\\")])

    def test_a_new_start_is_refused_in_a_directory_and_changes_nothing(self):
        data = scratch(self.cleanup) / "data"
        self.check_new_start(data, lambda: {
            path: path.read_bytes() for path in data.rglob("*") if path.is_file()})
