"""Plays the agent on a device: it enrolls, asks for its ring, and reports."""

import pathlib
import re

import clients
import roles


class Laptop:
    def __init__(self, owner: clients.Client, hostname: str, digest: str) -> None:
        self.state: dict[str, object] = {"hostname": hostname, "digest": digest}
        launch = owner.call("/api/v1/launch/laptop", {})
        config = clients.Client(owner.replicas, {}).call(
            "/api/v1/enroll", {"token": launch["token"]})
        token = re.findall(r"deviceToken: (\S+)", config)[0]
        pathlib.Path(f"{hostname}.token").write_text(token)
        self.client = owner.with_token(token)
        self.is_refused = False

    def report(self) -> None:
        if self.is_refused:
            return
        try:
            ring = self.client.call("/api/v1/fleet/ring")["ring"]
            version = "2.1.0" if ring == "stable" else "2.2.0"
            self.client.call("/api/v1/fleet/report", {
                "ring": ring, "harnesses": {"claude-code": {"want": version, "installed": version}},
                **self.state})
        except clients.Refused as refusal:
            if refusal.status != 401:
                raise
            self.is_refused = True
            roles.say("laptops", f"Halo refuses {self.state['hostname']}, so it stops reporting.")
