"""Plays a model gateway: it obeys kills and budgets, and reports usage and measurements.

Real gateways give each user one variant. This company has too few users for a verdict, so each
session counts as a user.
"""

import base64
import json
import pathlib
import random
import subprocess
import uuid
from typing import Any

import clients
import evidence
import roles

CALLS_PER_SESSION = 20
ERROR_RATES = {"large-2": 0.14, "medium-2": 0.015}  # By variant; any other has 0.02.
SESSIONS_PER_TURN = 12
TOKENS_PER_USD = 90_000
VERIFY = "openssl pkeyutl -verify -pubin -inkey kill.pub -rawin -in kills -sigfile kills.sig"


def session(variant: str) -> evidence.Unit:
    chance = ERROR_RATES.get(variant, 0.02)
    errors = sum(random.random() < chance for _ in range(CALLS_PER_SESSION)) / CALLS_PER_SESSION
    usd = random.uniform(0.001, 0.003)
    return evidence.Unit(variant, usd, {
        ("gateway", "halo.api.error_rate"): errors,
        ("gateway", "halo.latency.p95_ms"): random.gauss(1800, 200),
        ("cli", "halo.edit.accept_rate"): random.betavariate(14, 6),
        ("cli", "halo.cost.usd_per_session"): usd,
        ("cli", "error_rate"): errors})


def add_earlier_sessions(store: evidence.Evidence) -> None:
    """The controller's first tick finds these, which are too few for a verdict."""
    for experiment, treated, others in (("medium-2", 300, 2700), ("large-2", 12, 48)):
        for variant in [experiment] * treated + ["control"] * others:
            store.add(experiment, session(variant))


class Gateway:
    def __init__(self, operator: clients.Client, store: evidence.Evidence,
                 users: list[str]) -> None:
        """The first user has an agent that spends without end."""
        self.client = operator.with_token_of("gateway-token")
        self.flags = operator.with_new_service_token("gateway", "flags", "It asks for variants.")
        self.store, self.users = store, users
        self.version, self.killed = -1, set[str]()
        self.refused: set[str] = set()
        self.said_usd: float | None = None
        self.next_rise = 5.0
        pathlib.Path("kill.pub").write_text(self.client.call("/enroll/killswitch.pub"))

    def step(self) -> None:
        self.read_kills()
        records = []
        for user in (self.users[0], *random.sample(self.users[1:], 3)):
            ring = next((flag["metadata"].get("ring", "") for flag in self.flags_of(user)), "")
            if self.is_within_budgets(user, ring):
                usd = sum(self.play_session() for _ in range(SESSIONS_PER_TURN))
                usd += random.uniform(0.6, 0.8) if user == self.users[0] else 0
                records.append({"subject": user, "ring": ring, "usd": usd})
        self.report(records)

    def report(self, records: list[dict[str, Any]]) -> None:
        self.client.call("/api/v1/gateway/budget/usage", {"batch": uuid.uuid4().hex, "records": [
            {**record, "tokens": int(record["usd"] * TOKENS_PER_USD)} for record in records]})

    def flags_of(self, user: str) -> Any:
        asked = {"context": {"targetingKey": user}}
        return self.flags.call("/ofrep/v1/evaluate/flags", asked)["flags"]

    def play_session(self) -> float:
        """Returns what the session has cost."""
        unit = session("")
        for flag in self.flags_of(uuid.uuid4().hex):
            is_experiment = isinstance(flag["value"], str) and flag["reason"] == "SPLIT"
            if is_experiment and flag["key"] not in self.killed:
                unit = session(flag["value"])
                self.store.add(flag["key"], unit)
        return unit.usd

    def read_kills(self) -> None:
        signed = self.client.call("/api/v1/gateway/killswitch")
        payload = base64.b64decode(signed["payload"])
        kills = json.loads(payload)
        if kills["version"] == self.version:
            return
        pathlib.Path("kills").write_bytes(b"halo-killswitch-v1\n" + payload)
        pathlib.Path("kills.sig").write_bytes(base64.b64decode(signed["signature"]))
        if subprocess.run(VERIFY.split(), capture_output=True, check=False).returncode != 0:
            raise OSError("the kill list has a wrong signature")
        killed = set(kills["experiments"])
        for name in killed - self.killed:
            roles.say("gateway", f"{name} is killed, so it gets no more traffic.")
        for name in self.killed - killed:
            roles.say("gateway", f"{name} is no longer killed.")
        self.version, self.killed = kills["version"], killed

    def is_within_budgets(self, user: str, ring: str) -> bool:
        counters = self.client.call(
            "/api/v1/gateway/budget/check", {"subject": user, "ring": ring})["budgets"]
        for counter in counters:
            if counter["budget"] == "company":
                self.say_spend(counter["spentUSD"])
        full = [counter["budget"] for counter in counters if counter["action"] == "enforce" and any(
            0 < counter.get(f"limit{unit}", 0) <= counter[f"spent{unit}"]
            for unit in ("USD", "Tokens"))]
        if not full:
            self.refused.discard(user)
        elif user not in self.refused:
            self.refused.add(user)
            roles.say("gateway", f"{user} has used up the budget {full[0]}, and is refused.")
        return not full

    def say_spend(self, usd: float) -> None:
        """Each line takes a larger rise than the one before."""
        if self.said_usd is None or usd < self.said_usd:
            self.said_usd = usd
        elif usd >= self.said_usd + self.next_rise:
            roles.say("gateway", f"Spend has risen from ${self.said_usd:,.2f} to ${usd:,.2f}.")
            self.said_usd, self.next_rise = usd, self.next_rise * 2
