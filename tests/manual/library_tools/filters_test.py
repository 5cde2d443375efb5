"""`halo journal cat` chooses records by their key and their time."""

from offices import OfficeCase, cat
from machine import until

# Key a has events in the first page, in later ones, and none among the newest.
WRITES = ["book a a1 2", "book b b1 1500", "note n1", "book a a2 130", "put a 1", "put a",
          "put b 1", "put a 2", "book c c1 1200", "book a a3", "note n2", "book b b2 1100"]


class FiltersTest(OfficeCase):
    def filled(self, store):
        office = self.office(store)
        office.do(*WRITES)
        return office

    def test_they_choose_the_same_lines_as_a_filter_of_all(self):
        for store in self.empty_stores():
            self.filled(store).stop()
            streams = "--stream=bookings,notes,settings"
            part = ["--stream=bookings", "--from=2", "--to=1600"]
            for words in [], ["--in-order", streams], part:
                def plain(*more):
                    return [{**row, "checkpoint": 0} for row in cat(store, *words, *more)]
                everything = plain()
                time = next(row["at"] for row in everything if row.get("text") == "a2")
                for key, since in ("a", None), (None, time), ("a", time), ("z", None):
                    wanted = [row for row in everything if row["at"] >= (since or "")
                              and key in (None, row.get("key"))]
                    flags = [f"--key={key}"] * bool(key) + [f"--since={since}"] * bool(since)
                    self.assertEqual(plain(*flags), wanted, words + flags)
            newest = cat(store, "--key=a", "--stream=bookings")[-1]["at"]
            late = cat(store, "--in-order", "--since", newest)
            self.assertEqual(cat(store, "--in-order", "--from", late[0]["checkpoint"]), late[1:])
            for cause, *words in ("takes a time", "--since", "noon"), ("be empty", "--key", ""):
                self.assert_fails(cause, "halo", "journal", "cat", *store.flags, *words, code=2)

    def test_they_do_not_read_what_a_search_leaves_out(self):
        store = self.empty_stores()[1]
        self.filled(store).stop()
        time = cat(store, "--stream=bookings", "--from=2833", "--to=2833")[0]["at"]
        store.sql("update halo_journal set record = 'x' where stream_id = 1 and position = 1234")
        self.assert_fails("1234", "halo", "journal", "cat", *store.flags, "--stream=bookings")
        self.assertEqual(len(cat(store, "--stream=bookings", "--key=a")), 133)
        self.assertEqual(len(cat(store, "--stream=bookings", "--since", time)), 1101)

    def test_they_follow(self):
        for number, store in enumerate(self.empty_stores()):
            office = self.filled(store)
            follow = ["cat", *store.flags, "--follow", "--key=a", "--since=1h"]
            reads = [self.follow(f"{number}{flag}", *follow, flag)[1]
                     for flag in ("--in-order", "--stream=bookings")]
            for count, *writes in [[133], [134, "book b b3 1100", "book a a4"], [135, "book a a5"]]:
                office.do(*writes)
                for read in reads:
                    until(lambda: len(read()) == count, "it has the key's events")
