"""The processes of a deployment: the shop's, and the commands that copy its journal."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "operations"))

from machine import Word, reserve_port, scratch, until  # noqa: E402
from postgres import PRIMARY, start_without_machine  # noqa: E402

__all__ = ["until"]

HALO, *RELEASES = (os.path.abspath(path)
                   for path in os.environ.get("HALO_TEST_PROGRAMS", "").split(":"))
Json = dict[str, Any]
# The status is 0 if the connection has failed.
Answer = tuple[int, str]


def whole_lines(file: pathlib.Path) -> list[str]:
    return file.read_text().split("\n")[:-1]


class Site:
    """One store on a new Postgres, and a folder for the files of all processes."""

    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.cleanup, self.folder = cleanup, scratch(cleanup)
        self.postgres, url = start_without_machine(cleanup)
        self.postgres.sql(PRIMARY, "create database mirror")
        self.url = f"{url}?sslmode=disable"
        (self.folder / "url").write_text(self.url)
        (self.folder / "mirror-url").write_text(self.url.replace("/postgres?", "/mirror?"))
        self.logs: list[pathlib.Path] = []

    def start(self, name: str, output: str, *command: Word, **options: Any
              ) -> tuple[subprocess.Popen[bytes], pathlib.Path]:
        """Returns the process and its log. It appends its output to a file, as others may too."""
        self.logs.append(self.folder / f"{len(self.logs)}-{name}.log")
        with self.logs[-1].open("w") as log, (self.folder / output).open("a") as out:
            process = subprocess.Popen(command, stdout=out, stderr=log, **options)
        self.cleanup.enter_context(process)
        self.cleanup.callback(process.kill)
        return process, self.logs[-1]

    def journal_command(self, *words: Word) -> list[Word]:
        schema = pathlib.Path(RELEASES[-1]).with_name("orders.fbs")
        return [HALO, "journal", *words, "--database-url-file", self.folder / "url",
                "--schema", schema, "--root-type", "orders=OrderEvent",
                "--root-type", "stock=StockEvent", "--root-type", "customers=Customer"]

    def journal(self, stream: str) -> list[Json]:
        done = subprocess.run(self.journal_command("cat", "--stream", stream),
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return [json.loads(line) for line in done.stdout.splitlines()]

    def start_feed(self) -> subprocess.Popen[bytes]:
        command = self.journal_command("cat", "--in-order", "--follow", "--from", "start")
        return self.start("feed", "feed", *command)[0]

    def feed(self) -> list[Json]:
        return [json.loads(line) for line in whole_lines(self.folder / "feed")]

    def start_mirror(self, *streams: str) -> subprocess.Popen[bytes]:
        command = self.journal_command("mirror", *(f"--stream={name}" for name in streams),
                                       "--to-database-url-file", self.folder / "mirror-url")
        return self.start("mirror", "mirror", *command)[0]

    def mirror(self) -> list[Json]:
        rows = self.postgres.sql(
            PRIMARY, "select to_jsonb(r) from halo_events.records r order by position", "mirror")
        return [json.loads(row) for row in rows.splitlines()]

    def sent(self) -> list[tuple[str, int, str]]:
        """The stream, position and key of each event that an outbox has sent, in their order."""
        lines = [line.split() for line in whole_lines(self.folder / "shops")]
        return [(words[1], int(words[2]), words[3]) for words in lines if words[0] == "sent"]

    def times_logged(self, text: str) -> int:
        return sum(log.read_text().count(text) for log in self.logs)

    def print_logs(self) -> None:
        for log in self.logs:
            print(f"--- {log.name}", *whole_lines(log)[-25:], sep="\n", file=sys.stderr)


class Shop:
    """One of the service's places. It keeps its port and its snapshots when its release changes."""

    def __init__(self, site: Site, name: str) -> None:
        self.site, self.name, self.port = site, name, reserve_port(site.cleanup)
        (site.folder / name).mkdir()

    def launch(self, release: int, **env: str) -> None:
        self.release = release
        self.process, self.log = self.site.start(
            f"{self.name}-release-{release}", "shops", RELEASES[release - 1], "serve",
            self.site.url, f"127.0.0.1:{self.port}", cwd=self.site.folder / self.name,
            env=os.environ | env)

    def start(self, release: int, **env: str) -> None:
        def is_ready() -> bool:
            assert self.process.poll() is None, self.log.read_text()
            return self.call("GET", "/readyz")[0] == 200
        self.launch(release, **env)
        until(is_ready, f"{self.name} is ready with release {release}")

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(60) == 0, self.log.read_text()

    def crash(self) -> None:
        assert self.process.poll() is None, self.log.read_text()
        self.process.kill()
        self.process.wait()

    def call(self, method: str, path: str, body: Json | None = None,
             headers: dict[str, str] | None = None) -> Answer:
        """Thread-safe."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, 60)) as server:
            try:
                server.request(method, path, json.dumps(body or {}), headers or {})
                response = server.getresponse()
                return response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                return 0, str(error)

    def get(self, path: str) -> Json:
        status, body = self.call("GET", path)
        assert status == 200, f"{self.name} answers {path} with {status} {body}"
        answer: Json = json.loads(body)
        return answer

    def orders_of(self, customer: str) -> list[Json]:
        orders: list[Json] = []
        query = ""
        while page := self.get(f"/customers/{customer}{query}")["orders"]:
            orders += page
            query = f"?after={page[-1]['id']}"
        return orders

    def metric(self, name: str) -> float | None:
        found = re.search(rf"^{re.escape(name)} (.+)", self.call("GET", "/metrics")[1], re.M)
        return float(found[1]) if found else None

    def replayed(self) -> int:
        """How many events of orders its start has replayed."""
        return int(re.findall(r"replayed (\d+) events of orders", self.log.read_text())[0])
