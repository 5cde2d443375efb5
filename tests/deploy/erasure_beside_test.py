"""An erasure waits for release 0.3.0 to stop, which can serve the store afterwards."""

import contextlib
import os
import re
import shutil
import sys
import unittest

from builds import RELEASES, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import Folder, until  # noqa: E402
from portal import add_portal, session  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from receiver import Receiver  # noqa: E402
from runbook import blocks  # noqa: E402

ALICE = "alice@example.com"
ERASE = "/api/v1/users/erase"
ORDER = {"user": ALICE, "reason": "ticket 4711"}
SECOND_TOKEN = "2d" * 32
SECOND_ADMIN = f"Authorization: Bearer {SECOND_TOKEN}"
STORE = '--database-url-file "$etc/database-url"'


class ErasureBesideTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        old = self.old = Folder(cleanup, list(released_programs(RELEASES["0.3.0"]).iterdir()))
        new = self.new = Folder(cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        old.configure()
        Postgres(cleanup, old)
        move_to_postgres(old)
        old.run("".join(blocks("Make the keys")))
        old.configure(**add_portal(old, Receiver(cleanup).address))
        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        (new.etc / "halo.env").write_text(
            (old.etc / "halo.env").read_text().replace(f":{old.port}\n", f":{new.port}\n"))
        with (new.etc / "admin-tokens").open("a") as tokens:
            tokens.write(f"second:{SECOND_TOKEN}\n")
        new.run('halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app')
        new.run(blocks("Move to Postgres")[-1])

    def cookie(self, user):
        return f"Cookie: halo_session={session(self.old, user)}"

    def enroll(self, user):
        """Returns the header of a device that has reported."""
        token = self.old.call("/api/v1/launch/laptop", {}, self.cookie(user))["token"]
        config = self.old.call("/api/v1/enroll", {"token": token})
        device = "Authorization: Bearer " + re.findall(r"deviceToken: (\S+)", config)[0]
        self.old.call("/api/v1/fleet/report", {"hostname": f"laptop-of-{user[:3]}"}, device)
        return device

    def await_level(self, level):
        until(lambda: f"\nhalo_feature_level {level}\n" in self.new.call("/metrics"),
              f"the feature level is {level}")

    def stop_old(self):
        self.old.run("systemctl stop halo")
        # A stopped replica would count for another minute.
        self.old.run('psql -d halo -c "delete from halo_heartbeat where feature_level = 1"')
        self.await_level(3)

    def start_old_and_verify(self):
        self.old.run(f"halo journal verify {STORE}; halo audit verify {STORE}")
        self.old.configure()
        self.assertTrue(self.old.call("/api/v1/audit")["verified"])
        self.await_level(1)

    def test_the_old_release_blocks_an_erasure_and_reads_the_store_after_one(self):
        old, new = self.old, self.new
        her_cookie, her_device = self.cookie(ALICE), self.enroll(ALICE)
        his_device = self.enroll("bob@example.com")
        self.await_level(1)
        status, text = new.request(ERASE, ORDER)
        self.assertEqual((status, "older release" in text), (409, True), text)

        self.stop_old()
        new.call(ERASE, {**ORDER, "dryRun": True})
        confirm = f"{ERASE}/{new.call(ERASE, ORDER)['id']}/confirm"
        self.start_old_and_verify()
        self.assertEqual(new.request(confirm, ORDER, SECOND_ADMIN)[0], 409)
        old.call("/api/v1/fleet/ring", header=her_device)

        self.stop_old()
        self.assertEqual(new.call(confirm, ORDER, SECOND_ADMIN)["erased"]["devices"], 1)
        self.assertEqual(new.request("/api/v1/me", header=her_cookie)[0], 401)
        self.start_old_and_verify()
        self.assertEqual(old.request("/api/v1/fleet/ring", header=her_device)[0], 401)
        old.call("/api/v1/fleet/report", {"hostname": "laptop-of-bob"}, his_device)
        self.assertEqual(set(re.findall(r"laptop-of-\w+", str(old.call("/api/v1/fleet")))),
                         {"laptop-of-bob"})

        # Release 0.3.0 cannot look up her hash, so going back needs a new session key.
        old.call("/api/v1/me", header=her_cookie)
        old.run("openssl rand -hex 32 | put session-key")
        old.configure()
        self.assertEqual(old.request("/api/v1/me", header=her_cookie)[0], 401)
