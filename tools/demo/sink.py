"""Plays an audit sink and the webhook for notifications. It appends what it gets to two files."""

import hmac
import json
import pathlib
import time

import roles


class Sink:
    def __init__(self) -> None:
        self.secret = pathlib.Path("webhook-secret").read_bytes()
        self.has_signed_head = False
        self.url = roles.serve(self.respond)

    def is_signed(self, request: roles.Handler, body: bytes) -> bool:
        at = request.headers.get("X-Halo-Timestamp", "")
        expected = "sha256=" + hmac.new(self.secret, f"{at}.".encode() + body, "sha256").hexdigest()
        given = request.headers.get("X-Halo-Signature", "")
        return (hmac.compare_digest(given.encode(), expected.encode())
                and abs(time.time() - int(at)) < 300)

    def respond(self, request: roles.Handler) -> None:
        body = request.body()
        if not self.is_signed(request, body):
            request.answer(401, b"The signature is wrong or old.\n")
            return
        is_audit = request.path == "/audit"
        items = json.loads(body) if is_audit else [json.loads(body)]
        with open("audit.jsonl" if is_audit else "events.jsonl", "a", encoding="utf-8") as file:
            file.write("".join(json.dumps(item) + "\n" for item in items))
        request.answer(200)
        for item in items:
            if item.get("action") == "experiment.kill":
                reason = item.get("details", {}).get("reason", "")
                roles.say("sink", f"{item['actor']} has killed {item['target']}: {reason}")
        heads = [item["seq"] for item in items if item.get("action") == "audit.checkpoint"]
        if heads and not self.has_signed_head:
            self.has_signed_head = True
            roles.say("sink", f"The audit log arrives, with a signed head at entry {heads[-1]}.")
