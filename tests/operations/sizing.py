"""Measures the disk and memory that docs/reference/performance.md gives for each thing.

usage: sizing.py FOLDER_OF_PROGRAMS
"""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import re
import sys
from collections.abc import Callable

from machine import CLUSTERS, Folder
from portal import add_portal, session
from postgres import PRIMARY, Postgres, move_to_postgres

COUNT, CLIENTS = 10_000, 4


class Client:
    def __init__(self, machine: Folder) -> None:
        self.machine = machine
        self.connection = http.client.HTTPConnection("127.0.0.1", machine.port)
        token = (machine.etc / "admin-tokens").read_text().strip().partition(":")[2]
        self.operator = {"Authorization": f"Bearer {token}"}

    def post(self, path: str, body: object, headers: dict[str, str]) -> str:
        self.connection.request("POST", path, json.dumps(body).encode(), headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        assert response.status < 300, f"{path}: {response.status} {text}"
        return text


def add_resource(client: Client, number: int) -> None:
    client.post(CLUSTERS, {
        "kind": "Cluster", "name": f"cluster-{number}",
        "labels": {f"label-{n}": f"value-{number % (n + 2)}" for n in range(5)},
        "spec": {f"member-{n}": f"{number:085}" for n in range(10)}}, client.operator)


def add_device(client: Client, number: int) -> None:
    cookie = {"Cookie": "halo_session=" + session(client.machine, f"user-{number}@example.com")}
    token = json.loads(client.post("/api/v1/launch/laptop", {}, cookie))["token"]
    config = client.post("/api/v1/enroll", {"token": token}, {})
    client.post("/api/v1/fleet/report", {
        "hostname": f"laptop-{number}", "ring": "stable", "digest": "sha256:" + "5e" * 32,
        "harnesses": {"claude-code": {"want": "2.1.0", "installed": "2.1.0"}},
    }, {"Authorization": "Bearer " + re.findall(r"deviceToken: (\S+)", config)[0]})


def add_audit_entry(client: Client, number: int) -> None:
    """Ending one user's sessions again and again adds no state besides the entry."""
    client.post(f"/api/v1/users/user-{number % CLIENTS}@example.com/revoke-sessions", {},
                client.operator)


def measure(programs: pathlib.Path, add: Callable[[Client, int], None], start: int,
            store: str) -> None:
    """Prints what each of COUNT things takes in a store that has `start` of them."""
    with contextlib.ExitStack() as cleanup:
        machine = Folder(cleanup, [programs / "halo", programs / "halo-server"])
        machine.configure(**add_portal(machine, f"127.0.0.1:{machine.port}"))
        postgres = Postgres(cleanup, machine) if store == "Postgres" else None
        if postgres:
            move_to_postgres(machine)

        def add_all(numbers: range) -> None:
            client = Client(machine)
            with contextlib.closing(client.connection):
                for number in numbers:
                    add(client, number)

        def grow(first: int, count: int) -> list[int]:
            """Returns resident memory, the store's bytes, the snapshots' and the audit's length."""
            with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
                list(pool.map(add_all, [range(first + n, first + count, CLIENTS)
                                        for n in range(CLIENTS)]))
            memory = re.findall(r"\nprocess_resident_memory_bytes (\S+)", machine.call("/metrics"))
            entries = machine.call("/api/v1/audit?limit=1")["total"]
            machine.run("systemctl stop halo")
            disk = (int(postgres.sql(PRIMARY, "select pg_database_size('halo')")) if postgres else
                    sum(file.stat().st_size for file in machine.root.glob("var/lib/halo/halo.db*")))
            snapshots = machine.root / ("var/cache/halo" if postgres else "var/lib/halo/snapshots")
            largest = max(file.stat().st_size for file in snapshots.rglob("*") if file.is_file())
            machine.run("systemctl start halo && ready")
            return [int(float(memory[0])), disk, largest, entries]

        before, after = grow(0, start), grow(start, COUNT)
        memory, disk, snapshot, entries = [(b - a) / COUNT for a, b in zip(before, after)]
        print(f"{add.__name__} on {store}: {memory:.0f} B of memory (from {before[0] >> 20} MiB), "
              f"{disk:.0f} B of disk, {snapshot:.0f} B of a snapshot, {entries:.1f} audit entries",
              flush=True)


if __name__ == "__main__":
    # An audit entry is so small that the server's buffers must be full before it shows.
    for thing, first in ((add_resource, 400), (add_device, 400), (add_audit_entry, 40_000)):
        for backend in ("SQLite", "Postgres"):
            measure(pathlib.Path(sys.argv[1]), thing, first, backend)
