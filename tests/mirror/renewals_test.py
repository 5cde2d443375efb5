"""The mirror and the exports of a store with renewals."""

import datetime
import json
import os
import random
import time

import mirror_test
from mirrored import HALO, SERVER, Database, Server, run, scratch


def times_of(items, name, field):
    return {item[name]: datetime.datetime.fromisoformat(item[field]) for item in items}


class MirroredRenewalsTest(mirror_test.MirrorCase):
    def compare(self, server, href):
        self.check(server)
        for table, items, *columns in (
                ("adapter_statuses", server.call("GET", href + "/statuses")["items"],
                 "adapter", "last_report_time"),
                ("resource_conditions", server.call("GET", href)["status"]["conditions"],
                 "type", "last_updated_time")):
            self.assertEqual(times_of(map(json.loads, self.exported.rows(table)), *columns),
                             times_of(items, *columns))

    def test_mirror_and_exports_have_the_renewed_times(self):
        seed = int(os.environ.get("HALO_SEED", random.randrange(10**9)))
        print(f"HALO_SEED={seed} repeats this test")
        dice = random.Random(seed)
        store = Database(self.cleanup, self.postgres)
        server = self.serve(f"--database-url-file={store.file}")
        href = self.create(server, "clusters", "prod")["href"]
        adapters = [*mirror_test.ADAPTERS, *(f"other/{number}" for number in range(6))]
        server.report(href, adapters)
        self.settle(server)
        server.report(href, adapters)
        self.assertEqual(store.sql("select count(*) from halo_journal where key like '/%'"), "10")
        self.compare(server, href)

        for _ in range(30):
            server.report(href, [dice.choice(adapters)],
                          status=dice.choice(["False", *["True"] * 7]))
        time.sleep(1.1)  # The trim takes only records that are a second old.
        folder = scratch(self.cleanup)
        run(HALO, "journal", "trim", server.store, "--stream=statuses", "--older-than=1s",
            f"--file={folder}/trimmed")
        self.assertLess(int(store.sql("select count(*) from halo_journal where stream_id = 6")), 30)
        self.compare(server, href)
        run(SERVER, "export", server.store, f"--to-data-dir={folder}/copy")
        copy = Server(self.cleanup, f"--data-dir={folder}/copy")
        for path in href, href + "/statuses":
            self.assertEqual(copy.call("GET", path), server.call("GET", path))

    def test_history_and_export_have_the_repeats_of_a_device(self):
        server = self.serve(env=self.portal)
        device, _ = self.enroll(server, "alice@example.com")
        times = [f"2026-11-30T15:0{minute}:00Z" for minute in range(10)]
        for sent in times:
            server.call("POST", "/api/v1/fleet/report", {"hostname": "laptop", "time": sent},
                        {"Authorization": f"Bearer {device['token']}"})
        history = server.call("GET", f"/api/v1/devices/{device['id']}")["history"]
        self.assertEqual([report["time"] for report in history], times[::-1])
        folder = scratch(self.cleanup) / "halos"
        run(SERVER, "export", server.copy(self.cleanup), f"--to-data-dir={folder}",
            "--format=jsonl")
        self.assertEqual(json.loads((folder / "reports.jsonl").read_text())["time"], times[-1])
