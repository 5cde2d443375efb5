"""The Secrets, ConfigMaps and git repository that the values files expect to exist."""

import base64
import hashlib
import os
import pathlib
import tempfile
import urllib.parse

from builds import run
from chart_tools import Object, pod_spec, programs
from kube_machine import ADDRESS, Machine, Postgres
from kube_pod import ACCOUNT_FILES, POLICY, Surroundings

# It would break out of YAML, a shell, a URL or PgBouncer's files if it were not quoted there.
PASSWORD = "it's \"$(HOME)\" `a`; #b \\c"
ADMIN_TOKEN = os.urandom(32).hex()
OPERATOR = {"Authorization": f"Bearer {ADMIN_TOKEN}"}
SCHEMA = """
openapi: 3.0.0
info: {title: Specs, version: "1"}
paths: {}
components: {schemas: {ClusterSpec: {type: object}, NodePoolSpec: {type: object}}}
"""
CONFIG = """
server: {host: 0.0.0.0, port: 8000, jwt: {enabled: false}}
health: {host: 0.0.0.0, port: 8080}
metrics: {host: 0.0.0.0, port: 9090}
"""
PGBOUNCER = f"""
[databases]
* = host={ADDRESS}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = 6432
unix_socket_dir =
pool_mode = transaction
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/users
"""


def private_key() -> str:
    return run("openssl", "genpkey", "-algorithm", "ed25519")


def url(role: str) -> str:
    return (f"postgresql://{role}:{urllib.parse.quote(PASSWORD, safe='')}@{ADDRESS}/halo"
            "?sslmode=verify-full&sslrootcert=/etc/postgres.crt")


class Namespace:
    """`owner` owns the database `halo`. `app` has no rights until a migration grants them."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.postgres = Postgres(machine)
        self.postgres.add_role("app", PASSWORD)
        certificate = self.postgres.certificate.read_text()
        release_key = machine.folder / "release.pem"
        release_key.write_text(private_key())
        tokens = ("token", "gateway-token", "session-key", "client-secret", "hec-token", "secret",
                  "password", "username", "ssh", "known_hosts", "kills", "posture")
        # Any Secret or ConfigMap has all of these keys, unless `special` says otherwise.
        self.usual = {key: os.urandom(32).hex() for key in tokens} | {
            "url": url("owner"), "db.host": ADDRESS, "db.port": "5432", "db.name": "halo",
            "db.user": "owner", "db.password": PASSWORD, "signing-key": private_key(),
            "tokens": f"operator:{ADMIN_TOKEN}\n", "sha256": hashlib.sha256(b"scim").hexdigest(),
            "release.pub": run("openssl", "pkey", "-pubout", "-in", release_key),
            "pair-key": base64.b64encode(os.urandom(32)).decode(),
            "upstream-headers.yaml": "anthropic: {X-Api-Key: key}\n",
            "tls.crt": certificate, "tls.key": self.postgres.key,
            "openapi.yaml": SCHEMA, "config.yaml": CONFIG, "pgbouncer.ini": PGBOUNCER,
            "users": '"owner" "' + PASSWORD.replace('"', '""') + '"\n'}
        snapshot = {"gateway.compiled.json": run(programs() / "halo", "policy", "compile", POLICY)}
        hook = self.usual | {"url": "https://hooks.example.com/halo"}
        self.special = {
            "ConfigMap/snapshot": snapshot, "ConfigMap/halos-gateway-snapshot": snapshot,
            "Secret/halos-slack": hook, "Secret/halos-webhook": hook,
            "Secret/workload-key": {"signing-key": private_key()},
            "Secret/serving-role": {"url": url("app")}}
        self.files = {"etc/postgres.crt": certificate, f"{ACCOUNT_FILES}/ca.crt": certificate}
        self.bundle = machine.folder / "policy.bundle"
        run("sh", "-ec", 'git init -qb main repo; cp "$0"/* repo; cd repo; git add .; '
            'git -c user.name=Test -c user.email=test@localhost commit -qm policy; '
            'git bundle create "$1" main', POLICY, self.bundle, cwd=machine.folder)

    def empty_database(self, objects: dict[str, Object]) -> Surroundings:
        """Prepares a first installation of these objects."""
        claims = pathlib.Path(tempfile.mkdtemp(dir=self.machine.folder))
        around = Surroundings(objects, lambda name: self.special.get(name, self.usual),
                              lambda _: programs(), claims, dict(self.files))
        self.postgres.create("halo", "owner", PASSWORD)
        for name, thing in objects.items():
            if name.endswith("-db-secrets"):  # This stands in for the image of Postgres.
                parts = around.data("Secret", name.removeprefix("Secret/"))
                self.postgres.create(parts["db.name"], parts["db.user"], parts["db.password"])
            pod = pod_spec(thing) if thing["kind"] == "Deployment" else {}
            for one in pod.get("initContainers", []):
                if one["name"] == "git-clone-writer":
                    self.redirect_git(around, one["args"][0].replace("$$", "$"))
        return around

    def redirect_git(self, around: Surroundings, repository: str) -> None:
        """Lets git in each container find the repository in a local file."""
        config = self.machine.folder / "gitconfig"
        run("git", "config", "--file", config, "url./etc/policy.bundle.insteadOf", repository)
        around.files["etc/gitconfig"] = config.read_text()
        around.copies["etc/policy.bundle"] = self.bundle
