"""The demo's clients. They use the same HTTP API as real ones."""

import base64
import dataclasses
import hmac
import json
import pathlib
import re
import time
import urllib.error
import urllib.request
from typing import Any


@dataclasses.dataclass
class Client:
    url: str
    headers: dict[str, str]

    def call(self, path: str, body: object = None) -> Any:
        """Posts `body`, or sends a GET if there is none. A refusal raises HTTPError."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, self.headers)
        with urllib.request.urlopen(request, timeout=30) as response:
            text = response.read().decode()
            return json.loads(text) if "json" in response.headers.get_content_type() else text


def with_token(url: str, token: str) -> Client:
    return Client(url, {"Authorization": f"Bearer {token}"})


def with_session(url: str, user: str) -> Client:
    """The demo has no identity provider, so it signs its users' sessions itself."""
    def encode(data: bytes) -> bytes:
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    body = encode(json.dumps({"s": user, "t": time.time_ns(), "e": int(time.time()) + 60}).encode())
    mac = encode(hmac.digest(pathlib.Path("session-key").read_bytes(), body, "sha256"))
    return Client(url, {"Cookie": f"halo_session={body.decode()}.{mac.decode()}"})


class Laptop:
    """Does what the agent on a device does: it enrolls, asks for its ring, and reports."""

    def __init__(self, owner: Client, hostname: str, digest: str) -> None:
        self.state: dict[str, object] = {"hostname": hostname, "digest": digest}
        file = pathlib.Path(f"{hostname}.token")
        if not file.exists():
            launch = owner.call("/api/v1/launch/laptop", {})
            config = Client(owner.url, {}).call("/api/v1/enroll", {"token": launch["token"]})
            file.write_text(re.findall(r"deviceToken: (\S+)", config)[0])
        self.file = file
        self.client = with_token(owner.url, file.read_text())

    def report(self) -> None:
        if not self.file.exists():
            return
        try:
            ring = self.client.call("/api/v1/fleet/ring")["ring"]
            version = "2.1.0" if ring == "stable" else "2.2.0"
            self.client.call("/api/v1/fleet/report", {
                "ring": ring, "harnesses": {"claude-code": {"want": version, "installed": version}},
                **self.state})
        except OSError as error:
            print(f"demo: {self.state['hostname']} could not report: {error}", flush=True)
            if isinstance(error, urllib.error.HTTPError) and error.code == 401:
                self.file.unlink()  # The next run enrolls it again.
