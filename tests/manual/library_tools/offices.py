"""Runs office.cc, and the commands of an operator on its store."""

import json
import subprocess
from typing import Any

from stores import Database, Directory, StoreCase, lines, output


class Office:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        assert process.stdout and process.stdout.readline() == "done\n", "it has not opened"
        self.process = process

    def ask(self, line: str) -> str:
        assert self.process.stdout
        print(line, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def do(self, *writes: str) -> None:
        for write in writes:
            answer = self.ask(write)
            assert answer == "done", f"{write}: {answer}"

    def show(self) -> Any:
        return json.loads(self.ask("show"))

    def stop(self) -> None:
        self.process.communicate(timeout=60)


def jobs(store: Directory | Database) -> dict[str, Any]:
    listed = json.loads(output("halo", "jobs", *store.flags, "-o", "json"))
    return {job["job"]: job for job in listed["jobs"]}


def cat(store: Directory | Database, *words: object) -> list[Any]:
    return lines(output("halo", "journal", "cat", *store.flags, *words))


class OfficeCase(StoreCase):
    def office(self, store: Directory | Database, *words: str) -> Office:
        return Office(self.start("office", store.where, *words))
