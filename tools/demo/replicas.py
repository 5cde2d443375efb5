"""Runs the processes of halo-server, and starts a killed replica again."""

import pathlib
import signal
import subprocess
import time

import roles

RESTART_SECONDS = 30


class Replicas:
    def __init__(self, count: int, folder: str) -> None:
        """They run in `folder`, so that the visitor's flags may have relative paths."""
        self.folder = folder
        self.urls = [""] * count
        self.processes: dict[int, subprocess.Popen[str]] = {}
        self.commands: dict[int, list[str]] = {}

    def start(self, number: int, command: list[str]) -> None:
        """Waits until the replica listens. They count from 1."""
        self.commands[number] = command
        process = self.processes[number] = subprocess.Popen(
            ["setpriv", "--pdeathsig", "INT", *command], cwd=self.folder, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True)
        for line in process.stdout or []:
            if line.startswith("listening on "):
                self.urls[number - 1] = line.split()[-1]
                pathlib.Path(f"replica-{number}.pid").write_text(f"{process.pid}\n")
                return
        raise SystemExit(process.wait())

    def watch(self) -> int:
        """Returns only if the server is alone and has ended."""
        due: dict[int, float] = {}
        while True:
            time.sleep(0.5)
            for number, process in self.processes.items():
                if process.poll() is None:
                    continue
                if len(self.urls) == 1:
                    return process.returncode
                if number not in due:
                    due[number] = time.monotonic() + RESTART_SECONDS
                    self.urls[number - 1] = ""
                    pathlib.Path(f"replica-{number}.pid").unlink(missing_ok=True)
                    roles.say("replicas", f"Replica {number} has ended. "
                              f"It starts again in {RESTART_SECONDS} seconds.")
                elif time.monotonic() >= due[number]:
                    del due[number]
                    self.start(number, self.commands[number])
                    roles.say("replicas", f"Replica {number} is back.")

    def stop(self) -> None:
        roles.stopping.set()
        for process in self.processes.values():
            process.send_signal(signal.SIGINT)
        for number, process in self.processes.items():
            process.wait()
            pathlib.Path(f"replica-{number}.pid").unlink(missing_ok=True)
