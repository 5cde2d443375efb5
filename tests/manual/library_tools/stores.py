"""Makes stores of shop.cc, and runs the tools on them."""

import contextlib
import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import unittest
from typing import Any, Callable

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name)
             for name in ("manual", "operations")]
from machine import scratch  # noqa: E402
from postgres import programs  # noqa: E402
from reader import start_postgres  # noqa: E402

PROGRAMS = {os.path.basename(path): path
            for path in os.environ.get("HALO_TEST_PROGRAMS", "").split(":")}


def run(*command: object, text: str | None = None) -> subprocess.CompletedProcess[str]:
    words = [PROGRAMS.get(str(command[0]), str(command[0])), *map(str, command[1:])]
    return subprocess.run(words, input=text, capture_output=True, text=True, check=False,
                          timeout=120)


def output(*command: object, text: str | None = None) -> str:
    done = run(*command, text=text)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def lines(text: str) -> list[Any]:
    return [json.loads(line) for line in text.split("\n") if line]


class Directory:
    def __init__(self, path: pathlib.Path) -> None:
        self.where = self.path = path
        self.flags = ["--data-dir", path]

    def sql(self, statement: str) -> None:
        with contextlib.closing(sqlite3.connect(self.path / "halo.db")) as database, database:
            database.execute(statement)

    def contents(self) -> list[str]:
        with contextlib.closing(sqlite3.connect(self.path / "halo.db")) as database:
            return list(database.iterdump())


class Database:
    def __init__(self, socket: pathlib.Path, url_file: pathlib.Path) -> None:
        name = url_file.parent.name.lower().replace(".", "_").replace("-", "_") + url_file.name
        output(programs() / "createdb", "-h", socket, name)
        self.where, self.path = f"postgresql:///{name}?host={socket}", url_file
        self.flags = ["--database-url-file", url_file]
        url_file.write_text(self.where)

    def sql(self, statements: str) -> None:
        output(programs() / "psql", "-Xq", "-vON_ERROR_STOP=1", self.where, text=statements)

    def contents(self) -> list[str]:
        dump = output(programs() / "pg_dump", self.where).splitlines()
        return [line for line in dump if "restrict " not in line]  # Its key is random.


class StoreCase(unittest.TestCase):
    socket: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.socket = start_postgres(cls.enterClassContext(contextlib.ExitStack()), fsync="on")

    def setUp(self) -> None:
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.folder = scratch(self.cleanup)

    def empty_stores(self, name: str = "store") -> tuple[Directory, Database]:
        return Directory(self.folder / f"{name}-data"), Database(self.socket, self.folder / name)

    def filled_stores(self, name: str = "store") -> tuple[Directory, Database]:
        directory, database = self.empty_stores(name)
        for where in directory.where, database.where:
            output("shop", where, text="fill\n")
        return directory, database

    def start(self, program: str, *words: object,
              stderr: int | None = None) -> subprocess.Popen[str]:
        process = self.cleanup.enter_context(subprocess.Popen(
            [PROGRAMS[program], *map(str, words)], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=stderr, text=True))
        self.cleanup.callback(process.kill)
        return process

    def follow(self, name: str, *words: Any,
               text: str = "") -> tuple[subprocess.Popen[bytes], Callable[[], list[Any]]]:
        """Returns the process, and a function that returns the lines that it has printed."""
        file = self.folder / name
        with file.open("w") as printed:
            process = self.cleanup.enter_context(subprocess.Popen(
                [PROGRAMS["halo"], "journal", *words], stdin=subprocess.PIPE, stdout=printed))
        self.cleanup.callback(process.kill)
        assert process.stdin
        process.stdin.write(text.encode())
        process.stdin.close()

        def read() -> list[Any]:
            self.assertIsNone(process.poll())
            return lines(file.read_text().rpartition("\n")[0])
        return process, read

    def tell(self, shop: subprocess.Popen[str], line: str) -> None:
        assert shop.stdout
        print(line, file=shop.stdin, flush=True)
        self.assertIn("done\n", iter(shop.stdout.readline, ""))

    def assert_fails(self, cause: str, *command: object,
                     code: int = 1) -> subprocess.CompletedProcess[str]:
        done = run(*command)
        self.assertEqual(done.returncode, code, f"{command}: {done.stdout}{done.stderr}")
        self.assertIn(cause, done.stdout + done.stderr, command)
        return done
