"""Release 0.4.0 can use a store until its upgrade is finished, and again after a restore."""

import contextlib
import hashlib
import os
import pathlib
import re
import shutil
import signal
import sys
import unittest

from builds import RELEASES, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder, until  # noqa: E402
from portal import add_portal, session  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from receiver import Receiver  # noqa: E402
from runbook import blocks  # noqa: E402

SCIM_TOKEN = "5c" * 32
MIGRATE = 'halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app'
# As if the minute had passed for which a silent replica counts.
FORGET_OLD = 'psql -d halo -c "delete from halo_heartbeat where feature_level < 3"'


class FinishCase(unittest.TestCase):
    store: str
    refusal: str

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.old = list(released_programs(RELEASES["0.4.0"]).iterdir())
        self.new = [pathlib.Path(path) for path in os.environ["HALO_BUILT_PROGRAMS"].split(":")]
        machine = self.machine = Folder(self.cleanup, self.old)
        machine.configure()
        machine.run("".join(blocks("Make the keys")))
        (machine.etc / "scim-hashes").write_text(hashlib.sha256(SCIM_TOKEN.encode()).hexdigest())
        machine.configure(HALO_SCIM_TOKEN_SHA256_FILE=machine.etc / "scim-hashes",
                          **add_portal(machine, Receiver(self.cleanup).address))
        machine.add_cluster("old")

    def install(self, programs):
        self.machine.run("systemctl stop halo")
        for program in programs:
            link = self.machine.root / "bin" / program.name
            link.unlink()
            link.symlink_to(program.resolve())

    def serve(self, programs):
        self.install(programs)
        self.machine.configure()

    def upgrade(self):
        self.serve(self.new)

    def error_of(self, command):
        return self.machine.run(f"timeout 60 {command} 2>&1 && exit 1; test $? = 1")

    def verify(self):
        self.machine.run(f"halo journal verify {self.store}; halo audit verify {self.store}")

    def store_id(self):
        report = self.machine.run(f"halo doctor {self.store} || true")
        return re.findall(r"has the id (\S+)", report)[0]

    def repeat_report(self):
        """Returns the path of the reports, and whether the store has renewals."""
        path = self.machine.call(CLUSTERS)["items"][0]["href"] + "/statuses"
        for _ in range(2):
            self.machine.call(path, {"adapter": "dns", "observed_generation": 1, "conditions": [
                {"type": name, "status": "True"} for name in ("Available", "Applied", "Health")]})
        return path, "status renewal" in str(self.machine.call("/api/v1/streams/statuses/records"))

    def go_back_until_finished(self):
        machine = self.machine
        self.upgrade()
        machine.add_cluster("new")
        reports, has_renewals = self.repeat_report()
        self.assertFalse(has_renewals)
        reported = machine.call(reports)
        store_id = self.store_id()
        export = f'halo-server export {self.store} --to-data-dir "$data.copy"'
        machine.run(f"systemctl stop halo; {export}")

        self.install(self.old)
        self.assertRegex(self.error_of(export + "2"), "lineage|the schema is newer")
        machine.run('halo journal verify --data-dir "$data.copy"')
        machine.configure()
        self.assertEqual(machine.call(reports), reported)
        machine.add_cluster("back")
        self.assertEqual(machine.clusters(), {"old", "new", "back"})
        self.verify()

        self.upgrade()
        machine.run("halo upgrade finish --yes; systemctl kill --signal=KILL halo")
        self.install(self.old)
        for command in ("halo-server serve --listen 127.0.0.1:0", "halo journal verify"):
            self.assertIn(self.refusal, self.error_of(f"{command} {self.store}"))
        self.serve(self.new)
        self.assertEqual((machine.clusters(), self.store_id()), ({"old", "new", "back"}, store_id))
        self.assertTrue(self.repeat_report()[1])

    def enroll(self, user):
        """Returns the headers of the user's session and of her device."""
        cookie = f"Cookie: halo_session={session(self.machine, user)}"
        token = self.machine.call("/api/v1/launch/laptop", {}, cookie)["token"]
        config = self.machine.call("/api/v1/enroll", {"token": token})
        return cookie, "Authorization: Bearer " + re.findall(r"deviceToken: (\S+)", config)[0]

    def recover_from_old_backup(self, kind, finishes):
        machine = self.machine
        provider = f"Authorization: Bearer {SCIM_TOKEN}"
        users = [f"{name}@example.com" for name in ("stays", "robbed", "leaves")]
        *_, leaver = [machine.call("/scim/v2/Users", {
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": user}, provider)
            for user in users]
        people = [self.enroll(user) for user in users]
        machine.run(blocks(f"Back up {kind}")[0])
        backup = machine.run('ls "$backups"/*').strip()
        machine.run("halo kill medium-2 --reason 'by the old release'")

        self.upgrade()
        [stolen] = [one for one in machine.call("/api/v1/devices") if one["userID"] == users[1]]
        machine.call(f"/api/v1/devices/{stolen['id']}/revoke", {"reason": "stolen"})
        if finishes:
            machine.run("halo upgrade finish --yes")
        machine.run('curl -fsS -X DELETE -H "$header" "$HALO_SERVER/scim/v2/Users/$id"',
                    header=provider, id=leaver["id"])
        machine.add_cluster("lost")
        store_id = self.store_id()

        def assert_denials_hold():
            self.assertEqual(machine.clusters(), {"old"})
            self.assertIn("medium-2", machine.run("halo kills"))
            self.assertEqual([(machine.request("/api/v1/me", header=cookie)[0],
                               machine.request("/api/v1/fleet/ring", header=device)[0])
                              for cookie, device in people], [(200, 200), (200, 401), (401, 401)])
            self.assertEqual(machine.call("/scim/v2/Users", header=provider)["totalResults"], 2)
            self.verify()

        machine.run("".join(blocks(f"Restore {kind}")), backup=backup)
        assert_denials_hold()
        self.assertEqual(self.store_id(), store_id)
        self.assertFalse(machine.call("/api/v1/upgrade")["finished"])
        self.serve(self.old)
        assert_denials_hold()
        self.upgrade()
        self.assertIn("is now finished", machine.run("halo upgrade finish --yes"))


class FinishOnFilesTest(FinishCase):
    store = '--data-dir "$data"'
    refusal = "halo.db is of format 3"

    def test_going_back_works_until_the_finish(self):
        self.go_back_until_finished()

    def test_recovers_from_an_old_backup_before_the_finish(self):
        self.recover_from_old_backup("a data directory", finishes=False)

    def test_recovers_from_an_old_backup_after_the_finish(self):
        self.recover_from_old_backup("a data directory", finishes=True)


class FinishOnPostgresTest(FinishCase):
    store = '--database-url-file "$etc/database-url"'
    refusal = "the database schema is ahead"

    def setUp(self):
        super().setUp()
        Postgres(self.cleanup, self.machine)
        move_to_postgres(self.machine)

    def upgrade(self):
        self.install(self.new)
        self.machine.run(f"{MIGRATE}; {FORGET_OLD}")
        self.machine.configure()

    def test_going_back_works_until_the_finish(self):
        self.go_back_until_finished()

    def test_recovers_from_an_old_backup_before_the_finish(self):
        self.recover_from_old_backup("Postgres", finishes=False)

    def test_recovers_from_an_old_backup_after_the_finish(self):
        self.recover_from_old_backup("Postgres", finishes=True)

    def test_waits_for_a_running_replica_and_locks_out_an_unheard_one(self):
        old, new = self.machine, Folder(self.cleanup, self.new)
        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        new.run(blocks("Move to Postgres")[-1])

        def waits():
            return {wait["kind"] for wait in new.call("/api/v1/upgrade")["waitsFor"]}
        self.assertEqual(waits(), {"migration", "replica"})
        new.run(MIGRATE)
        self.assertEqual(waits(), {"replica"})
        self.assertEqual(new.request("/api/v1/upgrade/finish", {})[0], 409)
        new.add_cluster("new")
        old.add_cluster("beside")

        pid = int((old.root / "run/halo-service/pid").read_text())
        os.kill(pid, signal.SIGSTOP)
        until(lambda: re.search(RELEASES["0.4.0"] + r" +2 +\d+ s ago, stopped",
                                new.run("halo upgrade status")), "the replica shows as silent")
        old.run(FORGET_OLD)
        new.run("halo upgrade finish --yes")
        os.kill(pid, signal.SIGCONT)
        late = {"kind": "Cluster", "name": "late", "spec": {}}
        self.assertIn(old.request(CLUSTERS, late)[0], (500, 503))
        self.assertIn(old.request("/api/v1/killswitch")[0], (500, 503))
        until(lambda: old.request("/readyz")[0] == 503, "the old replica is not ready")
        self.assertEqual(new.clusters(), {"old", "new", "beside"})
