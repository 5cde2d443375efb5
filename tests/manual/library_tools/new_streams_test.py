"""The commands that follow a store go on when a new release adds streams and metadata to it."""

import signal
import subprocess

from offices import OfficeCase, cat
from stores import PROGRAMS, Database, output
from machine import until
from ways_out_test import query, tell

EMPTY_TABLE = "0800000004000400" "04000000"


class NewStreamsTest(OfficeCase):
    def test_a_feed_has_the_new_streams_in_the_order_of_their_writes(self):
        schema = self.folder / "event.fbs"
        schema.write_text("table Event {} root_type Event;")
        for number, store in enumerate(self.empty_stores()):
            output("shop", store.where, "first", text="order 41\n")
            # A pipe can be read only once.
            flags = ["--database-url-file=/dev/stdin"] * isinstance(store, Database) or store.flags
            process, read = self.follow(f"feed{number}", "cat", *flags, "--in-order", "--follow",
                                        "--schema", schema, text=str(store.where))
            until(read, "the feed has begun")
            process.send_signal(signal.SIGSTOP)
            tell(store, f"mail {EMPTY_TABLE}", "order 42")
            process.send_signal(signal.SIGCONT)
            until(lambda: read()[-1].get("text") == "B", "the feed has the last order")
            self.assertEqual([row["stream"] for row in read()], ["orders", "mails", "orders"])
            self.assertEqual(read()[1]["record"], {})

    def test_cat_and_tail_have_a_new_stream_from_its_first_record(self):
        for number, store in enumerate(self.empty_stores()):
            first = self.start("shop", store.where, "first")
            self.tell(first, "order 41")
            followers = [self.follow(f"{words[0]}{number}", *words, *store.flags)
                         for words in (["cat", "--follow"], ["tail"])]
            until(lambda: self.tell(first, "order 41") or all(read() for _, read in followers),
                  "both have begun")
            first.communicate()
            for process, _ in followers:
                process.send_signal(signal.SIGSTOP)
            tell(store, "mail 4d", "order 42")
            for process, read in followers:
                process.send_signal(signal.SIGCONT)
                until(lambda: {"M", "B"} <= {row.get("text") for row in read()}, "it has both")

    def test_a_release_may_begin_to_write_metadata(self):
        store, target = self.empty_stores()[1], Database(self.socket, self.folder / "target")
        output("shop", store.where, "first", text="order 41\n")
        reads = [self.follow(f"cat{number}", "cat", *store.flags, "--follow", flag)[1]
                 for number, flag in enumerate(["--in-order", "--stream=orders"])]
        mirror = ["mirror", *store.flags, "--stream=orders", "--to-database-url-file", target.path]
        following = self.cleanup.enter_context(subprocess.Popen(
            [PROGRAMS["halo"], "journal", *mirror], stderr=subprocess.PIPE, text=True))
        self.cleanup.callback(following.kill)
        until(lambda: all(read() for read in reads)
              and query(target, "select to_regclass('halo_events.records')").strip(),
              "all have begun")
        tell(store, "person a 41")
        for read in reads:
            until(lambda: read()[-1].get("metadata") == {"person": "a"}, "it has the metadata")
        until(lambda: "person" in query(target, "select metadata from halo_events.records"),
              "the mirror has the metadata")
        following.kill()
        self.assertNotIn("tries again", following.stderr.read())

    def renamed(self, store, name):
        """Starts a release whose log 9 has that name. The former one has long been silent."""
        if isinstance(store, Database):
            store.sql("update halo_beats set at = at - interval '20 seconds'")
        return self.office(store, f"extra={name}")

    def test_an_empty_stream_takes_another_name_and_a_used_one_does_not(self):
        for number, store in enumerate(self.empty_stores()):
            first = self.office(store, "extra=tikets")
            first.do("note n1")
            follow = ["cat", *store.flags, "--follow"]
            reads = [self.follow(f"{number}{len(words)}", *follow, *words)[1]
                     for words in ([], ["--in-order"])]
            until(lambda: all(read() for read in reads), "both have begun")
            first.stop()
            for name in "tickets", "tikets":
                self.renamed(store, name).stop()
                self.assertIn(f"\n{name} ", output("halo", "journal", "streams", *store.flags))
            last = self.renamed(store, "tickets")
            last.do("extra t1")
            last.stop()
            for read in reads:
                until(lambda: ("tickets", "t1") in [(row["stream"], row.get("text"))
                                                    for row in read()], "it has the new name")
            self.assert_fails("stream 9 is called tikets here, but tickets in the store; it has "
                              "records", "office", store.where, "extra=tikets")

    def test_a_process_of_the_former_name_cannot_write_into_a_renamed_stream(self):
        store = self.empty_stores()[1]
        first = self.office(store, "extra=refunds")
        first.do("note n1", "note n2")
        self.assert_fails(f":{first.process.pid} and all others that declare it have stopped",
                          "office", store.where, "extra=coupons")
        first.process.send_signal(signal.SIGSTOP)
        second = self.office(store, "extra=coupons")
        print("extra refund", file=first.process.stdin, flush=True)
        first.process.send_signal(signal.SIGCONT)
        self.assertIn("another name", first.process.stdout.readline())
        second.do("extra coupon")
        self.assertEqual([row["text"] for row in cat(store, "--stream=coupons")], ["coupon"])

    def test_a_stream_that_a_role_may_read_keeps_its_name(self):
        store = self.empty_stores()[1]
        self.office(store, "extra=refunds").stop()
        store.sql("insert into halo_readers values ('analyst', 9); delete from halo_beats")
        self.assert_fails("the role analyst may read it", "office", store.where, "extra=salaries")

    def test_a_mirror_says_that_its_stream_has_another_name(self):
        store, target = self.empty_stores()[1], Database(self.socket, self.folder / "target")
        self.office(store, "extra=tikets").stop()
        mirror = ["journal", "mirror", *store.flags, "--to-database-url-file", target.path]
        following = self.start("halo", *mirror, "--stream=tikets", stderr=subprocess.PIPE)
        until(lambda: query(target, "select to_regclass('halo_events.records')").strip(),
              "it has begun")
        self.renamed(store, "tickets").do("extra t1")
        self.assertTrue(any("is now called tickets" in line for line in following.stderr))
        output("halo", *mirror, "--stream=tickets", "--once")
        self.assertEqual(query(target, "select stream from halo_events.records"), "tickets\n")
