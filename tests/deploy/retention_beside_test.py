"""This build removes nothing while release 0.3.0 serves the same database."""

import contextlib
import hashlib
import json
import os
import re
import shutil
import sys
import unittest

from builds import RELEASES, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import Folder, until  # noqa: E402
from postgres import Postgres  # noqa: E402
from runbook import blocks  # noqa: E402

LONG_AGO = "2020-01-01T00:00:00Z"


def measured(machine, metric):
    found = re.search(rf"^halo_retention_{metric} (\d+)", machine.call("/metrics"), re.MULTILINE)
    return int(found[1]) if found else 0


def write_old_data(folder):
    """Writes three audit entries, an expired device and its report as Halos stores them."""
    folder.mkdir()
    lines, head = [], ""
    for seq in 1, 2, 3:
        entry = {"seq": seq, "time": LONG_AGO, "actor": "al", "action": "login", "prev": head,
                 "hash": ""}
        head = hashlib.sha256(json.dumps(entry, separators=(",", ":")).encode()).hexdigest()
        lines.append(json.dumps(entry | {"hash": head}) + "\n")
    (folder / "audit.jsonl").write_text("".join(lines))
    (folder / "devices.jsonl").write_text(json.dumps(
        {"id": "old", "hash": "0" * 64, "userID": "al", "createdAt": LONG_AGO}) + "\n")
    (folder / "reports.jsonl").write_text(json.dumps(
        {"device": "old", "hostname": "laptop", "lastSeen": LONG_AGO}) + "\n")


class RetentionBesideTest(unittest.TestCase):
    def test_nothing_is_removed_until_the_old_release_has_gone(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        old = Folder(cleanup, list(released_programs(RELEASES["0.3.0"]).iterdir()))
        new = Folder(cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        Postgres(cleanup, old)
        create, _, switch = blocks("Move to Postgres")
        old.run(create)
        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        new.run('halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app')
        write_old_data(new.root / "halos")
        new.run('halo-server import --from-data-dir "$halos" '
                '--database-url-file "$etc/database-url"', halos=new.root / "halos")
        old.run(switch)
        old.add_cluster("young")
        (new.etc / "halo.env").write_text(
            (old.etc / "halo.env").read_text().replace(f":{old.port}\n", f":{new.port}\n")
            + "HALO_RETENTION_DEVICES=1h\nHALO_RETENTION_AUDIT=720h\n"
            + "HALO_RETENTION_INTERVAL=200ms\n")
        new.run(switch)

        until(lambda: measured(new, 'held{reason="older_release"}'), "the sweep waits")
        for machine in old, new:
            audit = machine.call("/api/v1/audit")
            self.assertEqual((audit["verified"], audit["entries"][0]["seq"]), (True, 1))
            self.assertEqual(machine.call("/api/v1/devices/old")["last"]["hostname"], "laptop")

        old.run("systemctl stop halo")
        # As if the minute had passed for which a stopped replica counts.
        old.run('psql "$(cat "$etc/owner-url")" '
                '-c "delete from halo_heartbeat where feature_level = 1"')
        until(lambda: measured(new, 'removed_total{kind="audit"}') == 3, "the audit is cut")
        self.assertEqual(new.request("/api/v1/devices/old")[0], 404)
        self.assertIn("entries 4 to",
                      new.run('halo audit verify --database-url-file "$etc/database-url"'))
