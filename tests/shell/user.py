"""A user with a home of her own, who runs `halo` through pipes or on a terminal."""

import http.server
import json
import os
import pathlib
import pty
import select
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]


class UserTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "bin").mkdir()
        for program in map(pathlib.Path, os.environ["HALO_TEST_PROGRAMS"].split(":")):
            (self.home / "bin" / program.name).symlink_to(program.resolve())
        self.env = {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "HOME": str(self.home),
                    "XDG_CONFIG_HOME": str(self.home), "TERM": "xterm", "LANG": "C.UTF-8"}
        self.answer: object = None

    def serve_answers(self) -> None:
        """Starts a stand-in for the server, which gives `self.answer` to every request."""
        test = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(test.answer).encode())

            def log_message(self, format: str, *args: object) -> None:
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.shutdown)
        self.env |= {"HALO_SERVER": f"http://127.0.0.1:{server.server_port}", "HALO_TOKEN": "t"}

    def piped(self, script: str) -> str:
        """Returns standard output. The script must succeed and leave standard error empty."""
        done = subprocess.run(["sh", "-ec", script], env=self.env, cwd=self.home, timeout=60,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, b""), script)
        return done.stdout.decode()

    def on_terminal(self, command: str | Sequence[str], keys: str = "") -> str:
        """Types the keys, and returns all that the terminal got."""
        ours, theirs = pty.openpty()
        argv = ["sh", "-c", command] if isinstance(command, str) else command
        with subprocess.Popen(["setsid", "--ctty", "--wait", *argv], env=self.env, cwd=self.home,
                              stdin=theirs, stdout=theirs, stderr=theirs) as process:
            os.close(theirs)
            os.write(ours, keys.encode())
            shown = b""
            try:
                while select.select([ours], [], [], 60)[0]:
                    shown += os.read(ours, 65536)
                process.kill()
                self.fail(f"{command} did not end: {shown!r}")
            except OSError:  # The last process has closed the terminal.
                return shown.decode().replace("\r\n", "\n")
            finally:
                os.close(ours)
