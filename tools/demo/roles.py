"""What all stand-ins share: a line on the terminal, a loop, and an HTTP server."""

import http.server
import json
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

stopping = threading.Event()


def say(role: str, event: str) -> None:
    """Names and reasons come from visitors, so no control character reaches the terminal."""
    if not stopping.is_set():
        text = "".join(letter if letter.isprintable() else " " for letter in event)
        sys.stdout.write(f"{time.strftime('%T')} {role:<9} {text}\n")
        sys.stdout.flush()


def every(seconds: float, role: str, step: Callable[[], object]) -> None:
    """Repeats `step` in a thread, with a pause before each. A lasting failure is said once."""
    def repeat() -> None:
        said = ""
        while not stopping.wait(seconds):
            try:
                step()
                said = ""
            except OSError as error:
                if str(error) != said:
                    say(role, f"A call failed: {error}")
                said = str(error)

    threading.Thread(target=repeat, daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def body(self) -> bytes:
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size + 2)[:-2])
        self.rfile.readline()
        return b"".join(chunks)

    def answer(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def answer_json(self, status: int, value: object) -> None:
        self.answer(status, json.dumps(value).encode(), {"Content-Type": "application/json"})

    def handle(self) -> None:
        try:
            super().handle()
        except ConnectionError:
            pass  # The caller was a replica that somebody has killed.

    def log_message(self, format: str, *args: Any) -> None:
        pass


def serve(respond: Callable[[Handler], None]) -> str:
    """Answers each request on a free loopback port with `respond`, and returns the URL."""
    class Responder(Handler):
        def do_GET(self) -> None:
            respond(self)

        do_POST = do_PATCH = do_GET

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Responder)
    threading.Thread(target=server.serve_forever, args=(60,), daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"
