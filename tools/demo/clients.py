"""Calls Halo's HTTP API, as real clients do."""

import base64
import dataclasses
import hmac
import http.client
import json
import pathlib
import random
import time
import urllib.error
import urllib.request
import uuid
from typing import Any

RESOURCES = "/api/hyperfleet/v1"
ATTEMPTS = 5


class Refused(OSError):
    def __init__(self, path: str, answer: urllib.error.HTTPError) -> None:
        super().__init__(f"{path} answered {answer.code} {answer.read().decode().strip()}")
        self.status = answer.code


def session_cookie(user: str, groups: list[str]) -> str:
    """The demo has no identity provider, so it signs its users' sessions itself."""
    def encode(data: bytes) -> bytes:
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    claims = {"s": user, "g": groups, "t": time.time_ns(), "e": int(time.time()) + 3600}
    body = encode(json.dumps(claims).encode())
    mac = encode(hmac.digest(pathlib.Path("session-key").read_bytes(), body, "sha256"))
    return f"halo_session={body.decode()}.{mac.decode()}"


@dataclasses.dataclass
class Client:
    replicas: list[str]  # The URL of one that is not running is empty.
    headers: dict[str, str]

    def call(self, path: str, body: object = None, method: str | None = None) -> Any:
        """Posts `body`, or sends a GET if there is none. If a replica fails, it asks the next."""
        data = None if body is None else json.dumps(body).encode()
        headers = dict(self.headers)
        if path.startswith(RESOURCES) and (data or method) and not path.endswith("/statuses"):
            headers["Idempotency-Key"] = uuid.uuid4().hex
        alive = [url for url in self.replicas if url]
        if not alive:
            raise OSError("no replica is running")
        random.shuffle(alive)
        for attempt in range(ATTEMPTS):
            url = alive[attempt % len(alive)] + path
            try:
                request = urllib.request.Request(url, data, headers, method=method)
                with urllib.request.urlopen(request, timeout=30) as response:
                    text = response.read().decode()
                    is_json = "json" in response.headers.get_content_type()
                    return json.loads(text) if is_json and text else text
            except urllib.error.HTTPError as answer:
                failure: OSError = Refused(path, answer)
                if answer.code != 503:
                    break
            except (OSError, http.client.HTTPException) as error:
                failure = OSError(f"{path} got no answer: {error}")
            time.sleep(0.2 * attempt)
        raise failure

    def with_token(self, token: str) -> "Client":
        return Client(self.replicas, {"Authorization": f"Bearer {token}"})

    def with_token_of(self, file: str) -> "Client":
        return self.with_token(pathlib.Path(file).read_text())

    def with_reason(self, reason: str) -> "Client":
        return Client(self.replicas, {**self.headers, "X-Halo-Reason": reason})

    def with_session(self, user: str) -> "Client":
        return Client(self.replicas, {"Cookie": session_cookie(user, [])})

    def with_new_service_token(self, name: str, role: str, description: str,
                               **more: object) -> "Client":
        """It also leaves the token in NAME.token, for the visitor."""
        order: dict[str, object] = {
            "name": name, "role": role, "owner": "platform", "description": description}
        token = self.call("/api/v1/service-tokens", order | more)["token"]
        pathlib.Path(f"{name}.token").write_text(token)
        return self.with_token(token)
