"""Release 0.3.0 leads the controller while this build has notifications waiting."""

import contextlib
import json
import os
import re
import shutil
import sys
import unittest

from builds import RELEASES, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import Folder, reserve_port, until  # noqa: E402
from portal import add_portal  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from receiver import Receiver  # noqa: E402
from runbook import blocks  # noqa: E402


def counted(machine, metric):
    found = re.search(rf"^{metric}\S* (\d+)", machine.call("/metrics"), re.MULTILINE)
    return int(found[1]) if found else 0


class NoticesBesideTest(unittest.TestCase):
    def test_the_old_release_neither_sends_nor_withdraws_a_notice(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        old = Folder(cleanup, list(released_programs(RELEASES["0.3.0"]).iterdir()))
        new = Folder(cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        receiver = Receiver(cleanup)
        old.configure()
        Postgres(cleanup, old)
        move_to_postgres(old)
        old.run("".join(blocks("Make the keys")))
        old.configure(**add_portal(old, receiver.address))
        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        (new.etc / "halo.env").write_text(
            (old.etc / "halo.env").read_text().replace(f":{old.port}\n", f":{new.port}\n"))
        new.run('halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app')
        new.run(blocks("Move to Postgres")[-1])
        (new.etc / "hook").write_text(f"http://127.0.0.1:{reserve_port(cleanup)}/away")
        new.configure(HALO_NOTIFY_WEBHOOK_URL_FILE=new.etc / "hook",
                      HALO_NOTIFY_WEBHOOK_EVENTS="budgets")
        until(lambda: counted(new, "halo_notifier_rounds_total"), "the notifier has looked")

        def notices():
            return [effect["state"] for effect in new.call("/api/v1/effects")["effects"]
                    if effect["kind"] == "budget.notify"]

        token = (old.etc / "gateway-token").read_text().strip()
        old.call("/api/v1/gateway/budget/usage",
                 {"batch": "b", "records": [{"subject": "al", "usd": 1e6, "tokens": 1}]},
                 f"Authorization: Bearer {token}")
        until(notices, "the usage that release 0.3.0 counted is noticed")

        (old.etc / "hook").write_text(f"{receiver.url}/old")
        old.configure(HALO_CONTROLLER="true", HALO_CLICKHOUSE_URL=f"{receiver.url}/clickhouse",
                      HALO_NOTIFY_WEBHOOK_URL_FILE=old.etc / "hook")
        until(lambda: counted(old, "halo_controller_ticks_total"), "release 0.3.0 has ticked")
        old.call("/api/v1/effects")
        self.assertEqual(set(notices()), {"pending"})

        (new.etc / "hook").write_text(f"{receiver.url}/new")
        new.configure()
        until(lambda: set(notices()) == {"done"}, "the notices are delivered")
        self.assertEqual({call.path for call in receiver.calls if b"exhausted" in call.body},
                         {"/new"})
        self.assertEqual(json.loads(receiver.wait_for("/new").body)["event"], "budget.exhausted")
