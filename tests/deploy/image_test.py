"""The OCI image, run as a container runtime would: as its user, on a read-only root."""

import functools
import hashlib
import json
import os
import pathlib
import shutil
import stat
import subprocess
import tempfile
import unittest

import yaml

from builds import ROOT, SCRATCH, image, package, run
from serving import serving, try_readme

DATA = pathlib.Path(os.environ.get("HALO_TEST_DATA") or ROOT.parent / "shared/data")
HYPERFLEET_VALUES = DATA / "charts/hyperfleet/values.yaml"
MEDIA = "application/vnd.oci.image."
TOKEN = "4be07d19c3a85f62e9170cb4d8a36f25"
MOUNT = """
mount --bind -o ro "$0" "$0"
mount -t proc proc "$0/proc"
mount -t tmpfs tmpfs "$0/dev"
cp -a /dev/null /dev/zero /dev/random /dev/urandom "$0/dev"
mount -o remount,ro "$0/dev"
while [ "$1" != -- ]; do mount --bind "$1" "$0$2"; shift 2; done
shift
exec "$@"
"""


def blob(descriptor):
    return image() / "blobs" / descriptor["digest"].replace(":", "/")


def index():
    return json.loads((image() / "index.json").read_text())


def manifest():
    return json.loads(blob(index()["manifests"][0]).read_text())


def config():
    return json.loads(blob(manifest()["config"]).read_text())


@functools.cache
def root():
    """umoci checks the layer against the digests in the configuration."""
    tag = run("umoci", "list", "--layout", image()).strip()
    run("umoci", "unpack", "--image", f"{image()}:{tag}", "bundle")
    return SCRATCH / "bundle/rootfs"


def files():
    return [path for path in root().rglob("*") if not path.is_symlink() and path.is_file()]


class ImageContentTest(unittest.TestCase):
    def test_layout_is_whole_and_has_nothing_else(self):
        self.assertEqual(json.loads((image() / "oci-layout").read_text()),
                         {"imageLayoutVersion": "1.0.0"})
        self.assertEqual((index()["schemaVersion"], manifest()["schemaVersion"]), (2, 2))
        parts = [*index()["manifests"], manifest()["config"], *manifest()["layers"]]
        self.assertEqual([part["mediaType"].removeprefix(MEDIA) for part in parts],
                         ["manifest.v1+json", "config.v1+json", "layer.v1.tar+gzip"])
        for part in parts:
            content = blob(part).read_bytes()
            self.assertEqual((f"sha256:{hashlib.sha256(content).hexdigest()}", len(content)),
                             (part["digest"], part["size"]))
        self.assertCountEqual(image().glob("blobs/*/*"), map(blob, parts))

    def test_configuration_is_what_the_chart_expects(self):
        expected = {"User": "65532:65532", "Entrypoint": ["/usr/bin/halo-server"],
                    "Cmd": ["serve"], "WorkingDir": "/app",
                    "Env": ["PATH=/usr/local/bin:/usr/bin", "HOME=/tmp"]}
        self.assertEqual({key: config()["config"][key] for key in expected}, expected)

    def test_is_small(self):
        self.assertLess(manifest()["layers"][0]["size"], 80e6)
        for name in ("apt", "apt-get", "bash", "dpkg", "perl"):
            self.assertFalse((root() / "usr/bin" / name).exists(), name)
        self.assertEqual({path.name for path in files() if "/usr/share/doc/" in str(path)},
                         {"copyright"})
        for folder in ("usr/share/man", "usr/share/locale", "var/cache", "var/log"):
            self.assertFalse((root() / folder).exists(), folder)

    def test_no_file_grants_a_privilege(self):
        for path in root().rglob("*"):
            name, info = str(path.relative_to(root())), path.lstat()
            self.assertFalse(info.st_mode & (stat.S_ISUID | stat.S_ISGID), name)
            self.assertEqual(info.st_uid, 65532 if name == "var/lib/halo" else 0, name)
            if not path.is_symlink():
                self.assertTrue(path.is_dir() or path.is_file(), name)
                self.assertEqual(bool(info.st_mode & 0o022), name == "tmp", name)
                self.assertNotIn("security.capability", os.listxattr(path), name)

    def test_holds_no_state_of_the_build(self):
        """A file is a package's, byte for byte, or it is one of the few that the build writes."""
        lists = list(root().glob("var/lib/dpkg/info/*.md5sums"))
        packaged = {(root() / line[34:]).resolve(): line[:32]
                    for digests in lists for line in digests.read_text().splitlines()}
        others = [path for path in files() if path not in lists
                  and packaged.get(path) != hashlib.md5(path.read_bytes()).hexdigest()]
        self.assertCountEqual([str(path.relative_to(root())) for path in others], [
            "app/openapi/openapi.yaml", "etc/debian_version", "etc/group", "etc/nsswitch.conf",
            "etc/passwd", "etc/ssh/ssh_config", "etc/ssl/certs/ca-certificates.crt",
            "etc/ssl/openssl.cnf", "var/lib/dpkg/status"])
        mirrors = run("apt-get", "indextargets", "--format", "$(SITE)").split()
        text = json.dumps([index(), manifest(), config()]) + "".join(
            path.read_text() for path in others)
        for state in (*mirrors, str(SCRATCH), "/tmp/tmp."):
            self.assertNotIn(state, text)

    def test_scanners_see_the_packages_and_their_licences(self):
        listed = run("dpkg-query", f"--admindir={root()}/var/lib/dpkg", "--show",
                     "--showformat=${Package} ${db:Status-Status} ${Version}\n")
        version = run("dpkg-deb", "--field", package(), "Version").strip()
        self.assertIn(f"halo installed {version}", listed.splitlines())
        names = {line.split()[0] for line in listed.splitlines()}
        self.assertLess({"gh", "git", "libc6", "libpq5", "openssh-client"}, names)
        self.assertFalse(names & {"apt", "perl", "perl-base"})
        for name in names:
            self.assertTrue((root() / "usr/share/doc" / name / "copyright").exists(), name)
        self.assertIn("VERSION_ID=", (root() / "etc/os-release").read_text())

    def test_build_refuses_another_package_and_a_folder_that_is_no_image(self):
        folder = pathlib.Path(tempfile.mkdtemp(dir=SCRATCH))
        (folder / "image").mkdir()
        library = package().with_name(package().name.replace("halo", "libhalo-engine-dev"))
        for deb, message in (library, "is not Halo's package"), (package(), "is not an image"):
            done = subprocess.run([ROOT / "deploy/image/build", deb, folder],
                                  capture_output=True, text=True)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)


class ImageRunTest(unittest.TestCase):
    def setUp(self):
        self.tmp = self.volume()
        self.mounts = [self.tmp, "/tmp"]
        self.entrypoint = config()["config"]["Entrypoint"] + config()["config"]["Cmd"]
        (self.tmp / "tokens").write_text(f"operator:{TOKEN}\n")

    def volume(self):
        folder = pathlib.Path(tempfile.mkdtemp(dir=SCRATCH))
        os.chown(folder, 65532, 65532)
        return folder

    def container(self, *command, **variables):
        """The command line that runs a command in the image, as its configuration says."""
        settings = config()["config"]
        user, group = settings["User"].split(":")
        return ["unshare", "--mount", "--ipc", "--uts", "sh", "-ec", MOUNT, root(), *self.mounts,
                "--", "env", "-i", *settings["Env"], *map("=".join, variables.items()),
                "setpriv", "--no-new-privs", "unshare", f"--root={root()}",
                f"--wd={settings['WorkingDir']}", f"--setuid={user}", f"--setgid={group}", *command]

    def inside(self, script):
        return run("unshare", "--net", *self.container("sh", "-ec", script))

    def server(self, *flags, **variables):
        return serving(*self.container(*self.entrypoint, "--data-dir=/tmp/data",
                                       "--admin-token-file=/tmp/tokens", *flags, **variables))

    def postgres(self):
        """Starts a Postgres whose socket the container sees, and returns the variables for it."""
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="halo-postgres."))
        shutil.chown(folder, "postgres")
        os.chmod(folder, 0o755)
        pg_ctl = ["runuser", "-u", "postgres", "--",
                  max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/pg_ctl")), f"-D{folder}/data"]
        run(*pg_ctl, "initdb", "-o", "--auth=trust --encoding=UTF8 --locale=C --no-sync")
        run(*pg_ctl, "start", "-l", f"{folder}/log", "-o", f"-h '' -k {folder}")
        self.addCleanup(run, *pg_ctl, "stop")
        (self.tmp / "postgres").mkdir()
        self.mounts += [folder, "/tmp/postgres"]
        return {"HYPERFLEET_DATABASE_HOST": "/tmp/postgres", "HYPERFLEET_DATABASE_NAME": "postgres",
                "HYPERFLEET_DATABASE_USERNAME": "postgres"}

    def test_user_has_a_name_and_a_home_and_can_write_nowhere_else(self):
        self.assertEqual(self.inside("id; grep CapEff /proc/self/status; sleep 0; touch ~/file"),
                         "uid=65532(halo) gid=65532(halo) groups=65532(halo)\n"
                         "CapEff:\t0000000000000000\n")
        self.assertTrue((self.tmp / "file").exists())
        self.assertIn("Read-only file system", self.inside("! touch /var/lib/halo/file"))

    def test_server_answers_the_readme_examples_with_only_tmp_writable(self):
        with self.server() as shell:
            try_readme(shell, self.tmp / "tokens")
        self.inside("halo journal verify --data-dir /tmp/data; "
                    "halo audit verify --data-dir /tmp/data; halo replay --data-dir /tmp/data")

    def test_default_command_keeps_its_data_on_the_volume(self):
        self.mounts += [self.volume(), "/var/lib/halo"]
        curl = "curl -fsS 127.0.0.1:8080/api/hyperfleet/v1/clusters"
        with serving(*self.container(*self.entrypoint, "--server-jwt-enabled=false")) as shell:
            shell(curl + """ -d '{"kind": "Cluster", "name": "kept", "spec": {}}'""")
        self.mounts[0] = self.volume()
        with serving(*self.container(*self.entrypoint, "--server-jwt-enabled=false")) as shell:
            self.assertIn('"name":"kept"', shell(curl))

    def test_server_reads_utf16(self):
        (self.tmp / "tokens").write_text(f"operator:{TOKEN}\n", encoding="utf-16")
        with self.server() as shell:
            shell(f"curl -fsS -H 'Authorization: Bearer {TOKEN}' 127.0.0.1:8080/api/v1/killswitch")

    @unittest.skipUnless(HYPERFLEET_VALUES.exists(),
                         "HyperFleet's values.yaml is missing; set HALO_TEST_DATA")
    def test_server_starts_with_the_default_configuration_of_hyperfleet(self):
        settings = yaml.safe_load(HYPERFLEET_VALUES.read_text())["config"]
        del settings["existingConfigMap"]
        settings["server"]["openapi_schema_path"] = "openapi/openapi.yaml"
        for kind in settings["entities"]:
            kind["require_spec_schema"] = True
        (self.tmp / "config.yaml").write_text(yaml.safe_dump(settings))
        variables = {"HYPERFLEET_CONFIG": "/tmp/config.yaml", **self.postgres()}
        run("unshare", "--net", *self.container(self.entrypoint[0], "migrate", "--new-store",
                                                **variables))
        with serving(*self.container(*self.entrypoint, **variables)) as shell:
            shell("curl -fsS 127.0.0.1:8080/readyz 127.0.0.1:9090/metrics")
            for kind in "Cluster", "Channel", "WifConfig":
                body = json.dumps({"kind": kind, "name": "demo", "spec": {"any": [{"thing": 1}]}})
                self.assertIn(" 201 ", shell(
                    f"curl -si 127.0.0.1:8000/api/hyperfleet/v1/{kind.lower()}s -d '{body}'"))

    def test_server_pushes_the_branch_of_a_pull_request(self):
        shutil.copytree(ROOT / "tools/demo/policy", self.tmp / "policy")
        self.inside("cd; git init --bare -b main remote; git clone remote clone; cd clone; "
                    "cp -r ../policy/. .; git add .; git config --global user.name test; "
                    "git config --global user.email test@halo.invalid; git commit -m policy; "
                    "git push origin HEAD:main")
        (self.tmp / "portal.json").write_text('{"policyRepoDir": "/tmp/clone"}')
        with self.server("--policy-dir=/tmp/policy", "--portal-config=/tmp/portal.json") as shell:
            answer = shell(f"curl -s -H 'Authorization: Bearer {TOKEN}' "
                           "127.0.0.1:8080/api/v1/experiments/medium-2/status "
                           """-d '{"status": "paused"}'""")
        # There is no forge, so the last step fails, with gh's own words.
        self.assertIn("gh auth login", answer)
        self.assertIn("\n+status: paused", self.inside("git -C ~/remote log -p --branches=halos"))

    def test_gh_and_ssh_run_and_find_their_home(self):
        self.assertRegex(self.inside("gh --version; ssh -V"), r"(?s)^gh version .*\nOpenSSH_")
        self.inside("gh config set git_protocol ssh")
        self.assertTrue((self.tmp / ".config/gh/config.yml").exists())
        self.assertIn("\nport 2222\n", self.inside(
            "mkdir ~/.ssh; echo Port 2222 >~/.ssh/config; ssh -G forge.invalid"))

    def test_public_authorities_are_trusted(self):
        self.assertIn("OK", self.inside("openssl verify -no_check_time "
                                        "/etc/ssl/certs/ca-certificates.crt"))
        bundle = (root() / "etc/ssl/certs/ca-certificates.crt").read_text()
        self.assertGreater(bundle.count("\n-----BEGIN CERTIFICATE-----\n"), 100)

    def test_every_program_finds_its_libraries(self):
        programs = [f"/{path.relative_to(root())}" for path in files()
                    if path.stat().st_mode & 0o100 and path.read_bytes()[:4] == b"\x7fELF"
                    and ".so" not in path.name]
        self.assertIn("/usr/lib/git-core/git-remote-http", programs)
        self.inside(f"for program in {' '.join(programs)}; do "
                    "/usr/lib/*/ld-linux*.so.? --list $program; done")

    def test_shadow_serves(self):
        shutil.copytree(ROOT / "tools/demo/policy", self.tmp / "policy")
        (self.tmp / "pair.key").write_text("A" * 43 + "=")
        with serving(*self.container("/usr/bin/halo-shadow", "--policy=/tmp/policy",
                                     "--pair-key-file=/tmp/pair.key",
                                     "--out=/tmp/pairs.jsonl", HALO_SHADOW_TOKEN=TOKEN)) as shell:
            shell("curl -fsS 127.0.0.1:8090/readyz")
            self.assertIn(" 401 ", shell("curl -si 127.0.0.1:8090/mirror -d {}"))
