"""A program on the library goes from the preceding release to this build and back, under load."""

import collections
import concurrent.futures
import contextlib
import itertools
import os
import re
import shlex
import subprocess
import sys
import threading
import time
import unittest

from builds import ROOT, SCRATCH, released_library, run

sys.path.append(str(ROOT / "tests/operations"))
from machine import scratch, until  # noqa: E402
from postgres import PRIMARY, start_without_machine  # noqa: E402

CLIENTS = 4
COMMANDS = ("draw", "draw-audited", "rent", "ship")
# Between two steps, each process must commit so many writes of each command.
WRITES_PER_STEP = 5


class Office:
    """A process of post_office.cc whose store has opened. Thread-safe."""

    def __init__(self, cleanup, program, where, snapshots, sent):
        self.log_file = scratch(cleanup) / "log"
        with self.log_file.open("w") as log:
            self.process = subprocess.Popen([program, where, snapshots, sent], text=True,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            stderr=log)
        cleanup.enter_context(self.process)
        cleanup.callback(self.process.kill)
        opened = self.process.stdout.readline()
        assert opened.startswith("open OK "), f"{program}: {opened}{self.log()}"
        # The events that no snapshot has spared it.
        self.replayed = int(opened.split()[-1])
        self.lock, self.tags, self.waiting = threading.Lock(), itertools.count(), {}
        self.is_stopping = False
        self.reader = threading.Thread(target=self.read_answers)
        self.reader.start()

    def log(self):
        return self.log_file.read_text()[-3000:]

    def read_answers(self):
        for line in self.process.stdout:
            tag, answer = line.rstrip("\n").split(" ", 1)
            self.waiting.pop(tag).set_result(answer)

    def ask(self, command):
        """Returns None if the process has stopped first. Any other error fails the test."""
        answer = concurrent.futures.Future()
        with self.lock:
            if self.process.stdin.closed:
                return None
            tag = str(next(self.tags))
            self.waiting[tag] = answer
            print(tag, command, file=self.process.stdin, flush=True)
        concurrent.futures.wait([answer], timeout=60)
        assert answer.done(), f"{command} has no answer\n{self.log()}"
        code, _, result = answer.result().partition(" ")
        if self.is_stopping and code in ("CANCELLED:", "UNKNOWN:"):
            return None
        assert code == "OK", f"{command}: {answer.result()}\n{self.log()}"
        return result

    def metric(self, name):
        """Also fails the test if the process has seen other states, a clash or a lost write."""
        return float(re.search(rf";{re.escape(name)} ([^;]+)", self.ask("inspect"))[1])

    def state(self):
        return dict(row.split("=") for row in self.ask("show").split())

    def stop(self):
        """Ends the writes that are under way, and saves a snapshot."""
        self.ask("inspect")
        self.is_stopping = True
        self.ask("stop")
        with self.lock:
            self.process.stdin.close()
        assert self.process.wait(60) == 0, self.log()
        self.reader.join()


class Clients:
    """They send each write to one process, and then once more to the next one."""

    def __init__(self, offices):
        self.offices = offices
        self.numbers = itertools.count()
        # The result of each acknowledged write, by its command, id and subject.
        self.results = {}
        # The process that was first to acknowledge each of them, and the command.
        self.acknowledged = []
        self.running = []

    @contextlib.contextmanager
    def writing(self):
        stopping = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            self.running = [threads.submit(self.write_until, stopping) for _ in range(CLIENTS)]
            try:
                yield
            finally:
                stopping.set()
        for client in self.running:
            client.result()

    def wait_until(self, condition, what):
        def holds():
            for client in self.running:
                if client.done():
                    client.result()
            return condition()
        until(holds, what)

    def await_writes(self):
        start = len(self.acknowledged)

        def has_enough():
            counts = collections.Counter(self.acknowledged[start:])
            return all(counts[office, command] >= WRITES_PER_STEP
                       for office in self.offices for command in COMMANDS)
        self.wait_until(has_enough, "each process has acknowledged further writes")

    def write_until(self, stopping):
        while not stopping.is_set():
            number = next(self.numbers)
            # Neighbouring numbers go to different processes, and want the same key.
            shared = number // 2
            for command, subject in zip(COMMANDS, ("counter", "counter", "box", "person")):
                self.write((command, f"{command}-{number}", f"{subject}-{shared}"), number)

    def write(self, write, turn):
        office, result = self.send(write, turn)
        self.results[write] = result
        self.acknowledged.append((office, write[0]))
        assert self.send(write, turn + 1)[1] == result, f"{write} got another result than {result}"

    def send(self, write, first_turn):
        deadline = time.monotonic() + 60
        for turn in itertools.count(first_turn):
            office = self.offices[turn % len(self.offices)]
            if result := office.ask(" ".join(write)):
                return office, result
            assert time.monotonic() < deadline, f"no process takes {write}"
            time.sleep(0.01)

    def parcels(self):
        return [key for command, key, _ in list(self.results) if command == "ship"]


class LibraryRollTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.old = SCRATCH / "post_office"
        cls.new = os.path.abspath(os.environ["HALO_BUILT_POST_OFFICE"])
        [package] = released_library().rglob("halo-engine.pc")
        flags = shlex.split(run("pkg-config", "--cflags", "--libs", package))
        run("g++", "-std=c++20", ROOT / "tests/deploy/post_office.cc", "-o", cls.old, *flags)

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.folder = scratch(self.cleanup)
        self.sent = self.folder / "sent"
        self.sent.touch()
        self.offices, self.erased = [], set()
        self.clients = Clients(self.offices)

    def test_three_processes_on_postgres_roll_forward_and_back(self):
        postgres, self.where = start_without_machine(self.cleanup)
        self.offices += [self.start(self.old, slot) for slot in range(3)]
        with self.clients.writing():
            self.work()
            for program, slot in itertools.product((self.new, self.old), range(3)):
                self.replace(slot, program)
                self.work()
                self.await_placed_writes()
        self.assertEqual(postgres.sql(PRIMARY, "select count(*) from halo_schema_migrations"),
                         str(len(list(ROOT.glob("migrations/*.sql")))))
        self.check_end()

    def test_a_data_directory_goes_forward_and_back(self):
        self.where = self.folder / "data"
        self.offices.append(self.start(self.old, 0))
        with self.clients.writing():
            self.work()
            for program in (self.new, self.old, self.new):
                self.replace(0, program)
                self.work()
        self.check_end()

    def start(self, program, name):
        return Office(self.cleanup, program, self.where, self.folder / f"snapshots-{name}",
                      self.sent)

    def replace(self, slot, program):
        earlier = dict(self.clients.results)
        self.offices[slot].stop()
        office = self.offices[slot] = self.start(program, slot)
        # The new release takes over the old one's states, and keeps its snapshot for the rollback.
        self.assertRegex(office.log(), r"loaded a snapshot\W+lane\W+main")
        self.assertNotIn("refused the states", office.log())
        for write, result in list(earlier.items())[::max(1, len(earlier) // 20)]:
            self.assertEqual(office.ask(" ".join(write)), result, write)

    def counted_events(self, state):
        return sum(int(count) for row, count in state.items()
                   if row.startswith(("counters/", "received/")))

    def work(self):
        """Lets the processes of the moment write, run the jobs, and erase a person each."""
        self.clients.await_writes()
        self.await_jobs()
        # Both parcels of such a person are acknowledged, so she gets no new key.
        parcels = collections.Counter(person for command, _, person in list(self.clients.results)
                                      if command == "ship" and person not in self.erased)
        people = [person for person, count in parcels.items() if count == 2]
        for office, person in zip(self.offices, people):
            office.ask(f"erase {person}")
            self.erased.add(person)
        self.clients.await_writes()

    def await_jobs(self):
        parcels = self.clients.parcels()
        rows = {f"counters/{job}-{key}" for job in ("fee", "reminder") for key in parcels}
        self.clients.wait_until(lambda: set(parcels) <= set(self.sent.read_text().split())
                                and rows <= self.offices[0].state().keys(),
                                "the jobs have handled each parcel")

    def await_placed_writes(self):
        for office in self.offices:
            for name in ("halo_writes_placed_total", 'halo_writes_pinned_total{reason="audit"}'):
                before = office.metric(name)
                self.clients.wait_until(lambda: office.metric(name) > before, f"{name} rises")

    def expected_state(self):
        """What the acknowledged writes have stored, if each has taken effect exactly once."""
        state, counts, drawn = {}, collections.Counter(), collections.defaultdict(list)
        for (command, key, subject), result in self.clients.results.items():
            if command.startswith("draw"):
                counts[f"counters/{subject}"] += 1
                drawn[subject].append(int(result))
            elif result == "rented":
                self.assertNotIn(f"by-box/{subject}", state)
                state |= {f"rentals/{key}": subject, f"by-box/{subject}": key}
            elif command == "ship":
                state[f"parcels/{key}"] = "erased" if subject in self.erased else f"street-{key}"
                counts.update([f"received/{subject}", f"counters/fee-{key}",
                               f"counters/reminder-{key}"])
        for counter, numbers in drawn.items():
            self.assertEqual(sorted(numbers), list(range(1, len(numbers) + 1)), counter)
        for command, _, box in self.clients.results:
            self.assertTrue(command != "rent" or f"by-box/{box}" in state, box)
        return state | {row: str(count) for row, count in counts.items()}

    def check_end(self):
        self.clients.running = []
        self.await_jobs()
        self.assertEqual(set(self.sent.read_text().split()), set(self.clients.parcels()))
        self.assertTrue(self.erased)
        expected = self.expected_state().items()
        for office in self.offices:
            self.assertEqual(office.state().items() ^ expected, set())
            office.stop()
        for name, program in (("old", self.old), ("new", self.new)):
            office = self.start(program, name)
            state = office.state()
            self.assertEqual(state.items() ^ expected, set(), f"{name}, without a snapshot")
            self.assertGreaterEqual(office.replayed, self.counted_events(state))
            office.stop()
        print(f"\n{len(self.clients.results)} writes, {len(self.erased)} erasures")
