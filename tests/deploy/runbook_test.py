"""The runbook's steps that need root, the Debian package, the preceding release or a long wait."""

import contextlib
import pathlib
import shutil
import subprocess
import sys
import unittest

from builds import RELEASED_COMMIT, ROOT, package, released_package

sys.path.append(str(ROOT / "tests/operations"))
from machine import Machine, scratch, until  # noqa: E402
from postgres import PRIMARY, Postgres, move_to_postgres  # noqa: E402
from runbook import blocks  # noqa: E402

# This machine's files under a layer that takes all changes, with a network of its own. The
# package's scripts start the service only if systemd seems to run and no policy forbids it.
BOOT = """
ip link set lo up
mount -t tmpfs tmpfs "$PWD"
cd "$PWD"
mkdir changes work system
mount -t overlay overlay -o lowerdir=/,upperdir=changes,workdir=work system
mount --rbind /dev system/dev
mount -t proc proc system/proc
mkdir -p system/run/systemd/system
rm -rf system/usr/sbin/policy-rc.d system/etc/dpkg/dpkg.cfg.d/*
install "$0" system/usr/bin/systemctl
exec chroot system bash -c 'echo booted; read -r'
"""


class RunbookCase(unittest.TestCase):
    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        # When its input closes, the first process ends and takes all others with it.
        system = self.enterContext(subprocess.Popen(
            ["unshare", "--mount", "--net", "--pid", "--fork", "bash", "-ec", BOOT,
             ROOT / "tests/operations/systemctl"],
            cwd=scratch(self.cleanup), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.assertEqual(system.stdout.readline(), "booted\n")
        first = pathlib.Path(f"/proc/{system.pid}/task/{system.pid}/children").read_text().strip()
        root = pathlib.Path(f"/proc/{first}/root")
        self.network = ["nsenter", f"-t{first}", "--net"]
        self.machine = Machine(root, [*self.network, "--mount", "--pid", "--root", "--wd"])

    def follow(self, block, deb):
        shutil.copy(deb, self.machine.root / "tmp/halo.deb")
        self.machine.run(block, package="/tmp/halo.deb")

    def install(self, deb):
        [install] = blocks("Install the package")
        self.follow(install, deb)
        self.machine.run("setting HALO_SHUTDOWN_DELAY 0s; ready")
        make, name = blocks("Make the keys")
        self.machine.run(make + name)


class RunbookTest(RunbookCase):
    def test_installs_backs_up_and_restores_as_root(self):
        machine = self.machine
        self.install(package())
        [check] = blocks("Check a server")
        machine.run(check)
        machine.add_cluster("before")
        [back_up] = blocks("Back up a data directory")
        machine.run(back_up)
        backup = machine.run('ls "$backups"/*').strip()
        machine.add_cluster("after")
        stop, restore, start = blocks("Restore a data directory")
        machine.run(stop + restore + start, backup=backup)
        machine.add_cluster("again")
        self.assertEqual(machine.clusters(), {"before", "again"})
        self.assertEqual(machine.run('find "$data" ! -user halo'), "")
        self.assertEqual(machine.run('stat -c"%U:%G %a" "$etc/kill.pem"'), "root:halo 640\n")

    def test_replaces_tls_keys_without_a_restart(self):
        machine = self.machine
        self.install(package())
        machine.run("for name in old new; do openssl req -x509 -newkey ed25519 -nodes -subj /CN=a "
                    "-addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.crt; done")
        [replace] = blocks("TLS keys")
        machine.run(replace, key="/old.key", certificate="/old.crt")
        machine.run('setting HALO_SERVER_HTTPS_ENABLED true\n'
                    'setting HALO_SERVER_HTTPS_KEY_FILE "$etc/tls.key"\n'
                    'setting HALO_SERVER_HTTPS_CERT_FILE "$etc/tls.crt"\nsystemctl restart halo')

        def serves(name):
            return "yes" in machine.run(f"curl -fso /dev/null --cacert /{name}.crt "
                                        "https://127.0.0.1:8080/readyz && echo yes || true")
        until(lambda: serves("old"), "the first certificate is served")
        self.assertFalse(serves("new"))
        machine.run(replace, key="/new.key", certificate="/new.crt")
        until(lambda: serves("new"), "the second certificate is served")
        self.assertFalse(serves("old"))


class RunbookUpgradeTest(RunbookCase):
    def serves_release(self):
        return f'commit="{RELEASED_COMMIT}' in self.machine.call("/metrics")

    def use_controller(self):
        """Makes records of the controller. Its own port refuses the calls."""
        machine = self.machine
        shutil.copytree(ROOT / "tools/demo/policy", machine.etc / "policy")
        (machine.etc / "policy/rollouts.yaml").unlink()
        machine.run("halo kill medium-2 --kind experiment --reason errors")
        machine.run('echo "$HALO_SERVER" | put slack-url')
        settings = (machine.etc / "halo.env").read_text()
        machine.configure(HALO_CONTROLLER="true", HALO_CLICKHOUSE_URL="http://127.0.0.1:8080",
                          HALO_POLICY_DIR="/etc/halo/policy",
                          HALO_NOTIFY_SLACK_URL_FILE="/etc/halo/slack-url")
        until(lambda: "medium-2" in machine.run("halo effects"), "the controller has acted")
        (machine.etc / "halo.env").write_text(settings)

    def upgrade_and_go_back(self):
        machine = self.machine
        self.assertTrue(self.serves_release())
        machine.add_cluster("old")
        _, upgrade = blocks("Upgrade")
        self.follow(upgrade, package())
        self.assertFalse(self.serves_release())
        machine.add_cluster("new")
        self.use_controller()
        [go_back] = blocks("Go back")
        self.follow(go_back, released_package())
        self.assertTrue(self.serves_release())
        machine.add_cluster("back")
        self.assertEqual(machine.clusters(), {"old", "new", "back"})
        self.assertIn("medium-2", machine.run("halo kills"))
        self.assertTrue(machine.call("/api/v1/audit")["verified"])

    def test_upgrades_and_goes_back_on_a_data_directory(self):
        self.install(released_package())
        self.upgrade_and_go_back()

    def test_upgrades_and_goes_back_on_postgres(self):
        self.install(released_package())
        postgres = Postgres(self.cleanup, self.machine, self.network, fsync="on")
        move_to_postgres(self.machine)
        migrate, _ = blocks("Upgrade")
        self.follow(migrate, package())
        self.assertEqual(postgres.sql(PRIMARY, "select count(*) from halo_schema_migrations",
                                      "halo"), str(len(list(ROOT.glob("migrations/*.sql")))))
        self.upgrade_and_go_back()
