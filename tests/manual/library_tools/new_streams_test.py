"""The commands that follow a store go on when a new release adds streams and metadata to it."""

import signal
import subprocess

from stores import PROGRAMS, Database, StoreCase, lines, output
from machine import until
from ways_out_test import query, tell

EMPTY_TABLE = "0800000004000400" "04000000"


class NewStreamsTest(StoreCase):
    def follow(self, name, *words, text=""):
        """Returns the process, and a function that returns the lines that it has printed."""
        file = self.folder / name
        with file.open("w") as printed:
            process = self.cleanup.enter_context(subprocess.Popen(
                [PROGRAMS["halo"], "journal", *words], stdin=subprocess.PIPE, stdout=printed))
        self.cleanup.callback(process.kill)
        process.stdin.write(text.encode())
        process.stdin.close()

        def read():
            self.assertIsNone(process.poll())
            return lines(file.read_text().rpartition("\n")[0])
        return process, read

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
