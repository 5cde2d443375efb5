"""A network of its own with a Postgres and, on demand, a Kubernetes API server. Needs root."""

import contextlib
import ctypes
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator

from builds import run
from chart_tools import HELM_VERSIONS, Object, Values, helm, helm_program, tool

# The machine's address, where pods find Postgres. They get the following ones.
ADDRESS = "10.77.0.1"
CLONE_NEWNET = 0x40000000
CUSTOM_KINDS = {"ServiceMonitor": "monitoring.coreos.com",
                "PrometheusRule": "monitoring.coreos.com",
                "PodMonitoring": "monitoring.googleapis.com",
                "KongPlugin": "configuration.konghq.com"}


def wait_for(what: str, is_done: Callable[[], object], seconds: float = 120) -> None:
    deadline = time.monotonic() + seconds
    while not is_done():
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        time.sleep(0.1)


def is_listening(host: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Moves this thread, and the threads and processes that it starts, to a closed network."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as before:
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            run("sh", "-ec", "ip link set lo up; ip link add pods type bridge; "
                f"ip link set pods address 02:00:00:00:00:01; ip address add {ADDRESS}/16 dev pods;"
                "ip link set pods up")
            yield
        finally:
            assert libc.setns(before.fileno(), CLONE_NEWNET) == 0


class Machine(contextlib.ExitStack):
    """Its end stops every process and removes every file."""

    def __init__(self) -> None:
        super().__init__()
        if os.geteuid() != 0:
            raise unittest.SkipTest("only root can make networks and mounts")
        for version in HELM_VERSIONS:
            helm_program(version)  # Nothing can be fetched from inside.
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="halo.")))
        self.folder.chmod(0o755)
        self.enter_context(own_network())
        self.pods = 0

    def daemon(self, name: str, *command: str | pathlib.Path, stop: int = signal.SIGKILL) -> None:
        with open(self.folder / f"{name}.log", "wb") as log:
            process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.send_signal, stop)


class Postgres:
    """Takes passwords on port 5432. Its certificate is good for the machine's address."""

    def __init__(self, machine: Machine) -> None:
        self.folder = machine.folder / "postgres"
        self.folder.mkdir()
        self.certificate, key = self.folder / "tls.crt", self.folder / "tls.key"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-subj", f"/CN={ADDRESS}", "-addext", f"subjectAltName=IP:{ADDRESS}",
            "-out", self.certificate, "-keyout", key)
        self.key = key.read_text()
        for path in (self.folder, key):
            shutil.chown(path, "postgres")
        self.bin = pathlib.Path(os.environ.get("HALO_TEST_POSTGRES_BIN") or
                                max(pathlib.Path("/usr/lib/postgresql").glob("*/bin")))
        user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        data = self.folder / "data"
        run(*user, self.bin / "initdb", "--no-sync", "--auth-local=trust", data, cwd=self.folder)
        (data / "pg_hba.conf").write_text("local all all trust\nhost all all all scram-sha-256\n")
        machine.daemon("postgres", *user, self.bin / "postgres", "-D", data, "-k", self.folder,
                       "-h", ADDRESS, "-l", "-F", f"--ssl_cert_file={self.certificate}",
                       f"--ssl_key_file={key}", stop=signal.SIGQUIT)
        wait_for("Postgres", lambda: subprocess.run(
            [self.bin / "pg_isready", "-qh", self.folder], check=False).returncode == 0)

    def sql(self, *statements: str) -> str:
        return run(self.bin / "psql", "-XAtq", "-vON_ERROR_STOP=1", "-h", self.folder, "-Upostgres",
                   *(f"-c{one}" for one in statements))

    def create(self, database: str, owner: str, password: str) -> None:
        """An empty database, in place of any earlier one."""
        self.sql(f'DROP DATABASE IF EXISTS "{database}" WITH (FORCE)')
        self.add_role(owner, password)
        self.sql(f'CREATE DATABASE "{database}" OWNER "{owner}"')

    def add_role(self, name: str, password: str) -> None:
        known = name in self.sql("SELECT rolname FROM pg_roles").splitlines()
        self.sql(f'{"ALTER" if known else "CREATE"} ROLE "{name}" LOGIN PASSWORD $p${password}$p$')


def api_server_programs() -> tuple[pathlib.Path, pathlib.Path]:
    return tool("etcd", "etcd"), tool("kubernetes-server", "kube-apiserver")


class ApiServer:
    """Stores and validates objects. No controller and no node acts on them."""

    URL = "https://127.0.0.1:6443"

    def __init__(self, machine: Machine) -> None:
        etcd, api_server = api_server_programs()
        folder = machine.folder
        self.token = os.urandom(16).hex()
        (folder / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        run("openssl", "genrsa", "-out", folder / "accounts.key", "2048")
        machine.daemon("etcd", etcd, "--data-dir=etcd", "--unsafe-no-fsync")
        wait_for("etcd", lambda: is_listening("127.0.0.1", 2379))
        machine.daemon(
            "kube-apiserver", api_server, "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=tls",
            "--bind-address=127.0.0.1", f"--advertise-address={ADDRESS}",
            "--service-account-key-file=accounts.key", f"--service-account-issuer={self.URL}",
            "--service-account-signing-key-file=accounts.key",
            "--token-auth-file=tokens", "--service-cluster-ip-range=10.96.0.0/16")
        wait_for("the API server's port", lambda: is_listening("127.0.0.1", 6443))
        certificate = str(folder / "tls/apiserver.crt")
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate)))
        wait_for("the API server", lambda: self.answers("/readyz"))
        self.kubeconfig = folder / "kubeconfig"
        self.kubeconfig.touch(0o600)
        self.kubeconfig.write_text(json.dumps({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
            "clusters": [{"name": "test",
                          "cluster": {"server": self.URL, "certificate-authority": certificate}}],
            "users": [{"name": "admin", "user": {"token": self.token}}]}))
        for kind, group in CUSTOM_KINDS.items():
            self.define(kind, group)

    def call(self, method: str, path: str, body: Object | None = None) -> bytes:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(
            self.URL + path, json.dumps(body).encode() if body else None,
            {"Authorization": f"Bearer {self.token}", "Content-Type": kind}, method=method)
        try:
            with self.opener.open(request, timeout=60) as answer:
                return bytes(answer.read())
        except urllib.error.HTTPError as error:
            raise LookupError(f"{method} {path}: {error.read().decode()}") from None

    def answers(self, path: str) -> bool:
        with contextlib.suppress(LookupError):
            return bool(self.call("GET", path))
        return False

    def define(self, kind: str, group: str) -> None:
        plural = f"{kind.lower()}s"
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        self.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{plural}.{group}"},
            "spec": {"group": group, "scope": "Namespaced",
                     "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": schema}}]}})
        wait_for(kind, lambda: self.answers(f"/apis/{group}/v1/{plural}"))

    @staticmethod
    def collection(thing: Object) -> str:
        version, kind = thing["apiVersion"], thing["kind"].lower()
        plural = {"networkpolicy": "networkpolicies", "ingress": "ingresses"}.get(kind, f"{kind}s")
        root = "api" if version == "v1" else "apis"
        return f"/{root}/{version}/namespaces/{thing['metadata']['namespace']}/{plural}"

    def path(self, thing: Object) -> str:
        return f"{self.collection(thing)}/{thing['metadata']['name']}"

    def create(self, thing: Object, query: str = "") -> None:
        self.call("POST", f"{self.collection(thing)}?fieldValidation=Strict&{query}", thing)

    def stored(self, thing: Object) -> Object:
        found: Object = json.loads(self.call("GET", self.path(thing)))
        return found

    def helm(self, version: int, namespace: str, *arguments: str | pathlib.Path,
             values: tuple[Values, ...] = ()) -> str:
        return helm(version, *arguments, f"--namespace={namespace}", values=values,
                    kubeconfig=str(self.kubeconfig))
