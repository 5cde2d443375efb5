"""Servers that keep a mirror, and sessions that read it."""

import contextlib
import datetime
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import uuid
from collections.abc import Sequence
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "operations"))

from machine import Folder, Word, reserve_port, scratch, until  # noqa: E402
from portal import add_portal, session  # noqa: E402
from postgres import PRIMARY, STANDBY, Postgres, programs  # noqa: E402
from runbook import ROOT  # noqa: E402

__all__ = ["Folder", "PRIMARY", "Postgres", "ROOT", "STANDBY", "add_portal", "reserve_port",
           "scratch", "session", "until"]

SERVER, HALO = os.environ.get("HALO_TEST_PROGRAMS", ":").split(":")
TOKENS = {name: os.urandom(32).hex() for name in ("operator", "colleague")}


def run(*command: Word) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def url_file(cleanup: contextlib.ExitStack, url: str) -> pathlib.Path:
    file = scratch(cleanup) / "url"
    file.write_text(url)
    return file


class Database:
    """A new database, and one session on it as its superuser."""

    def __init__(self, cleanup: contextlib.ExitStack, postgres: Postgres, name: str = "") -> None:
        self.name = name or f"d{uuid.uuid4().hex}"
        if not name:
            postgres.sql(PRIMARY, f"create database {self.name}")
        self.url = f"postgresql://postgres@{PRIMARY}:{postgres.port}/{self.name}?sslmode=disable"
        self.file = url_file(cleanup, self.url)
        self.psql = cleanup.enter_context(subprocess.Popen(
            [programs() / "psql", "-XAtq", self.url], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8",
            env={"PGTZ": "UTC", "PGCLIENTENCODING": "UTF8"}))

    def attempt(self, statements: str) -> str:
        """Returns the output, with any error."""
        assert self.psql.stdin and self.psql.stdout
        self.psql.stdin.write(f"{statements};\n\\echo end of output\n")
        self.psql.stdin.flush()
        lines: list[str] = []
        while (line := self.psql.stdout.readline()) != "end of output\n":
            assert line, lines
            lines.append(line)
        return "".join(lines).strip()

    def sql(self, statements: str) -> str:
        output = self.attempt(statements)
        assert "ERROR:" not in output, f"{statements}: {output}"
        return output

    def rows(self, table: str) -> list[str]:
        return sorted(self.sql(f"select to_jsonb(t) from {table} t").splitlines())

    def column(self, name: str, table: str) -> list[str]:
        return sorted(self.sql(f"select {name} from halo_mirror.{table}").splitlines())

    def has_kill(self, name: str) -> bool:
        return self.attempt(f"select name from halo_mirror.kills where name = '{name}'") == name


class Server:
    """A running halo-server. `store` is the flag that names its store."""

    def __init__(self, cleanup: contextlib.ExitStack, store: str, *flags: Word,
                 env: dict[str, str] | None = None) -> None:
        self.store, self.port = store, reserve_port(cleanup)
        folder = scratch(cleanup)
        self.log = folder / "log"
        (folder / "tokens").write_text("".join(f"{name}:{token}\n"
                                               for name, token in TOKENS.items()))
        (folder / "gateway").write_text(os.urandom(32).hex())
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", folder / "kill.pem")
        run(SERVER, "migrate", "--new-store", store)
        with self.log.open("w") as log:
            self.process = cleanup.enter_context(subprocess.Popen(
                [SERVER, "serve", store, f"--listen=127.0.0.1:{self.port}", "--shutdown-delay=0",
                 f"--admin-token-file={folder}/tokens", f"--gateway-token-file={folder}/gateway",
                 f"--killswitch-key-file={folder}/kill.pem", *flags],
                env=os.environ | (env or {}), stdout=subprocess.PIPE, stderr=log, text=True))
        cleanup.callback(self.process.kill)
        assert self.process.stdout and self.process.stdout.readline(), self.log.read_text()

    def request(self, method: str, path: str, body: object = None,
                headers: dict[str, str] | None = None) -> tuple[int, Any]:
        """Sends the operator's token unless there are headers."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, 60)) as link:
            link.request(method, path, None if body is None else json.dumps(body),
                         {"Content-Type": "application/json"}
                         | (headers or {"Authorization": f"Bearer {TOKENS['operator']}"}))
            answer = link.getresponse()
            text = answer.read().decode()
        return answer.status, json.loads(text) if text.startswith(("{", "[")) else text

    def call(self, method: str, path: str, body: object = None,
             headers: dict[str, str] | None = None) -> Any:
        status, answer = self.request(method, path, body, headers)
        assert status < 300, f"{method} {path}: {status} {answer}"
        return answer

    def metric(self, name: str) -> float:
        [value] = re.findall(rf"^{re.escape(name)} (\S+)$", self.call("GET", "/metrics"), re.M)
        return float(value)

    def leads(self) -> bool:
        return self.metric('halo_leader{lease="mirror"}') == 1

    def has_logged(self, text: str) -> bool:
        return text in self.log.read_text()

    def kill(self, name: str, reason: str = "errors") -> None:
        self.call("POST", f"/api/v1/experiments/{name}/kill", {"reason": reason})

    def report(self, href: str, adapters: Sequence[str], *more: str, status: str = "True") -> None:
        generation = self.call("GET", href)["generation"]
        for adapter in adapters:
            self.call("PUT", href + "/statuses", {
                "adapter": adapter, "observed_generation": generation,
                "observed_time": datetime.datetime.now(datetime.UTC).isoformat(),
                "data": {"by": adapter}, "metadata": {"attempt": 1},
                "conditions": [{"type": name, "status": status, "reason": "Because"}
                               for name in ("Available", "Applied", "Health", *more)]})

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait() == 0, self.log.read_text()

    def crash(self) -> None:
        self.process.kill()
        self.process.wait()

    def copy(self, cleanup: contextlib.ExitStack) -> str:
        """Makes a confirmed backup of the store, and returns the flag that names the copy."""
        folder = scratch(cleanup)
        run(HALO, "backup", self.store, folder / "halo.db")
        run(HALO, "recover", "confirm", f"--data-dir={folder}", "--reason=a test", "--yes")
        return f"--data-dir={folder}"
