"""`halo store copy` moves or forks a program's store, whole or not at all."""

import contextlib
import sqlite3
import subprocess
import time

from stores import Directory, StoreCase, output, programs

# These run a statement when a copy has inserted its records, or when it commits.
AT_INSERT = "trigger hook after insert on halo_journal"
AT_COMMIT = "constraint trigger hook after insert on halo_journal initially deferred for each row"
WAIT = "perform pg_advisory_xact_lock(1)"


def copy(source, target, *flags):
    to = "--to-data-dir" if isinstance(target, Directory) else "--to-database-url-file"
    return ["halo", "store", "copy", *source.flags, to, target.path, *flags]


def move(source, target):
    return copy(source, target, "--move")


def store_id(store):
    return output("halo", "store", "id", *store.flags)


def records(store):
    return [output("halo", "journal", "cat", *store.flags, "--stream", stream)
            for stream in ("orders", "mails", "halo-checkpoints", "halo-audit")]


def state(store):
    return output("shop", store.where, text="show\n")


def value(database, query):
    return output(programs() / "psql", "-XAtc", query, database.where).strip()


def has_barrier(store):
    if isinstance(store, Directory):
        with contextlib.closing(sqlite3.connect(store.path / "halo.db")) as database:
            return database.execute("pragma user_version").fetchone() == (4,)
    return value(store, "select min_binary_schema from halo_schema_migrations"
                        " where version = 8") == "8"


class CopyTest(StoreCase):
    def hooked_database(self, trigger, statement, name="hooked"):
        database = self.empty_stores(name)[1]
        output("halo-server", "migrate", "--new-store", *database.flags)
        database.sql(f"""create function hook() returns trigger language plpgsql
                         as $$ begin {statement}; return null; end $$;
                         create {trigger} execute function hook()""")
        return database

    def wait_for_locks(self, database, count):
        query = ("select count(*) from pg_locks l join pg_database d on d.oid = l.database"
                 " where locktype = 'advisory' and objid = 1 and datname = current_database()")
        deadline = time.monotonic() + 60
        while value(database, query) != str(count):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    @contextlib.contextmanager
    def paused_move(self, source, target):
        with subprocess.Popen([programs() / "psql", "-Xq", target.where], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as holder:
            print("select pg_advisory_lock(1);", file=holder.stdin, flush=True)
            self.wait_for_locks(target, 1)
            copying = self.start(*move(source, target))
            self.wait_for_locks(target, 2)
            yield copying

    def test_nobody_gets_into_a_directory_during_its_move_or_after_a_kill(self):
        for kills in False, True:
            with self.subTest(kills=kills):
                source, other = (Directory(self.folder / f"{name}{kills}") for name in "ab")
                output("shop", source.where, text="order 01\n")
                (source.path / "lock").unlink()  # A backup has none.
                target = self.hooked_database(AT_COMMIT, WAIT, f"target{kills}")
                with self.paused_move(source, target) as copying:
                    self.assert_fails("in use", "shop", source.where)
                    self.assert_fails("in use", *move(source, other))
                    self.assert_fails("in use", "halo", "store", "reclaim", *source.flags)
                    if kills:
                        copying.kill()
                self.assertEqual(copying.wait(), -9 if kills else 0)
                self.wait_for_locks(target, 0)
                self.assertEqual(records(target), records(source))
                self.assert_fails("has moved", "shop", source.where)
                self.assert_fails("has moved", "halo", "store", "detach", "--yes", *source.flags)

    def test_the_source_stays_marked_only_if_the_commit_may_have_happened(self):
        source = Directory(self.folder / "source")
        output("shop", source.where, text="order 01\n")
        refusing = self.hooked_database(AT_COMMIT, "raise 'refused'", "refusing")
        self.assert_fails("refused", *move(source, refusing))
        output("shop", source.where, text="order 02\n")
        cutting = self.hooked_database(
            AT_COMMIT, "perform pg_terminate_backend(pg_backend_pid()), pg_sleep(60)")
        self.assert_fails("halo store reclaim", *move(source, cutting))
        self.assert_fails("has moved", "shop", source.where)
        self.assert_fails("has moved", "halo", "doctor", *source.flags)

    def test_a_feed_ends_when_its_directory_has_moved(self):
        source, target = self.empty_stores()
        output("shop", source.where, text="order 41\n")
        feed = self.start("halo", "journal", "cat", *source.flags, "--in-order", "--follow",
                          stderr=subprocess.PIPE)
        self.assertIn('"text":"A"', feed.stdout.readline())
        output(*move(source, target))
        self.assertIn("has moved", feed.communicate(timeout=60)[1])
        self.assertEqual(feed.returncode, 1)

    def test_a_write_during_the_move_of_a_database_fails_the_move(self):
        source = self.empty_stores()[1]
        output("shop", source.where, text="order 01\n")
        target = self.hooked_database(AT_INSERT, WAIT)
        with self.paused_move(source, target) as copying:
            output("shop", source.where, text="order 02\n")
        self.assertEqual(copying.wait(), 1)
        self.assertEqual(value(target, "select count(*) from halo_journal"), "0")

    def test_a_program_that_starts_during_the_move_of_a_database_fails_the_move(self):
        source = self.empty_stores()[1]
        output("shop", source.where, text="order 01\n")
        target = self.hooked_database(AT_INSERT, WAIT)
        before = records(source)
        with self.paused_move(source, target) as copying:
            self.tell(self.start("shop", source.where), "show")
        self.assertEqual((copying.wait(), records(source)), (1, before))
        self.assertEqual(value(target, "select count(*) from halo_journal"), "0")

    def test_a_copy_locks_out_the_same_releases(self):
        first, database = self.empty_stores()
        second, fork = self.empty_stores("second")
        third, last = self.empty_stores("third")
        output("shop", first.where, text="order 01\n")
        output("halo", "backup", self.folder / "backup.db", *first.flags)
        output("halo", "restore-backup", "--create", self.folder / "backup.db", *third.flags)
        self.assertTrue(has_barrier(third))
        for source, target in (first, database), (database, fork), (fork, second):
            output(*move(source, target))
            self.assertTrue(has_barrier(target), target.where)

        third.sql("pragma user_version = 3")  # The importer of 0.7.0 left that.
        lower = Directory(self.folder / "lower")
        output(*move(third, lower))
        self.assertTrue(has_barrier(lower))
        # A program of 0.6.0 has neither the barrier nor this stream.
        lower.sql("pragma user_version = 3")
        lower.sql("delete from halo_streams where name = 'halo-unique-indexes'")
        output(*move(lower, last))
        self.assertFalse(has_barrier(last))

    def test_a_compacted_store_moves_to_postgres_and_back(self):
        first, database = self.empty_stores()
        output("shop", first.where, text="fill\n")
        expected = store_id(first), records(first), state(first)
        self.assertIn("the store has moved", output(*move(first, database)))
        self.assert_fails("halo store reclaim", "shop", first.where)
        self.assert_fails("has moved the store", *move(first, Directory(self.folder / "twice")))
        last = Directory(self.folder / "last")
        output(*move(database, last))
        self.assert_fails("halo store reclaim", "shop", database.where)
        self.assert_fails("has moved", *copy(database, Directory(self.folder / "fork")))
        self.assertFalse((self.folder / "fork").exists())
        for source in first, database:
            output("halo", "store", "reclaim", *source.flags)
        for store in database, last, first:
            output("halo", "journal", "verify", *store.flags)
            self.assertEqual((store_id(store), records(store), state(store)), expected)
            output("shop", store.where, text="order 01\n")
        self.assert_fails("is not marked as moved", "halo", "store", "reclaim", *first.flags)

    def test_the_copy_of_a_running_database_is_a_fork_and_no_move(self):
        directory, database = self.empty_stores()
        shop = self.start("shop", database.where)
        self.tell(shop, "fill")
        self.assert_fails("stop it first", *move(database, directory))
        self.assertFalse(directory.path.exists())
        self.assertIn("a fork", output(*copy(database, directory)))
        self.assertNotEqual(store_id(directory), store_id(database))
        self.assertEqual(state(directory), state(database))

    def test_a_failed_copy_leaves_both_ends_as_they_were(self):
        directory, database = self.filled_stores()
        before = database.contents()
        self.assert_fails("not empty", *move(directory, database))
        self.assertEqual(database.contents(), before)

        nowhere, target = self.empty_stores("target")
        self.assert_fails("has no store", *copy(nowhere, target))
        directory.sql("update halo_journal set record = x'00' where stream_id = 103")
        self.assert_fails("checksum", *move(directory, target))
        self.assertFalse((directory.path / "moved").exists())
        output(*copy(database, target))
