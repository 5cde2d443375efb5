"""The program of docs/reference/library-sql-states.md keeps its table equal to the states."""

import collections
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import textwrap
import unittest

from installed import install

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "manual"))
from reader import Reader, Step, fenced, page, programs, steps, until  # noqa: E402

PAGE = page("reference/library-sql-states.md")
# The test shortens two waits, and lets one program play two releases and a leader that freezes.
SETTINGS = {
    "std::chrono::seconds(10)": 'std::chrono::milliseconds(Setting("CHECK_MS", 10000))',
    "{kAccounts}))": "{kAccounts}, {.lease_ttl = std::chrono::seconds(3)}))",
    "balance + std::stoll": 'balance + Setting("FACTOR", 1) * std::stoll',
    "pqxx::connection": 'if (Setting("FREEZES", 0)) std::raise(SIGSTOP); pqxx::connection',
}
SETTING = """#include <csignal>
#include <cstdlib>
int Setting(const char* name, int usual) { return getenv(name) ? atoi(getenv(name)) : usual; }
"""
NEVER = 3_600_000


class SqlStatesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.reader = Reader(cls.enterClassContext(contextlib.ExitStack()), with_postgres=True)
        cls.folder = cls.reader.folder
        cls.reader.follow(Step('echo "$PGHOST" >socket\n', ""))
        cls.socket = (cls.folder / "socket").read_text().strip()
        cls.programs = {os.path.basename(path): path
                        for path in os.environ["HALO_TEST_PROGRAMS"].split(":")}
        (cls.folder / "ledger").symlink_to(cls.programs["ledger"])
        code = textwrap.dedent(dict(fenced(PAGE))["cpp"])
        for old, new in SETTINGS.items():
            assert code.count(old) == 1, old
            code = code.replace(old, new)
        (cls.folder / "balances.cc").write_text(SETTING + code)
        build, *cls.steps = (Step(*map(textwrap.dedent, step)) for step in steps(PAGE))
        packages = next(install(cls.reader.home).rglob("halo-engine.pc")).parent
        subprocess.run(["bash", "-ec", build.commands], cwd=cls.folder, check=True,
                       env=os.environ | {"PKG_CONFIG_PATH": str(packages)})

    def setUp(self):
        self.name = self.id().rpartition(".test_")[2][:50]
        self.store, self.analysts = self.database("store"), self.database("analysts")
        self.url_file = self.folder / f"{self.name}.url"
        self.url_file.write_text(self.store)
        self.log = self.folder / f"{self.name}.out"

    def output(self, program, *words, text=None):
        done = subprocess.run([self.programs.get(program, programs() / program), *words],
                              input=text, capture_output=True, text=True, check=False, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def database(self, role):
        self.output("createdb", "-h", self.socket, f"{role}_{self.name}")
        return f"postgresql:///{role}_{self.name}?host={self.socket}"

    def sql(self, url, statements):
        return self.output("psql", "-XAtq", "-vON_ERROR_STOP=1", url, text=statements)

    def halo(self, *words):
        return self.output("halo", *words, "--database-url-file", self.url_file)

    def book(self, bookings):
        self.output("bookings", self.store,
                    text="".join(f"{amount} {account}\n" for account, amount in bookings.items()))

    def start(self, check_ms=NEVER, factor=1, freezes=0):
        with self.log.open("a") as log:
            process = self.enterContext(subprocess.Popen(
                [self.folder / "balances", self.store, self.analysts], stdout=log,
                env=os.environ | {"CHECK_MS": str(check_ms), "FACTOR": str(factor),
                                  "FREEZES": str(freezes)}))
        self.addCleanup(process.kill)
        return process

    def dump(self, url):
        return self.output("pg_dump", url)

    def restore(self, url, dump):
        """Replaces the database while its clients run."""
        name = self.sql(url, "select current_database()").strip()
        self.sql(self.database("restored"), dump)
        self.sql(f"postgresql:///postgres?host={self.socket}",
                 f"drop database {name} with (force);\n"
                 f"alter database restored_{self.name} rename to {name}")

    def table(self):
        if self.sql(self.analysts, "select to_regclass('balances')") == "\n":
            return None
        return json.loads(self.sql(
            self.analysts,
            "select coalesce(json_object_agg(account, balance), '{}') from balances"))

    def await_states(self, factor=1):
        states = collections.defaultdict(int)
        for line in self.halo("journal", "cat", "--stream", "accounts").splitlines():
            event = json.loads(line)
            states[event["key"]] += factor * int(event["text"])
        until(lambda: self.table() == states, f"the table has {dict(states)}")

    def await_outbox(self):
        def has_no_lag():
            listed = json.loads(self.halo("jobs", "-o", "json"))
            return [job.get("lag") for job in listed["jobs"]] == [0]
        until(has_no_lag, "the outbox has handled every event")

    def test_the_steps_print_what_the_page_shows(self):
        for step in self.steps:
            self.reader.follow(step)

    def test_it_writes_only_changed_rows_and_none_for_repeats(self):
        hostile = "x'); drop table balances; -- é"
        self.book({"ada": 1, "bob": 2, hostile: 3})
        self.start()
        self.await_states()
        self.book({hostile: 4})
        self.await_states()
        self.await_outbox()
        self.halo("jobs", "reset", "balances", "--to", "1h", "--yes")
        self.await_outbox()
        self.await_states()
        self.assertEqual(self.log.read_text(), "wrote 3 rows\nwrote 1 rows\n")

    def test_it_follows_more_events_than_one_page_has(self):
        self.book({"ada": 1})
        self.start()
        self.await_states()
        self.book({f"key {number}": number for number in range(1500)})
        self.await_states()
        self.await_outbox()
        self.assertEqual(self.log.read_text(), "wrote 1 rows\nwrote 1500 rows\n")

    def test_a_restore_without_new_events_removes_lost_keys(self):
        self.book({"ada": 1})
        self.start(check_ms=100)
        self.await_outbox()
        backup = self.dump(self.store)
        self.book({"ada": 2, "lost": 3})
        self.await_states()
        self.restore(self.store, backup)
        self.await_states()
        self.assertEqual(self.table(), {"ada": 1})

    def test_other_events_get_the_lost_positions(self):
        self.book({"ada": 1})
        self.start()
        # The second round has more new events than were lost.
        for bookings in {"bob": 4, "cy": 5}, {"bob": 6, "cy": 7, "di": 8}:
            self.await_outbox()
            backup = self.dump(self.store)
            self.book({"ada": 2, "lost": 3})
            self.await_states()
            self.restore(self.store, backup)
            self.book(bookings)
            self.await_states()

    def test_a_restore_while_no_process_runs(self):
        self.book({"ada": 1})
        backup = self.dump(self.store)
        self.book({"lost": 3})
        first = self.start()
        self.await_states()
        first.kill()
        first.wait()
        self.restore(self.store, backup)
        self.start(check_ms=100)
        until(lambda: "confirm" in self.halo("jobs"), "the outbox waits")
        self.await_states()

    def test_the_analysts_restore_empty_and_drop_it(self):
        self.book({"ada": 1, "bob": 2})
        self.start(check_ms=100)
        self.await_states()
        backup = self.dump(self.analysts)
        self.book({"ada": 3, "cy": 4})
        self.await_outbox()
        self.restore(self.analysts, backup)
        self.await_states()
        for harm in "truncate balances", "drop table balances":
            self.sql(self.analysts, harm)
            self.await_states()

    def test_a_new_release_replaces_a_killed_leader(self):
        self.book({"ada": 1, "bob": 2})
        old = self.start()
        self.await_outbox()
        self.await_states()
        old.kill()
        self.start(check_ms=100, factor=100)
        self.await_states(factor=100)

    def test_an_old_leader_writes_after_the_new_one(self):
        self.book({"ada": 1})
        old = self.start(freezes=1)
        self.assertTrue(os.WIFSTOPPED(os.waitpid(old.pid, os.WUNTRACED)[1]))
        self.start(check_ms=100, factor=100)
        self.book({"ada": 2, "bob": 3})
        self.await_states(factor=100)
        self.await_outbox()
        self.log.write_text("")
        old.send_signal(signal.SIGCONT)
        until(lambda: self.log.read_text() == "wrote 2 rows\n" * 2, "both have written all rows")
        self.await_states(factor=100)
