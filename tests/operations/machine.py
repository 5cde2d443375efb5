"""A machine on which the runbook's commands run."""

import contextlib
import errno
import json
import os
import pathlib
import pwd
import shlex
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from typing import Any

from runbook import ROOT, blocks

HERE = pathlib.Path(__file__).resolve().parent
CLUSTERS = "/api/hyperfleet/v1/clusters"
Word = str | pathlib.Path


def reserve_port(cleanup: contextlib.ExitStack, hosts: Sequence[str] = ("127.0.0.1",)) -> int:
    """Holds one port on all hosts until the cleanup, as tests/support/reserved_address.h does."""
    port = 0
    for host in hosts:
        holder = cleanup.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            holder.bind((host, port))
        except OSError as error:
            if port == 0 or error.errno != errno.EADDRINUSE:
                raise
            return reserve_port(cleanup, hosts)
        port = holder.getsockname()[1]
    return port


def until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, f"gave up waiting until {what}"
        time.sleep(0.02)


def scratch(cleanup: contextlib.ExitStack, parent: str | None = None) -> pathlib.Path:
    folder = tempfile.TemporaryDirectory(prefix="halo.", dir=parent)
    return pathlib.Path(cleanup.enter_context(folder))


class Machine:
    """Runs each script in a shell that is prepared as the runbook says.

    `root` is where the test sees the machine's files, and `enter` is a command that runs another
    on it. `site` holds the changes that an operator makes to the runbook's first block.
    """

    def __init__(self, root: pathlib.Path, enter: Sequence[Word] = ()) -> None:
        self.root, self.enter = root, enter
        self.etc = root / "etc/halo"
        self.site: dict[str, str] = {}
        self.environment = {"PATH": os.environ["PATH"], "HOME": "/nonexistent"}

    def run(self, script: str, **variables: Word) -> str:
        """Returns the standard output, and fails the test if a command fails."""
        site, functions = blocks("Prepare the shell")
        for old, new in self.site.items():
            assert old in site, old
            site = site.replace(old, new)
        inputs = "".join(f"{name}={shlex.quote(str(text))}\n" for name, text in variables.items())
        # A failure on the left of && does not end a shell, so the last status counts too.
        done = subprocess.run(
            [*self.enter, "bash", "-euo", "pipefail", "-c", site + functions + inputs + script],
            env=self.environment, cwd="/", stdin=subprocess.DEVNULL, capture_output=True,
            text=True, check=False)
        assert done.returncode == 0, (
            f"{script}\nexited with {done.returncode}:\n{done.stdout}{done.stderr}\n{self.log()}")
        return done.stdout

    def log(self) -> str:
        file = self.root / "run/halo-service/log"
        return file.read_text()[-3000:] if file.exists() else ""

    def request(self, path: str, body: object = None, header: str = "") -> tuple[int, str]:
        """Sends the operator's token unless there is another header. A body makes it a POST."""
        text, _, status = self.run(
            'curl -sw "\\n%{http_code}" -H "${header:-Authorization: Bearer $HALO_TOKEN}" '
            '${body:+-H Content-Type:application/json -d "$body"} "$HALO_SERVER$path"',
            path=path, header=header, body="" if body is None else json.dumps(body),
        ).rpartition("\n")
        return int(status), text

    def call(self, path: str, body: object = None, header: str = "") -> Any:
        status, text = self.request(path, body, header)
        assert status < 300, f"{path}: {status} {text}"
        return json.loads(text) if text.startswith(("{", "[")) else text

    def add_cluster(self, name: str) -> None:
        self.call(CLUSTERS, {"kind": "Cluster", "name": name, "spec": {}})

    def clusters(self) -> set[str]:
        return {item["name"] for item in self.call(CLUSTERS)["items"]}

    def configure(self, **settings: Word) -> None:
        """Adds variables to those of the service, and restarts it."""
        with (self.etc / "halo.env").open("a") as file:
            file.writelines(f"{name}={value}\n" for name, value in settings.items())
        self.run("systemctl restart halo && ready")


class Folder(Machine):
    """What the package installs, below a temporary folder, for any user. The server is stopped."""

    def __init__(self, cleanup: contextlib.ExitStack, programs: Sequence[Word] = ()) -> None:
        super().__init__(scratch(cleanup))
        root, self.port = self.root, reserve_port(cleanup)
        for folder in ("bin", "etc/halo", "lib/systemd/system", "var/lib"):
            (root / folder).mkdir(parents=True)
        for program in [*(programs or os.environ["HALO_TEST_PROGRAMS"].split(":")),
                        HERE / "systemctl"]:
            (root / "bin" / os.path.basename(program)).symlink_to(os.path.abspath(program))
        shutil.copytree(ROOT / "deploy/examples", root / "usr/share/doc/halo/examples")
        (root / "lib/systemd/system/halo.service").write_text(
            (ROOT / "deploy/systemd/halo.service.in").read_text().replace("@BINDIR@/", ""))
        (self.etc / "admin-tokens").write_text(f"operator:{os.urandom(32).hex()}\n")
        (self.etc / "admin-tokens").chmod(0o640)
        (self.etc / "halo.env").write_text(
            f"HALO_LISTEN=127.0.0.1:{self.port}\nHALO_SHUTDOWN_DELAY=0s\nHALO_LOG_LEVEL=warn\n")
        self.site = {"=/": f"={root}/", ":8080": f":{self.port}",
                     "account=halo": f"account={pwd.getpwuid(os.geteuid()).pw_name}"}
        self.environment |= {"PATH": f"{root}/bin:{os.environ['PATH']}", "SERVICE_ROOT": str(root)}
        # The package's first start leaves an empty store.
        self.run('halo-server migrate --new-store --data-dir "$data"\nsystemctl daemon-reload')
        cleanup.callback(self.run, "systemctl kill --signal=KILL halo")
