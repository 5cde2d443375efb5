"""An operator acts on a program's jobs, indexes and releases without the program's code."""

import json
import time

from offices import OfficeCase, cat, jobs
from stores import Database, output, run
from machine import until

MAIL = "mail/bookings.notes"
POST = "post/bookings.notes"
ALL = ["count/notes", "expire/by-expiry", MAIL, "sweeper"]
CHANGES = [["jobs", "pause", "mail"], ["jobs", "resume", "mail"], ["jobs", "skip", "mail", "1"],
           ["jobs", "retry-parked", "mail"], ["jobs", "reset", "mail", "--to=1h", "--yes"],
           ["indexes", "drop", "bookings", "by-seat"], ["releases", "retire", "1"]]
LISTS = [["jobs"], ["indexes"], ["releases"]]


def halo(store, *words):
    return output("halo", *words, *store.flags)


def texts(store, stream):
    return [row["text"] for row in cat(store, "--stream", stream)]


def running(store):
    listed = json.loads(halo(store, "releases", "-o", "json"))["running"]
    return {(row["release"], row["process"].rpartition(":")[2]) for row in listed}


class OperatorTest(OfficeCase):
    def at_rest(self, store, office, *words):
        """Returns the program, which on a directory is stopped for the command."""
        if isinstance(store, Database):
            return office, halo(store, *words)
        office.stop()
        said = halo(store, *words)
        return self.office(store, "jobs"), said

    def working(self, store, *words):
        office = self.office(store, "jobs", *words)
        office.do("note n1")
        until(lambda: [(name, job.get("lag", 0)) for name, job in jobs(store).items()
                       if "leader" in job] == [(name, 0) for name in ALL], "all jobs work")
        return office

    def test_a_pause_stops_each_kind_of_job_in_all_processes(self):
        store = self.empty_stores()[1]
        first, second = self.working(store), self.office(store, "jobs")
        until(lambda: jobs(store)[MAIL]["leader"].endswith(f":{first.process.pid}"), "it is named")
        for name in "mail", "count", "expire", "sweeper":
            self.assertRegex(halo(store, "jobs", "pause", name), f"^paused {name}")
        self.assertEqual(halo(store, "jobs", "pause", MAIL), f"{MAIL} was paused already\n")
        first.do("note n2", "book a held")
        until(lambda: not any("leader" in job for job in jobs(store).values()), "nobody leads")
        for office in first, second:
            until(lambda: office.show()["paused"] == " ".join(ALL), "the health shows the pauses")
            until(lambda: not office.show()["sweeping"], "a process that saw it late ends its term")
        self.assertEqual(first.show()["sent"] + second.show()["sent"], "n1")
        self.assertEqual((texts(store, "counted"), texts(store, "bookings")), (["1"], ["held"]))
        self.assertRegex(halo(store, "jobs"), f"\n{MAIL} +yes +2")

        first.stop()
        for name in ALL:
            self.assertEqual(halo(store, "jobs", "resume", name), f"resumed {name}\n")
        until(lambda: second.show() == {"sent": "n2 held expired", "paused": "", "sweeping": True}
              and len(texts(store, "counted")) == 2, "all jobs go on")
        self.assertEqual(halo(store, "jobs", "resume", "mail"), f"{MAIL} was not paused\n")

    def test_a_pause_outlasts_a_restart_and_a_new_name(self):
        for store in self.empty_stores():
            self.working(store).stop()
            for name in "mail", "sweeper":
                halo(store, "jobs", "pause", name)
            office = self.office(store, "post")
            office.do("note n2")
            until(lambda: len(texts(store, "counted")) == 2, "the other jobs work")
            shown = office.show()
            self.assertEqual((shown["sent"], shown["sweeping"]), ("", False))
            self.assertIn(POST, shown["paused"])
            self.assertEqual([(name, job["paused"], "leader" in job)
                              for name, job in jobs(store).items() if name in (POST, "sweeper")],
                             [(POST, True, False), ("sweeper", True, False)])
            office.stop()
            halo(store, "jobs", "resume", "post")
            office = self.office(store, "post")
            until(lambda: office.show()["sent"] == "n2", "the new name goes on")
            self.assertNotIn(MAIL, jobs(store))

    def test_a_pause_outlasts_a_rollback_to_a_former_name(self):
        store = self.empty_stores()[0]
        self.working(store).stop()
        office = self.office(store, "post")
        until(lambda: MAIL not in jobs(store), "the new name has taken over")
        office.stop()
        halo(store, "jobs", "pause", "post")
        office = self.office(store, "jobs")
        office.do("note n2")
        until(lambda: "jobs resume post" in jobs(store).get(MAIL, {}).get("error", ""),
              "the former name waits")
        time.sleep(5)  # Without the pause, it would take its place back after three seconds.
        self.assertEqual(office.show()["sent"], "")
        office, _ = self.at_rest(store, office, "jobs", "resume", "post")
        until(lambda: office.show()["sent"] == "n2", "the former name goes on")

    def test_the_pause_of_a_former_name_shows_and_ends_under_the_new_one(self):
        store = self.empty_stores()[1]
        self.working(store)
        self.office(store, "post")
        until(lambda: "has taken over" in jobs(store)[MAIL].get("error", ""), "both names run")
        halo(store, "jobs", "pause", "mail")
        self.assertTrue(jobs(store)[POST]["paused"])
        self.assertEqual(halo(store, "jobs", "resume", "post"), f"resumed {POST}\n")
        self.assertFalse(any(job["paused"] for job in jobs(store).values()))

    def test_a_paused_job_is_not_removed(self):
        store = self.empty_stores()[1]
        self.working(store).stop()
        office = self.office(store)
        halo(store, "jobs", "pause", "count")
        self.assertIn("is paused", office.ask("remove"))
        halo(store, "jobs", "resume", "count")
        self.assertEqual(office.ask("remove"), "OK")
        self.assertEqual(list(jobs(store)), ALL[1:])

    def test_parked_events_are_listed_skipped_and_sent_again(self):
        words = "jobs", "parks", "extra=parked"
        for store in self.empty_stores():
            office = self.office(store, *words)
            office.do("book a bad", "book a a2", "book b b1", "book a a3")
            until(lambda: jobs(store).get(MAIL, {}).get("parked") == 3, "the key is parked")
            until(lambda: office.show()["sent"] == "b1", "the other key goes on")
            self.assertRegex(halo(store, "jobs"), "LAG +PARKED")
            self.assertEqual([line.split()[:2] + line.split()[-1:]
                              for line in halo(store, "jobs", "parked", "mail").splitlines()[1:]],
                             [["bookings", position, "a"] for position in "124"])
            if not isinstance(store, Database):
                office.stop()
            self.assertRegex(halo(store, "jobs", "skip", "mail", "1", "--stream=bookings"),
                             f"^{MAIL} has skipped event 1 of bookings, .* a\n")
            self.assertEqual(halo(store, "jobs", "retry-parked", "mail"),
                             f"{MAIL} will try 2 parked events again\n")
            office = office if isinstance(store, Database) else self.office(store, *words)
            until(lambda: office.show()["sent"].endswith("a2 a3")
                  and jobs(store)[MAIL]["parked"] == 0, "they are sent in order")
            office.stop()
            self.assertEqual(halo(store, "jobs", "retry-parked", "mail"),
                             f"{MAIL} has no parked events\n")

    def test_skip_passes_only_the_named_event_and_reset_goes_to_a_time(self):
        for store in self.empty_stores():
            office = self.working(store)
            office.do("book a bad", "note n2", "book b b2")
            until(lambda: "error" in jobs(store)[MAIL], "the list has the error")
            self.assertRegex(halo(store, "jobs"), f"{MAIL} +no +3 .* event 1 of bookings: no addr")
            if not isinstance(store, Database):
                office.stop()
            for code, cause, *words in [
                    (2, "bookings or notes", "skip", "mail", 1),
                    (1, "event 2 is neither parked nor waiting next",
                     "skip", "mail", 2, "--stream=bookings"),
                    (1, "is event 1 of bookings", "skip", "mail", 2, "--stream=notes"),
                    (1, "no place in a stream", "skip", "sweeper", 1),
                    (1, "no place in a stream", "reset", "expire", "--to=1h", "--yes"),
                    (1, "has no job mial", "pause", "mial"),
                    (2, "in the future", "reset", "mail", "--to=2999-01-01", "--yes")]:
                self.assert_fails(cause, "halo", "jobs", *words, *store.flags, code=code)
            skip = ["jobs", "skip", "mail", "1", "--stream=bookings"]
            self.assertRegex(halo(store, *skip), f"^{MAIL} has skipped event 1 of bookings, .* a\n")
            self.assert_fails("is neither parked nor waiting next", "halo", *skip, *store.flags)
            office = office if isinstance(store, Database) else self.office(store, "jobs")
            until(lambda: office.show()["sent"].endswith("n2 b2")
                  and jobs(store)[MAIL]["lag"] == 0, "the job goes on")

            reset = ["jobs", "reset", "mail", "--to", cat(store, "--stream=bookings")[0]["at"]]
            if isinstance(store, Database):
                unasked = run("halo", *reset, *store.flags, text="")
                self.assertRegex(unasked.stderr, "(?s)repeats 1 event.*--yes")
                self.assertEqual(jobs(store)[MAIL]["lag"], 0)
            office, said = self.at_rest(store, office, *reset, "--yes")
            self.assertEqual(said.splitlines(), [
                f"{MAIL} goes on with event 2 of {stream}, and so repeats 1 event"
                for stream in ("bookings", "notes")])
            again = "n1 n2 b2 n2 b2" if isinstance(store, Database) else "n2 b2"
            until(lambda: office.show()["sent"] == again, "the job repeats both events")

    def test_an_index_is_dropped(self):
        for store in self.empty_stores():
            self.office(store, "unique").stop()
            self.assertRegex(halo(store, "indexes"), "bookings +by-seat +yes")
            self.assert_fails("no unique index by-day", "halo", "indexes", "drop", "bookings",
                              "by-day", *store.flags)
            office = self.office(store)
            drop = ["indexes", "drop", "bookings", "by-seat"]
            office, said = self.at_rest(store, office, *drop)
            self.assertRegex(said, "^dropped the unique index by-seat of bookings\n")
            office.do("book a s1", "book b s1")
            office.stop()
            self.assertIn("dropped already", halo(store, *drop))
            self.assertRegex(halo(store, "indexes"), "bookings +by-seat +no")

    def test_a_release_is_retired_once_it_has_stopped(self):
        for store in self.empty_stores():
            old = self.office(store, "release=1")
            if isinstance(store, Database):
                new = self.office(store, "release=2")
                until(lambda: running(store) == {(1, str(old.process.pid)),
                                                 (2, str(new.process.pid))}, "both are listed")
                self.assert_fails("release 1 still runs", "halo", "releases", "retire", 2,
                                  *store.flags)
                old.stop()
            else:
                old.stop()
                self.office(store, "release=2").stop()
            self.assertRegex(halo(store, "releases"), "oldest release +1\n")
            self.assert_fails("leave none to run", "halo", "releases", "retire", 3, *store.flags)
            self.assertEqual(halo(store, "releases", "retire", 2),
                             "release 2 is now the oldest that may run\n")
            self.assertIn("was already", halo(store, "releases", "retire", 1))
            self.assertRegex(halo(store, "releases"), "oldest release +2\n")
            self.assert_fails("has been retired", "office", store.where, "release=1")

    def test_lists_change_nothing_and_a_held_directory_is_only_listed(self):
        for store in self.empty_stores():
            office = self.working(store, "unique", "release=1")
            for words in [] if isinstance(store, Database) else CHANGES:
                self.assert_fails("the program must be stopped", "halo", *words, *store.flags)
            for words in LISTS:
                halo(store, *words)
            office.stop()
            before = store.contents()
            idle = [name for name, job in jobs(store).items() if "leader" not in job]
            self.assertEqual(idle, ALL)
            for words in LISTS:
                halo(store, *words)
            self.assertEqual(store.contents(), before)

    def test_a_change_leaves_a_restored_store_unconfirmed(self):
        store = self.empty_stores()[0]
        self.working(store).stop()
        halo(store, "backup", self.folder / "backup.db")
        halo(store, "restore-backup", self.folder / "backup.db")
        halo(store, "jobs", "pause", "mail")
        self.assertEqual(halo(store, "recover", "confirm", "--reason=a test", "--yes"),
                         "confirmed the restore\n")
        self.assertTrue(jobs(store)[MAIL]["paused"])

    def test_no_command_makes_a_store_or_touches_a_servers(self):
        directory, database = self.empty_stores()
        empty = database.contents()
        for words in CHANGES + LISTS:
            for store in directory, database:
                self.assertEqual(run("halo", *words, *store.flags).returncode, 1, words)
        self.assertFalse(directory.path.exists())
        self.assertEqual(database.contents(), empty)
        output("halo-server", "migrate", "--new-store", *database.flags)
        database.sql("insert into halo_streams (stream_id, name) values (3, 'resources')")
        before = database.contents()
        for words in CHANGES + LISTS:
            self.assert_fails("belongs to halo-server", "halo", *words, *database.flags)
        self.assertEqual(database.contents(), before)
