"""The Debian package, in a fresh root of this machine's release."""

import functools
import platform
import re
import shlex
import shutil
import unittest

from builds import RELEASED_COMMIT, SCRATCH, package, released_package, run
from serving import serving, try_readme


@functools.cache
def minimal_root():
    """Only what apt needs, from this machine's mirrors."""
    release = platform.freedesktop_os_release()
    sources = run("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
                  f"Origin: {release['ID'].title()}", "Identifier: Packages").splitlines()
    run("mmdebstrap", "--variant=apt", "--skip=cleanup/apt/lists", release["VERSION_CODENAME"],
        "minimal", *sorted(set(sources)))
    return SCRATCH / "minimal"


class PackageCase(unittest.TestCase):
    def setUp(self):
        self.root = SCRATCH / "system"
        run("rm", "-rf", self.root)
        run("cp", "-a", minimal_root(), self.root)
        self.tokens = self.root / "etc/halo/admin-tokens"
        self.enter = ["unshare", f"--mount-proc={self.root}/proc", "chroot", self.root]

    def inside(self, *command):
        return run(*self.enter, "env", "DEBIAN_FRONTEND=noninteractive", *command)

    def install(self, deb):
        """Installs what the package declares, and nothing else, before the package itself."""
        self.inside("apt-get", "satisfy", "-y", "--no-install-recommends",
                    run("dpkg-deb", "--field", deb, "Depends").strip())
        shutil.copy(deb, self.root / "tmp/halo.deb")
        self.inside("dpkg", "--refuse-downgrade", "-i", "/tmp/halo.deb")

    def service(self):
        """The unit's command, run as the unit's user and with its variables."""
        text = (self.root / "lib/systemd/system/halo.service").read_text()
        unit = dict(re.findall(r"^(\w+)=(.*)", text, re.MULTILINE))
        files = [self.root / path for path in re.findall(r"(?m)^EnvironmentFile=-/(.*)", text)]
        variables = [line for file in files if file.exists()
                     for line in re.findall(r"(?m)^[A-Z].*", file.read_text())]
        return serving(*self.enter, "env", *variables, "setpriv", "--no-new-privs", "--init-groups",
                       "--reuid", unit["User"], "--regid", unit["Group"],
                       *unit["ExecStart"].split())


class PackageTest(PackageCase):
    def test_installs_serves_and_keeps_its_data_when_purged(self):
        self.install(package())
        self.assertEqual(
            self.inside("stat", "-c%U:%G %a", "/etc/halo/admin-tokens", "/var/lib/halo"),
            "root:halo 640\nhalo:halo 700\n")
        with self.service() as shell:
            try_readme(shell, self.tokens)
        self.inside("dpkg", "--purge", "halo")
        self.assertFalse((self.root / "etc/halo").exists())
        self.assertTrue(any((self.root / "var/lib/halo").iterdir()))

    def test_six_commands_lead_to_an_enrolled_device_and_a_kill(self):
        self.install(package())
        tokens = self.tokens.read_text()
        with self.service():
            steps = self.inside("sh", "-c", "umask 077; halo init /etc/halo")
        self.assertEqual(self.tokens.read_text(), tokens)
        self.assertEqual(self.inside("stat", "-c%U %a", "/etc/halo/kill.pem", "/etc/halo/init.env"),
                         "halo 600\nroot 644\n")
        restart, *commands = steps.split("Next steps:")[1].replace("sudo ", "").strip().splitlines()
        self.assertEqual((restart, len(commands)), ("systemctl restart halo", 3))
        as_user = [*map(str, self.enter), "env", "-i", "-C", "/tmp", "HOME=/tmp",
                   "PATH=/usr/bin:/bin", "sh", "-ec"]
        with self.service() as shell:
            _, enrolled, _ = [shell(shlex.join([*as_user, command])) for command in commands]
            read_kill_list = re.findall(r"sed -n.*\n.*", enrolled)[-1]
            self.assertIn('"toggles":["new-checkout"]',
                          shell(f"cd {self.root}/tmp; {read_kill_list}"))

    def test_server_package_has_no_development_files(self):
        self.assertNotRegex(run("dpkg-deb", "--contents", package()), r"(?m)\.(h|a|pc|cmake|cc)$")

    def test_server_package_has_the_runbook_and_its_alerts(self):
        self.assertLessEqual({"./usr/share/doc/halo/docs/operations.md",
                              "./usr/share/halo/monitoring/alerts.yaml",
                              "./usr/share/halo/monitoring/dashboards/store.json"},
                             set(run("dpkg-deb", "--contents", package()).split()))

    def test_library_package_builds_the_documented_program(self):
        self.install(package().with_name(package().name.replace("halo", "libhalo-engine-dev")))
        self.inside("apt-get", "install", "-y", "--no-install-recommends", "g++", "cmake", "make")
        docs = self.root / "usr/share/doc/libhalo-engine-dev"
        page = "".join((docs / f"library/{name}.md").read_text()
                       for name in ("embedding", "building"))
        blocks = dict(re.findall(r"^```(\w+)\n(.*?)^```", page, re.MULTILINE | re.DOTALL))
        shutil.copy(docs / "examples/ledger.cc", self.root)
        self.inside("sh", "-ec", blocks["sh"])
        self.assertIn(blocks["text"], self.inside("/ledger", "/tmp/data"))
        project = shutil.copytree(docs / "examples", self.root / "project")
        (project / "CMakeLists.txt").write_text(blocks["cmake"])
        self.inside("sh", "-ec", "cd /project && cmake -B build && cmake --build build")
        self.assertIn(blocks["text"], self.inside("/project/build/ledger", "/project/data"))
        # The whole archive links into a shared library.
        self.inside("sh", "-ec", "g++ -shared -Wl,--no-undefined,--whole-archive -lhalo-engine "
                    "-Wl,--no-whole-archive $(pkg-config --libs halo-engine)")
        self.assertLessEqual({"CMakeLists.txt", "main.cc", "orders.fbs", "routes.h", "shop.h"},
                             {path.name for path in (docs / "examples/orders").iterdir()})
        # Each header compiles alone. Four need Boost, FlatBuffers or GoogleMock; no other may.
        self.inside("sh", "-ec", "g++ -std=c++20 -fsyntax-only $(pkg-config --cflags halo-engine) "
                    "$(find /usr/include/halo -name '*.h' | "
                    "grep -vE '/(asio|beast|flat|matchers).h')")

    def test_unit_is_valid_enabled_and_hardened(self):
        self.install(package())
        self.inside("apt-get", "install", "-y", "--no-install-recommends", "systemd", "man-db")
        self.assertEqual(self.inside("systemd-analyze", "verify", "halo.service"), "")
        self.inside("systemctl", "is-enabled", "halo.service")
        self.inside("systemd-analyze", "security", "--offline=true", "--threshold=20",
                    "halo.service")
        self.inside("install", "-Dm644", "-t", "/etc/systemd/system/halo.service.d",
                    "/usr/share/doc/halo/examples/postgres.conf")
        self.assertEqual(self.inside("systemd-analyze", "verify", "halo.service"), "")
        instance = "halo-adapter@files.service"
        self.assertEqual(self.inside("systemd-analyze", "verify", instance), "")
        self.inside("systemd-analyze", "security", "--offline=true", "--threshold=25", instance)
        self.assertEqual(self.inside("id", "-Gn", "halo-adapter"), "halo-adapter\n")


class PackageUpgradeTest(PackageCase):
    def test_an_upgrade_keeps_data_token_and_settings(self):
        self.install(released_package())
        self.assertIn(RELEASED_COMMIT, self.inside("halo-server", "--version"))
        settings = self.root / "etc/halo/halo.env"
        settings.write_text("HALO_LOG_LEVEL=warn\n")
        token = self.tokens.read_text().strip().split(":")[1]
        curl = f"curl -fsS -H 'Authorization: Bearer {token}' 127.0.0.1:8080/api"
        reads = f"{curl}/hyperfleet/v1/clusters; {curl}/v1/killswitch"
        with self.service() as shell:
            try_readme(shell, self.tokens)
            before = shell(reads)

        self.install(package())
        self.assertNotIn(RELEASED_COMMIT, self.inside("halo-server", "--version"))
        self.assertEqual(settings.read_text(), "HALO_LOG_LEVEL=warn\n")
        with self.service() as shell:
            self.assertEqual(shell(reads), before)
            shell(f"{curl}/v1/experiments/new-checkout/unkill -d '{{\"reason\": \"fixed\"}}'")
            self.assertIn('"total":3,', shell(f"{curl}/v1/audit"))
        self.inside("halo", "audit", "verify", "--data-dir", "/var/lib/halo")
