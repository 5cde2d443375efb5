"""Release 2 of the orders example rolls in, back and in again under load, and retires release 1.

release-2/changes.patch lists what it changes. The test only starts and stops processes, as an
orchestrator does. It runs no command that changes the store.
"""

import contextlib
import operator
import time
import unittest

from shop_clients import CENTS, Clients, Write
from shop_processes import Shop, Site, until

EVENT_STREAMS = ("orders", "stock", "invoices")
STREAMS = (*EVENT_STREAMS, "customers")
OUTBOXES = {1: "send/orders.stock", 2: "notify/orders.stock"}
ROLLBACK_SECONDS = 2
# Each is a kind of write, and the status of its answer.
OTHER_TABLES_WORK = (("register", 200), ("deliver", 200))
ALL_WORKS = (*OTHER_TABLES_WORK, ("order", 200), ("ship", 200))
ORDERS_WAIT = (*OTHER_TABLES_WORK, ("order", 503))


def changes(records, kind):
    return [record for record in records if record["record"]["change_type"] == kind]


def fields(record):
    return record["record"]["change"]


def price(release, pieces):
    """Release 2 has changed the function of the orders, also for the older events."""
    return pieces * CENTS if release == 1 else pieces * CENTS // 10 * 10


class DeploymentTest(unittest.TestCase):
    def setUp(self):
        self.site = Site(self.enterContext(contextlib.ExitStack()))
        self.shops = [Shop(self.site, name) for name in ("a", "b", "c")]
        # The ranges of positions in `orders` in which by-reference must have bound.
        self.bound = []
        # How many events were sent when the outbox had nothing left to do, for each such moment.
        self.settled = []
        # How many events of `orders` a process had folded when it stopped, by place and release.
        self.folded = {}

    def test_a_release_rolls_in_and_back_and_in_again_and_retires_the_old_one(self):
        try:
            for step in (self.run_release_1, self.roll_in, self.roll_back, self.roll_in_again,
                         self.retire, self.check_end):
                print(time.strftime("%T", time.gmtime()), step.__name__, flush=True)
                step()
        except BaseException:
            self.site.print_logs()
            raise

    def run_release_1(self):
        for shop in self.shops:
            shop.start(1)
        self.clients = Clients(self.shops)
        self.consumers = [self.site.start_feed(),
                          self.site.start_mirror("orders", "stock", "customers")]
        with self.clients.writing():
            self.await_answers(self.shops, ALL_WORKS)
        self.first_order = self.clients.results("order")[0][1]["id"]
        self.settle()

    def roll_in(self):
        leads = 'halo_job_leading{lease="remind/by-reminder"}'
        self.wait_until(lambda: any(shop.metric(leads) for shop in self.shops), "a timer leads")
        # The timer's leader goes last, so it has to hand the job on.
        first, second, last = sorted(self.shops, key=lambda shop: shop.metric(leads))
        with self.clients.writing():
            self.replace(first, 2)
            self.await_answers([first], ALL_WORKS)
            self.consumers.append(self.site.start_mirror("invoices"))
            self.await_answers([second, last], ORDERS_WAIT)
            self.replace(second, 2)
            self.await_reminders()
            self.replace(last, 2)
            self.await_answers(self.shops, ALL_WORKS)
            self.await_taken_reference()
        self.settle()
        self.expect_closed_gate(self.shops)

    def roll_back(self):
        first, second, last = self.shops
        with self.clients.writing():
            for shop in (first, second):
                self.replace(shop, 1)
            self.await_answers([first, second], ORDERS_WAIT)
            self.await_answers([last], ALL_WORKS)
            self.end_binding(after=0)
            # A bad release may well crash, and then it cannot say that it has gone.
            last.crash()
            self.start(last, 1)
            # This has a minute, as each wait has.
            self.await_answers(self.shops, ALL_WORKS)
        self.settle()

    def roll_in_again(self):
        rolled_back_until = len(self.site.journal("orders"))
        first, second, last = self.shops
        with self.clients.writing():
            for shop in (first, second):
                self.replace(shop, 2, ROLLBACK_SECONDS=str(ROLLBACK_SECONDS))
            self.await_answers([first, second], ALL_WORKS)
            self.await_answers([last], ORDERS_WAIT)
            self.await_taken_reference()
            # However long both releases run, the index stays and release 1 is not retired.
            time.sleep(ROLLBACK_SECONDS + 3)
            self.expect_closed_gate([first, second])
            self.replace(last, 2, ROLLBACK_SECONDS=str(ROLLBACK_SECONDS))
            self.await_answers(self.shops, ALL_WORKS)
        self.end_binding(after=rolled_back_until)

    def retire(self):
        retired_from = len(self.site.journal("orders"))
        with self.clients.writing():
            # The clients repeat this for as long as the gate is closed.
            self.clients.write(Write("cancel", f"/orders/{self.first_order}/cancellation"), 0)
            late = self.shops[0]
            late.stop()
            late.launch(1)
            self.assertEqual(late.process.wait(60), 1)
            self.assertRegex(late.log.read_text(), r"FAILED_PRECONDITION: .*release 1\b.*\b2\b")
            late.start(2)
            self.await_answers(self.shops, ALL_WORKS)
        self.end_binding(after=retired_from)
        self.settle()

    def check_end(self):
        journal = {stream: self.site.journal(stream) for stream in STREAMS}
        self.check_writes(journal)
        self.check_unique_keys(journal)
        self.check_outbox(journal)
        self.check_feed(journal)
        self.check_mirror(journal)
        for shop in self.shops:
            self.assertEqual(shop.metric("halo_replica_digest_mismatch"), 0)
            shop.stop()
        print({stream: len(records) for stream, records in journal.items()})

    def replace(self, shop, release, **env):
        self.folded[shop, shop.release] = len(self.site.journal("orders"))
        shop.get("/sales")  # A read makes it catch up.
        shop.stop()
        self.start(shop, release, **env)

    def start(self, shop, release, **env):
        """A release that comes back finds its files, and replays only the newer events."""
        shop.start(release, **env)
        newer = len(self.site.journal("orders")) - self.folded.get((shop, release), 0)
        self.assertLessEqual(shop.replayed(), newer, shop.log.name)

    def wait_until(self, condition, what):
        def holds():
            time.sleep(0.1)
            self.clients.raise_failure()
            for process in self.consumers + [shop.process for shop in self.shops]:
                self.assertIsNone(process.poll(), process.args)
            return condition()
        until(holds, what)

    def await_answers(self, shops, answers):
        """Waits until each of the processes has given each of the answers once more."""
        start = len(self.clients.attempts)
        wanted = {(shop, *answer) for shop in shops for answer in answers}
        self.wait_until(lambda: wanted <= set(self.clients.attempts[start:]),
                        f"{[shop.name for shop in shops]} have answered {answers}")

    def await_taken_reference(self):
        start = len(self.clients.attempts)
        self.wait_until(lambda: any(attempt[1:] == ("order", 409)
                                    for attempt in self.clients.attempts[start:]),
                        "by-reference has refused an order")

    def await_reminders(self):
        placed = {result["id"] for _, result in self.clients.results("order")}

        def reminded():
            orders = [event for event in self.site.feed() if event["stream"] == "orders"]
            return {event["key"] for event in changes(orders, "Reminded")}
        self.wait_until(lambda: placed <= reminded(), "the feed has a reminder of each order")

    def end_binding(self, after):
        """Notes that by-reference has bound from release 2's next order after a position to now."""
        orders = self.site.journal("orders")
        first = next(record for record in changes(orders[after:], "Placed")
                     if fields(record).get("pieces"))
        self.bound.append(range(first["position"], len(orders) + 1))

    def expect_closed_gate(self, shops):
        for shop in shops:
            status, body = shop.call("POST", f"/orders/{self.first_order}/cancellation")
            self.assertEqual(status, 503, body)
            self.assertIn("orders cannot be cancelled yet", body)

    def settle(self):
        """Lets the jobs finish while no client writes, and checks what each process serves."""
        self.await_reminders()
        events = {(stream, record["position"], record["key"]) for stream in ("orders", "stock")
                  for record in self.site.journal(stream)}
        self.wait_until(lambda: events <= set(self.site.sent()), "the outbox has sent all events")
        for shop in self.shops:
            self.check_answers(shop)
            lag = f'halo_job_lag_events{{lease="{OUTBOXES[shop.release]}"}}'
            self.wait_until(lambda: shop.metric(lag) == 0, f"{shop.name} has {lag} 0")
        self.settled.append(len(self.site.sent()))

    def check_answers(self, shop):
        pieces = {result["id"]: write.body["tea"]
                  for write, result in self.clients.results("order")}
        cancelled = {result["cancelled"] for _, result in self.clients.results("cancel")}
        self.assertCountEqual(
            [order for buyer in self.clients.buyers for order in shop.orders_of(buyer)],
            [{"id": order, "items": {"tea": count}, "shipped": True,
              "cents": 0 if order in cancelled else price(shop.release, count)}
             for order, count in pieces.items()])
        delivered = sum(write.body["count"] for write, _ in self.clients.results("deliver"))
        self.assertEqual(shop.get("/stock/tea")["count"], delivered - sum(pieces.values()))
        self.assertEqual(sum(day["cents"] for day in shop.get("/sales").values()),
                         sum(pieces.values()) * CENTS)
        if shop.release == 2:
            self.assertEqual(shop.get("/articles/tea"), {"orders": len(pieces)})

    def check_writes(self, journal):
        """The journal has each acknowledged write and each timer once, and nothing else."""
        orders = {result["id"]: write for write, result in self.clients.results("order")}
        self.assertCountEqual(
            [(record["key"], record["record"]["change_type"]) for record in journal["orders"]],
            [(order, kind) for order in orders for kind in ("Placed", "Shipped", "Reminded")]
            + [(self.first_order, "Cancelled")])
        placed = changes(journal["orders"], "Placed")
        self.assertEqual({record["key"]: fields(record)["reference"] for record in placed},
                         {order: write.reference for order, write in orders.items()})
        self.assertCountEqual(
            [(fields(sold)["order"], fields(sold)["count"])
             for sold in changes(journal["stock"], "Sold")],
            [(order, write.body["tea"]) for order, write in orders.items()])
        self.assertEqual(
            [fields(record)["count"] for record in changes(journal["stock"], "Delivered")],
            [write.body["count"] for write, _ in self.clients.results("deliver")])
        self.assertEqual(
            [(record["key"], record["record"]) for record in journal["customers"]],
            [(result["id"], write.body) for write, result in self.clients.results("register")])
        self.assertEqual([record["text"] for record in journal["invoices"]],
                         [record["key"] for record in placed if fields(record).get("pieces")])

    def check_unique_keys(self, journal):
        emails = [record["record"]["email"] for record in journal["customers"]]
        self.assertCountEqual(emails, set(emails))
        taken, clashes = set(), []
        for record in changes(journal["orders"], "Placed"):
            reference, is_new = fields(record)["reference"], bool(fields(record).get("pieces"))
            is_bound = any(record["position"] in positions for positions in self.bound)
            self.assertTrue(is_new or not is_bound, f"release 1 has passed the index: {record}")
            if reference in taken:
                self.assertFalse(is_new, f"release 2 has given a reference twice: {record}")
                clashes.append(record["position"])
            taken.add(reference)
        # So the second roll has met rows that clash, and that the dropped index had let in.
        self.assertGreater(max(clashes), self.bound[0][-1])
        self.assertEqual(self.site.times_logged("dropped a unique index"), 1)

    def check_outbox(self, journal):
        """It may repeat the events since its last commit, but sends each key's first in order."""
        firsts, committed = {}, set()
        for number, event in enumerate(self.site.sent()):
            if number in self.settled:
                committed = set(firsts)
            self.assertNotIn(event, committed)
            firsts.setdefault(event)
        by_key = operator.itemgetter(0, 2)
        self.assertEqual(sorted(firsts, key=by_key),
                         sorted(((stream, record["position"], record["key"])
                                 for stream in ("orders", "stock") for record in journal[stream]),
                                key=by_key))

    def check_feed(self, journal):
        count = sum(len(journal[stream]) for stream in EVENT_STREAMS)
        self.wait_until(lambda: len(self.site.feed()) >= count, "the feed has all events")
        feed = self.site.feed()
        for event in feed:
            del event["checkpoint"]
        self.assertEqual(len(feed), count)
        self.assertEqual([event["tx"] for event in feed], sorted(event["tx"] for event in feed))
        for stream in EVENT_STREAMS:
            self.assertEqual([event for event in feed if event["stream"] == stream],
                             journal[stream])

    def check_mirror(self, journal):
        count = sum(map(len, journal.values()))
        self.wait_until(lambda: len(self.site.mirror()) >= count, "the mirror has all records")
        self.assertCountEqual(
            [(row["stream"], row["position"], row["tx"], row["key"], row["payload"])
             for row in self.site.mirror()],
            [(stream, record["position"], record["tx"], record.get("key"),
              record.get("record") or record["text"])
             for stream, records in journal.items() for record in records])
