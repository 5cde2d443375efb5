"""Follows a page of the manual in one shell, as its reader would."""

import contextlib
import getpass
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/operations"))
from machine import reserve_port, scratch, until  # noqa: E402
from postgres import cluster_folder, programs  # noqa: E402


class Step(NamedTuple):
    commands: str
    output: str


def page(name: str) -> str:
    return (ROOT / "docs" / name).read_text()


def library_pages() -> list[pathlib.Path]:
    """The library's guides, and its pages for look-up that are written by hand."""
    return sorted([*ROOT.glob("docs/library/*.md"), *ROOT.glob("docs/reference/library-*.md")])


def section(text: str, heading: str) -> str:
    """The text from a heading, such as `## Files`, to the next one of its level or above."""
    level = heading.index(" ")
    below = text.split(f"\n{heading}\n")[1]
    return re.split(rf"\n\n#{{1,{level}}} .*\n\n", below)[0]


def fenced(text: str) -> list[tuple[str, str]]:
    """The language and the content of each block."""
    return re.findall(r"^ *```(\w*)\n(.*?)^ *```$", text, re.MULTILINE | re.DOTALL)


def steps(text: str) -> list[Step]:
    """Each block of `sh`, with the plain block after it. Without one it must print nothing."""
    found: list[Step] = []
    for language, content in fenced(text):
        if language == "sh":
            found.append(Step(content, ""))
        elif not language:
            found[-1] = Step(found[-1].commands, found[-1].output + content)
    return found


def matches(printed: str, shown: str) -> bool:
    """`...` stands for anything, as in README.md, and the width of a column does not count."""
    printed, shown = (re.sub(" +", " ", text).strip() for text in (printed, shown))
    parts = [re.escape(part.strip()) for part in shown.split("...")]
    return re.fullmatch(".*".join(parts), printed, re.DOTALL) is not None


def start_postgres(cleanup: contextlib.ExitStack, fsync: str = "off") -> pathlib.Path:
    """Starts a Postgres that listens only on a socket, and returns the socket's folder."""
    folder = cluster_folder(cleanup)
    prefix = []
    if os.geteuid() == 0:
        shutil.chown(folder, "postgres")
        prefix = ["setpriv", "--init-groups", "--reuid=postgres", "--regid=postgres"]
    environment = {"PATH": os.environ["PATH"]}
    log = folder / "log"
    output = cleanup.enter_context(log.open("w"))
    made = subprocess.run(
        [*prefix, str(programs() / "initdb"), f"--username={getpass.getuser()}", "--auth=trust",
         "--encoding=UTF8", "--locale=C", "--no-sync", "data"],
        cwd=folder, env=environment, stdout=output, stderr=output, check=False)
    assert made.returncode == 0, log.read_text()
    server = cleanup.enter_context(subprocess.Popen(
        [*prefix, str(programs() / "postgres"), "-D", "data", "--listen_addresses=", "--port=5432",
         f"--unix_socket_directories={folder}", f"--fsync={fsync}", "--shared_buffers=16MB"],
        cwd=folder, env=environment, stdout=output, stderr=output))
    cleanup.callback(server.send_signal, signal.SIGQUIT)

    def is_up() -> bool:
        assert server.poll() is None, log.read_text()
        return "is ready to accept" in log.read_text()
    until(is_up, "Postgres accepts connections")
    return folder


class Reader:
    """Has a home, an empty `folder` and a shell. It changes nothing of a command but its ports."""

    def __init__(self, cleanup: contextlib.ExitStack, with_postgres: bool = False) -> None:
        self.cleanup, self.home = cleanup, scratch(cleanup)
        self.folder = self.home / "folder"
        self.folder.mkdir()
        self.ports: dict[str, int] = {}
        (self.home / ".gitconfig").write_text("[user]\nname = Reader\nemail = reader@example.com\n")
        folders = [os.path.dirname(path) for path in os.environ["HALO_TEST_PROGRAMS"].split(":")]
        environment = {name: value for name, value in os.environ.items()
                       if name.endswith("SAN_OPTIONS") or name == "HALO_MUTANT"}
        environment |= {
            "HOME": str(self.home), "XDG_CONFIG_HOME": str(self.home / "config"), "PGPORT": "5432",
            "PGHOST": str(start_postgres(cleanup) if with_postgres else self.home),
            "PATH": ":".join([*folders, str(programs()), os.environ["PATH"]])}
        # A server would otherwise go on serving for five seconds after each stop.
        environment["HALO_SHUTDOWN_DELAY"] = "0"
        self.output, self.errors = (cleanup.enter_context((self.home / name).open("a+"))
                                    for name in ("output", "errors"))
        self.shell = cleanup.enter_context(subprocess.Popen(
            ["bash", "-e", "-o", "pipefail"], cwd=self.folder, env=environment, text=True,
            stdin=subprocess.PIPE, stdout=self.output, stderr=self.errors, start_new_session=True))
        cleanup.callback(self.end)

    def end(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)

    def with_own_ports(self, text: str) -> str:
        def own(address: re.Match[str]) -> str:
            if address[0] not in self.ports:
                self.ports[address[0]] = reserve_port(self.cleanup)
            return f"127.0.0.1:{self.ports[address[0]]}"
        return re.sub(r"127\.0\.0\.1:\d+", own, text)

    def follow(self, step: Step) -> None:
        """Runs the commands, and waits for the output of those that go to the background."""
        commands, shown = map(self.with_own_ports, step)
        self.output.truncate(0)
        self.errors.truncate(0)
        done = self.home / "done"
        done.unlink(missing_ok=True)
        assert self.shell.stdin
        print(f'{{\n{commands}}} </dev/null\n: >"$HOME/done"', file=self.shell.stdin, flush=True)
        deadline = time.monotonic() + 60
        while True:
            is_done, printed = done.exists(), (self.home / "output").read_text()
            if is_done and matches(printed, shown):
                return
            if self.shell.poll() is not None:
                raise self.failure("A command failed", commands, shown)
            if time.monotonic() > deadline or (is_done and not commands.endswith("&\n")):
                raise self.failure("The output differs or is late", commands, shown)
            time.sleep(0.02)

    def failure(self, cause: str, commands: str, shown: str) -> AssertionError:
        files = [self.home / "output", self.home / "errors", *sorted(self.folder.glob("*.log"))]
        return AssertionError(
            f"{cause}.\n--- commands\n{commands}--- the page shows\n{shown}"
            + "".join(f"--- {file.name}\n{file.read_text()[-2000:]}\n" for file in files))
