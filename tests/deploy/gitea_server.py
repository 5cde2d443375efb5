"""The real Gitea on loopback, with a user, a token and a repository. Needs root."""

import contextlib
import dataclasses
import json
import os
import pathlib
import pwd
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from builds import run
from chart_tools import tool

USER = "acme"
# Gitea refuses to run as root.
ACCOUNT = pwd.getpwnam("nobody")
SETTINGS = """WORK_PATH = {home}
RUN_USER = nobody
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[actions]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
[log]
LEVEL = Warn
"""

Result = TypeVar("Result")


def gitea_program() -> pathlib.Path:
    """A new git lies beside it."""
    return tool("gitea=1.25", "gitea")


def eventually(attempt: Callable[[], Result]) -> Result:
    """The first true result. A refused connection or request counts as none."""
    end = time.monotonic() + 120
    while True:
        try:
            if result := attempt():
                return result
            assert time.monotonic() < end, "the condition never held"
        except (ConnectionError, urllib.error.URLError):
            if time.monotonic() > end:
                raise
        time.sleep(0.2)


@dataclasses.dataclass
class Gitea:
    url: str
    folder: pathlib.Path
    # This token has only the scope that docs/reference/forges.md names.
    token_file: pathlib.Path
    admin_token: str

    def call(self, method: str, path: str, body: object = None) -> Any:
        request = urllib.request.Request(
            f"{self.url}/api/v1/{path}", None if body is None else json.dumps(body).encode(),
            {"Authorization": f"token {self.admin_token}", "Content-Type": "application/json"},
            method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=60) as answer:
            return json.loads(answer.read() or "null")

    def repository(self, name: str, policy: pathlib.Path) -> "Repository":
        """A new private repository whose branch `main` has the files of `policy`."""
        self.call("POST", "user/repos", {"name": name, "private": True, "default_branch": "main"})
        made = Repository(self, name, shutil.copytree(policy, self.folder / name))
        made.git("init", "--initial-branch=main")
        made.git("remote", "add", "origin", made.url)
        made.git("add", ".")
        made.git("commit", "--message=Begin")
        made.git("push", "--set-upstream", "origin", "main")
        eventually(lambda: not self.call("GET", f"repos/{USER}/{name}")["empty"])
        return made


@dataclasses.dataclass
class Repository:
    gitea: Gitea
    name: str
    # A person's checkout, which can serve as --policy-dir. It holds no credentials.
    checkout: pathlib.Path

    @property
    def url(self) -> str:
        return f"{self.gitea.url}/{USER}/{self.name}.git"

    def git(self, *arguments: str) -> str:
        """Runs git in the checkout, as a reviewer."""
        return run("git", "-c", "user.name=Bob", "-c", "user.email=bob@example.com", "-c",
                   f"http.extraHeader=Authorization: token {self.gitea.admin_token}", *arguments,
                   cwd=self.checkout).strip()

    def clone(self) -> pathlib.Path:
        """A new clone for Halo."""
        clone = pathlib.Path(tempfile.mkdtemp(dir=self.gitea.folder))
        run("git", "init", clone)
        run("git", "remote", "add", "origin", self.url, cwd=clone)
        return clone

    def controller_flags(self) -> list[str]:
        return [f"--policy-repo-dir={self.clone()}", "--forge=gitea",
                f"--forge-token-file={self.gitea.token_file}"]

    def pulls(self) -> list[dict[str, Any]]:
        """All pull requests, the oldest first."""
        listed = self.gitea.call("GET", f"repos/{USER}/{self.name}/pulls?state=all")
        return sorted(listed, key=lambda pull: int(pull["number"]))

    def merge(self, number: int) -> None:
        """Merges once Gitea allows it, and brings the checkout up to date."""
        path = f"repos/{USER}/{self.name}/pulls/{number}/merge"
        eventually(lambda: self.gitea.call("POST", path, {"Do": "squash"}) is None)
        self.git("pull", "--ff-only")


@contextlib.contextmanager
def gitea_server() -> Iterator[Gitea]:
    with tempfile.TemporaryDirectory(prefix="halo.") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        home = folder / "gitea"
        home.mkdir()
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        (home / "app.ini").write_text(SETTINGS.format(home=home, port=port))
        for path in home, home / "app.ini":
            os.chown(path, ACCOUNT.pw_uid, ACCOUNT.pw_gid)
        # The account may not be able to enter the folder of the tools.
        command = ["setpriv", f"--reuid={ACCOUNT.pw_uid}", f"--regid={ACCOUNT.pw_gid}",
                   "--clear-groups", "env", "-i", f"HOME={home}", "USER=nobody", "PATH=/usr/bin",
                   str(shutil.copy(gitea_program(), home / "gitea")), f"--config={home}/app.ini"]

        def token(scope: str) -> str:
            return run(*command, "admin", "user", "generate-access-token", f"--username={USER}",
                       f"--token-name={scope}", f"--scopes={scope}", "--raw", cwd=home).split()[-1]

        run(*command, "migrate", cwd=home)
        run(*command, "admin", "user", "create", f"--username={USER}", "--email=acme@example.com",
            "--random-password", "--must-change-password=false", cwd=home)
        gitea = Gitea(f"http://127.0.0.1:{port}", folder, folder / "forge-token", token("all"))
        gitea.token_file.write_text(token("write:repository") + "\n")
        with subprocess.Popen([*command, "web"], cwd=home, stdout=subprocess.DEVNULL) as server:
            try:
                eventually(lambda: bool(gitea.call("GET", "version")))
                yield gitea
            finally:
                server.terminate()
