"""Stands in for the services that Halo calls, and keeps what they get."""

import contextlib
import dataclasses
import http.server
import json
import threading

from machine import until


@dataclasses.dataclass
class Call:
    path: str
    headers: dict[str, str]
    body: bytes


class Receiver:
    """Answers 200 to everything, with the discovery document of an OIDC issuer."""

    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.calls: list[Call] = []
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                receiver.calls.append(Call(
                    self.path, {name.lower(): value for name, value in self.headers.items()},
                    self.rfile.read(int(self.headers.get("Content-Length", 0)))))
                url = receiver.url
                body = json.dumps({"issuer": url, "authorization_endpoint": f"{url}/authorize",
                                   "token_endpoint": f"{url}/token", "jwks_uri": f"{url}/keys"})
                with contextlib.suppress(ConnectionError):
                    self.send_response(200)
                    self.send_header("Content-Length", str(len(body)))
                    self.end_headers()
                    self.wfile.write(body.encode())

            do_GET = do_POST

            def log_message(self, format: str, *args: object) -> None:
                pass

        server = cleanup.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        self.address = f"127.0.0.1:{server.server_port}"
        self.url: str = f"http://{self.address}"
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        cleanup.callback(server.shutdown)

    def wait_for(self, path: str, text: str = "") -> Call:
        """The first call whose path begins so, and that has the text in a header or its body."""
        def matches() -> list[Call]:
            return [call for call in self.calls
                    if call.path.startswith(path) and text in f"{call.headers}{call.body!r}"]
        until(matches, f"{path} gets {text!r}")
        return matches()[0]
