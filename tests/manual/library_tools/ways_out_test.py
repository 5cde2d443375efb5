"""`halo journal mirror` and `cat --in-order` follow a store through restores and purges."""

import json
import os
import random
import shutil
import time

from stores import Database, Directory, StoreCase, lines, output, programs, run

STREAMS = "orders", "people"


def tell(store, *commands):
    output("shop", store.where, text="".join(f"{command}\n" for command in commands))


def mirror(source, target, *flags):
    return ["halo", "journal", "mirror", *source.flags, "--to-database-url-file", target.path,
            *(f"--stream={stream}" for stream in STREAMS), *flags]


def in_order(store, *flags):
    return ["halo", "journal", "cat", *store.flags, "--in-order", "--stream=orders,people", *flags]


def query(database, sql):
    return output(programs() / "psql", "-XAt", database.where, "-c", sql)


def journal(store):
    return [[row["stream"], row["position"], row["digest"], row.get("text"), row.get("hex"),
             row.get("metadata")]
            for stream in STREAMS
            for row in lines(output("halo", "journal", "cat", *store.flags, "--stream", stream))]


def mirrored(target):
    return lines(query(target, """
        select json_build_array(stream, position, digest, payload, encode(bytes, 'hex'), metadata)
        from halo_events.records order by stream, position"""))


class Consumer:
    """It keeps the events and the people, and begins again when `cat` tells it to."""

    def __init__(self):
        self.checkpoint, self.orders, self.people, self.tx = "start", [], {}, 0

    def read(self, store, most=None):
        done = run(*in_order(store, "--from", self.checkpoint))
        for row in lines(done.stdout)[:most]:
            assert row["tx"] >= self.tx, row
            self.checkpoint, self.tx = row["checkpoint"], row["tx"]
            if row["stream"] == "orders":
                self.orders.append(row["digest"])
            elif row.get("removed"):
                self.people.pop(row["key"], None)
            elif row["stream"] == "people":
                self.people[row["key"]] = row["digest"]
        if done.returncode != 0:
            assert "history changed" in done.stderr or "begin again" in done.stderr, done.stderr
            self.__init__()
            self.read(store, most)


class WaysOutTest(StoreCase):
    def replace(self, store, backup):
        if isinstance(store, Directory):
            shutil.rmtree(store.path)
            shutil.copytree(backup, store.path)
        else:
            store.sql("drop schema public cascade; create schema public;" + "\n".join(backup))

    def back_up(self, store, name):
        if isinstance(store, Database):
            return store.contents()
        return shutil.copytree(store.path, self.folder / name)

    def test_both_equal_the_journal_after_random_writes_kills_restores_and_purges(self):
        seed = int(os.environ.get("HALO_SEED", random.randrange(10**9)))
        print(f"HALO_SEED={seed} repeats this test")
        chance = random.Random(seed)
        for number, store in enumerate(self.empty_stores()):
            target, consumer = Database(self.socket, self.folder / f"to{number}"), Consumer()
            tell(store, "order 00")
            backup = self.back_up(store, f"backup{number}")
            actions = chance.sample(["purge", "restore", "back up", "kill"] * 2, 8)
            for step, action in enumerate(actions):
                tell(store, *(f"person {chance.choice('abc')} {chance.choice(['', '41', '00ff'])}"
                              for _ in range(5)), *["purge"] * (action == "purge"))
                if action == "restore":
                    self.replace(store, backup)
                    tell(store, *["order 42"] * chance.randrange(12))
                elif action == "back up":
                    backup = self.back_up(store, f"backup{number}-{step}")
                elif action == "kill":
                    following = self.start(*mirror(store, target))
                    time.sleep(chance.random() / 5)
                    following.kill()
                    following.wait()
                consumer.read(store, chance.randrange(8))
                output(*mirror(store, target, "--once"))
                self.assertEqual(mirrored(target), journal(store))
            consumer.read(store)
            fresh = Consumer()
            fresh.read(store)
            self.assertEqual((consumer.orders, consumer.people), (fresh.orders, fresh.people))
            self.assertEqual(fresh.orders, [row[2] for row in journal(store) if row[0] == "orders"])

    def test_a_running_mirror_loses_what_a_purge_removes(self):
        store, target = self.empty_stores()
        shop = self.start("shop", store.where)
        self.tell(shop, "person a " + b"secret".hex())
        output(*mirror(store, target, "--once"))
        self.assertIn("secret", json.dumps(mirrored(target)))
        self.start(*mirror(store, target))
        for line in "person a ", "purge":
            self.tell(shop, line)
        deadline = time.monotonic() + 20
        while mirrored(target) != journal(store) and time.monotonic() < deadline:
            time.sleep(0.1)
        self.assertEqual(mirrored(target), journal(store))
        self.assertNotIn("secret", json.dumps(mirrored(target)))

    def test_mirrors_that_start_together_take_turns(self):
        store, target = self.empty_stores()
        tell(store, "order 41")
        mirrors = [self.start(*mirror(store, target, "--once")) for _ in range(4)]
        self.assertEqual([one.wait() for one in mirrors], [0] * 4)
        self.assertEqual(mirrored(target), journal(store))

    def test_a_mirror_refuses_another_store_and_another_form(self):
        store, target = self.empty_stores()
        other = Directory(self.folder / "other")
        tell(store, "order 41")
        tell(other, "order 42")
        output(*mirror(store, target, "--once"))
        self.assert_fails("belongs to the store", *mirror(other, target, "--once"))
        schema = self.folder / "order.fbs"
        schema.write_text("table Order {} root_type Order;")
        self.assert_fails("orders without a schema", *mirror(store, target, "--schema", schema))
        self.assert_fails("no stream nope", *mirror(store, target, "--stream=nope"))
        self.assertEqual(mirrored(target), journal(store))

    def test_cat_does_not_go_on_from_among_compacted_records(self):
        # A restore could bring back the first record, and remove the one that replaced it.
        store = Directory(self.folder / "one")
        tell(store, "person a 41", "person b 41", "person a 42", "purge", "person c 41")
        checkpoints = {row["key"]: row["checkpoint"] for row in lines(output(*in_order(store)))}
        self.assert_fails("begin again", *in_order(store, "--from", checkpoints["b"]))
        self.assertEqual(output(*in_order(store, "--from", checkpoints["c"])), "")

    def test_cat_goes_on_only_without_a_loss(self):
        store, other = Directory(self.folder / "one"), Directory(self.folder / "other")
        tell(store, "person a 41")
        tell(other, "person a 42", "person b 42")
        first, last = (row["checkpoint"] for row in lines(output(*in_order(store))))
        rest = lines(output(*in_order(store, "--from", first)))
        self.assertEqual([(row["stream"], row["metadata"]) for row in rest],
                         [("people", {"person": "a"})])
        self.assert_fails("history changed", *in_order(other, "--from", last))
        tell(store, "person a ", "purge")
        self.assert_fails("begin again", *in_order(store, "--from", last))
        events = ["halo", "journal", "cat", *store.flags, "--in-order"]
        self.assertEqual([row["stream"] for row in lines(output(*events))], ["orders"] * 2)
        self.assert_fails("does not read", *events, "--stream=orders", "--from", last, code=2)
