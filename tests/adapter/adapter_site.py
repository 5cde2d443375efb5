"""Runs replicas that have tenants, a balancer in front of them, and runners."""

import contextlib
import http.client
import itertools
import json
import os
import pathlib
import queue
import select
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Sequence
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "operations"))
from machine import Word, reserve_port, scratch, until  # noqa: E402

API = "/api/hyperfleet/v1"
OPERATOR = os.urandom(32).hex()
RUNNING = "not yet: the command has been running since "
Process = subprocess.Popen[bytes]
CONFIG = {
    "entities": [
        {"kind": "Zone", "plural": "zones", "required_adapters": ["dns"]},
        {"kind": "Record", "plural": "records", "required_adapters": ["dns"],
         "parent_kind": "Zone", "on_parent_delete": "cascade"},
        {"kind": "Certificate", "plural": "certificates", "required_adapters": ["dns"],
         "references": [{"ref_type": "names", "target_kind": "Record"}]},
        {"kind": "Domain", "plural": "domains", "required_adapters": ["dns"],
         "deletion_delay": "1h"},
        {"kind": "Database", "plural": "databases", "required_adapters": ["provisioner", "down"]}],
    "server": {"tenant": {"enabled": True, "system_header": "X-System",
                          "dimensions": [{"header": "X-Team", "key": "team", "required": True}]}}}


def is_alive(pid: str) -> bool:
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    return False


class Balancer(socketserver.ThreadingTCPServer):
    """Deals connections out to the ports. It can hold one report back, as a slow network would."""

    daemon_threads, request_queue_size = True, 128

    def __init__(self, cleanup: contextlib.ExitStack, ports: Sequence[int]) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.ports, self.port = itertools.cycle(ports), self.server_address[1]
        self.hides_caller = False  # The caller then cannot ask who it is, as behind some gateways.
        self.wanted = threading.Semaphore(0)
        self.held: queue.Queue[bytes] = queue.Queue()
        cleanup.enter_context(self)
        threading.Thread(target=self.serve_forever, args=[0.02]).start()
        cleanup.callback(self.shutdown)

    def hold_next_report(self) -> None:
        self.wanted.release()

    def finish_request(self, request: Any, client_address: Any) -> None:
        with (contextlib.suppress(OSError),
              socket.create_connection(("127.0.0.1", next(self.ports))) as replica):
            peers = {request: replica, replica: request}
            for end in peers:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select([*peers], [], [])[0][0]).recv(65536):
                if self.hides_caller:
                    data = data.replace(b"GET /api/v1/me ", b"GET /hidden ")
                if data.startswith(f"PUT {API}".encode()) and self.wanted.acquire(blocking=False):
                    self.held.put(data if data.endswith(b"}") else data + source.recv(65536))
                else:
                    peers[source].sendall(data)


class AdapterSite:
    """The test's own requests go to the first replica."""

    def __init__(self, cleanup: contextlib.ExitStack, database: str = "", count: int = 1) -> None:
        self.cleanup, self.root = cleanup, scratch(cleanup)
        self.server, self.halo = os.environ["HALO_TEST_PROGRAMS"].split(":")
        for name, text in {"config.yaml": json.dumps(CONFIG), "database": database,
                           "operator": f"operator:{OPERATOR}"}.items():
            (self.root / name).write_text(text)
        self.store = (["--database-url-file=database", "--auto-migrate"] if database
                      else ["--data-dir=data"])
        self.logs: dict[Process, pathlib.Path] = {}
        self.ports = [reserve_port(cleanup) for _ in range(count)]
        self.replicas = [self.serve(port) for port in self.ports]
        self.token = self.new_token("dns")["token"]

    def start(self, command: Sequence[Word], **variables: str) -> Process:
        variables |= {name: value for name, value in os.environ.items()
                      if name in ("PATH", "HALO_MUTANT") or name.endswith("SAN_OPTIONS")}
        path = self.root / f"{len(self.logs)}.log"
        with path.open("w") as log:
            process = self.cleanup.enter_context(subprocess.Popen(
                command, cwd=self.root, env={"HOME": str(self.root), **variables}, stdout=log,
                stderr=log))
        self.cleanup.callback(process.kill)
        self.logs[process] = path
        return process

    def log(self, process: Process) -> str:
        return self.logs[process].read_text()

    def await_log(self, process: Process, text: str) -> None:
        until(lambda: text in self.log(process) or process.poll() is not None, f"it logs {text}")
        assert text in self.log(process), self.log(process)

    def serve(self, port: int) -> Process:
        replica = self.start([
            self.server, "serve", "--config=config.yaml", "--admin-token-file=operator",
            f"--listen=127.0.0.1:{port}", "--metrics-listen=127.0.0.1:0", "--log-level=warn",
            "--health-listen=127.0.0.1:0", "--trusted-proxy-cidrs=127.0.0.9", *self.store])
        self.await_log(replica, "listening on")
        return replica

    def client(self, command: Sequence[Word], port: int = 0, token: str = "") -> Process:
        return self.start(command, HALO_SERVER=f"http://127.0.0.1:{port or self.ports[0]}",
                          HALO_TOKEN=token or self.token)

    def runner(self, script: str, *flags: str, kind: str = "Zone", port: int = 0,
               adapter: str = "dns", token: str = "") -> Process:
        """Returns once the runner leads or stands by."""
        process = self.client([self.halo, "adapter", "run", adapter, "--kind", kind, *flags, "--",
                               "sh", "-c", script], port, token)
        self.await_log(process, '"lease"')
        return process

    def call(self, path: str, method: str = "GET", body: object = None) -> Any:
        """Returns None for 404, and repeats the request while the store is away."""
        headers = {"Authorization": f"Bearer {OPERATOR}", "Content-Type": "application/json",
                   "Idempotency-Key": os.urandom(16).hex()}
        deadline = time.monotonic() + 60
        while True:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports[0])) as link:
                link.request(method, path, json.dumps(body) if body else None, headers)
                response = link.getresponse()
                text = response.read()
            if response.status < 300 or response.status == 404:
                return json.loads(text) if text and response.status != 404 else None
            assert response.status == 503 and time.monotonic() < deadline, (path, text)
            time.sleep(0.05)

    def deliver(self, request: bytes) -> int:
        """Sends a request that the balancer held back, and returns the status."""
        with socket.create_connection(("127.0.0.1", self.ports[0]), 60) as link:
            link.sendall(request)
            return int(link.recv(65536).split()[1])

    def new_token(self, adapter: str, **limits: Any) -> Any:
        return self.call("/api/v1/service-tokens", "POST",
                         {"name": adapter, "role": "adapter", "adapter": adapter, **limits})

    def create(self, name: str, kind: str = "Zone", under: str = API, team: str = "pay",
               **spec: object) -> str:
        return str(self.call(f"{under}/{kind.lower()}s", "POST", {
            "kind": kind, "name": name, "spec": spec, "tenancy": {"team": team}})["href"])

    def patch(self, href: str, **spec: object) -> None:
        self.call(href, "PATCH", {"spec": spec})

    def report(self, href: str) -> Any:
        """Waits for a report on the current generation that is not about a run in progress."""
        generation = self.call(href)["generation"]
        reports: list[Any] = []

        def is_reported() -> bool:
            reports[:] = self.call(f"{href}/statuses")["items"]
            return any(report["observed_generation"] == generation
                       and RUNNING not in str(report["conditions"]) for report in reports)

        until(is_reported, "it is reported")
        return reports[0]

    def report_as(self, adapter: str, href: str, message: str = "", **data: object) -> None:
        conditions = [{"type": name, "status": "True", "message": message}
                      for name in ("Available", "Applied", "Health")]
        self.call(f"{href}/statuses", "PUT", {"adapter": adapter, "observed_generation": 1,
                                              "conditions": conditions, "data": data})

    def message(self, href: str) -> str:
        return str(self.report(href)["conditions"][0].get("message", ""))

    def lines(self, name: str, at_least: int = 0) -> list[str]:
        file = self.root / name
        file.touch()
        until(lambda: file.read_text().count("\n") >= at_least, f"{name} has {at_least} lines")
        return file.read_text().split("\n")[:-1]  # A script may still be writing the rest.
