"""Generates people, and policies for them. Some have errors with which a server still serves."""

import json
import pathlib
import random
from collections.abc import Sequence
from typing import Any, TypeVar

Json = dict[str, Any]
Item = TypeVar("Item")

GROUPS = ["eng", "contractors", "platform", "on call", "Ärzte"]
UNNAMED_GROUPS = ["all-staff", "chess"]
# No group has this name: the test takes a group as named if its name occurs in the policy.
OWNER = "tools-team"
ADDRESSES = ["al@example.com", "Bo@Example.com", "cy+ci@example.com", "zoë@example.com", "1004"]
RINGS = ["team", "canary", "ga"]
MODELS = ["default", "large"]
HARNESSES = ["claude-code", "codex"]
ACTORS = ["planner", "reviewer", "tester"]
SKILLS = ["quote", "refund"]


class Random(random.Random):
    blank_rate = 0.0

    def chance(self, probability: float) -> bool:
        return self.random() < probability

    def some(self, items: Sequence[Item], least: int = 1) -> list[Item]:
        return self.sample(items, self.randint(least, min(3, len(items))))

    def optional(self, **members: Any) -> Json:
        return {name: value for name, value in members.items() if self.chance(0.5)}

    def filters(self, **choices: Sequence[str]) -> Json:
        """Optional lists. Some are empty, as a template leaves them."""
        return self.optional(**{name: [] if self.chance(self.blank_rate) else self.some(items)
                                for name, items in choices.items()})


class Policy:
    def __init__(self, rng: Random, issuer: str) -> None:
        self.rng = rng
        rng.blank_rate = rng.choice([0, 0.1, 0.2, 0.2])
        self.people = {user: rng.some(GROUPS + UNNAMED_GROUPS, 0) for user in
                       [*rng.sample(ADDRESSES, 3), f"u{rng.randrange(10**6)}@example.com"]}
        self.toggles = {f"toggle-{i}": self.make_toggle() for i in range(8)}
        self.experiments = {f"trial-{ring}": self.make_experiment(ring) for ring in RINGS}
        self.budgets = [self.make_budget(f"budget-{i}") for i in range(4)]
        self.actors = {name: rng.filters(harnesses=HARNESSES, groups=GROUPS, models=MODELS)
                       for name in ACTORS}
        self.remotes = {name: rng.filters(skills=SKILLS, rings=RINGS, units=["unit"])
                        for name in ("pay", "search")}
        self.workload_match = {"repository": rng.choice(["acme/*", "acme/app"]),
                               **rng.optional(ref=rng.choice(["ma[a-m]?", "release/*"]))}
        self.root = self.make_root(issuer)
        self.documents: dict[str, Json] = {
            "Gateway": {"gateway": {
                "baseURL": "https://gateway.example.com", "budgets": self.budgets,
                "upstreams": {"main": {"url": "https://models.example.com", "kind": "anthropic"}},
                "models": {name: {"upstream": "main", "model": name} for name in MODELS}}},
            "Profile": {"base": {"harnesses": {"claude-code": {"version": "2.1.0"}},
                                 "models": {"default": "default", "allowed": MODELS}}},
            "Unit": {"unit": {"owners": [OWNER], "members": {"groups": rng.some(GROUPS)},
                              "overlay": {"agents": {"maxDepth": 1}}}},
            "Ring": {name: self.make_ring(name) for name in RINGS},
            "Toggle": self.toggles, "Experiment": self.experiments}

    def make_root(self, issuer: str) -> Json:
        rng = self.rng
        return {
            "org": "acme",
            "identity": {"adminGroups": [rng.choice(GROUPS)], "roles": rng.filters(
                viewer=GROUPS, operator=GROUPS, approver=GROUPS, auditor=GROUPS)},
            "selfService": {"enabled": True, "launchers": ["laptop"],
                            "requestable": rng.some(["model", "ring-opt-in"], 0)},
            "workloads": {
                "audience": "halo",
                "issuers": [{"name": "ci", "url": issuer, "tenantClaim": "repository"}],
                "rules": [{"name": "jobs", "issuer": "ci", "match": self.workload_match,
                           "subject": "workload:ci:{repository}", **rng.filters(groups=GROUPS)}]},
            "agents": {
                **rng.optional(maxDepth=rng.randint(0, 3), allowedModels=MODELS),
                "actors": [{"name": "helper"},
                           *({"name": name, **lists} for name, lists in self.actors.items())],
                "remote": [{"name": name, "cardURL": f"https://{name}.example.com/card",
                            "digest": "sha256:" + "a" * 64, **lists}
                           for name, lists in self.remotes.items()]}}

    def make_ring(self, name: str) -> Json:
        rng = self.rng
        members = {**rng.filters(groups=GROUPS, users=ADDRESSES[RINGS.index(name)::3]),
                   **rng.optional(percent=rng.choice([0, 0.5, 25, 50]), optIn=True)}
        return {"order": RINGS.index(name), "profile": "base",
                "membership": {"default": True} if name == "ga" else members,
                **rng.optional(posture=rng.choice(["off", "warn", "enforce"]))}

    def make_toggle(self) -> Json:
        rng = self.rng
        rules = [{**rng.filters(rings=RINGS, groups=GROUPS, users=list(self.people)),
                  **rng.optional(percent=rng.choice([0, 33.3, 80, 100])),
                  **rng.choice([{}, {"effect": "on"}, {"effect": "off"}, {"effect": "off"}])}
                 for _ in range(rng.randint(0, 3))]
        return {"owner": OWNER, "expires": "2999-01-01", "axis": "client", "rules": rules,
                "default": rng.chance(0.5),
                "client": {"harnesses": {"claude-code": {"env": {"FEATURE": "1"}}}}}

    def make_experiment(self, ring: str) -> Json:
        rng = self.rng
        days = None if rng.chance(3 * rng.blank_rate) else rng.choice([0, 14])
        route = {"default": {"upstream": "main", "model": "large"}}
        return {
            "type": rng.choice(["ab", "canary"]), "axis": "traffic", "rings": [ring],
            "status": rng.choice(["running"] * 4 + ["draft", "paused", "concluded"]),
            "variants": [{"name": "control", "control": True, "weight": rng.choice([0.5, 50, 90])},
                         {"name": "new", "routes": route, "weight": rng.choice([0, 1, 50])}],
            "metrics": {"primary": {"metric": "halo.api.error_rate", "direction": "decrease"}},
            "stopping": rng.optional(method="fixed", alpha=0.05, minSamples=rng.choice([0, 100]),
                                     maxDays=days, maxSpendUSD=0),
            **rng.optional(salt=str(rng.random()))}

    def make_budget(self, name: str) -> Json:
        """The windows are rolling, so that midnight changes no answer."""
        rng = self.rng
        scope = rng.choice(["user", "group", "ring", "org"])
        usd: Json = {"limitUSD": rng.choice([0.5, 5, 50])}
        tokens: Json = {"limitTokens": rng.choice([9, 9000])}
        return {"name": name, "scope": scope, "window": "rolling",
                "period": rng.choice(["1h", "24h", "7d"]),
                **rng.filters(groups=GROUPS, rings=RINGS),
                **({"groups": rng.some(GROUPS)} if scope == "group" else {}),
                **rng.choice([usd, tokens, usd | tokens] * 2 + [usd | {"limitTokens": 0}]),
                **rng.choice([*[{"action": "warn"}] * 2, *[{"action": "enforce"}] * 3])}

    def write(self, folder: pathlib.Path) -> None:
        folder.mkdir()
        (folder / "halos.yaml").write_text(json.dumps(self.root))
        for kind, named in self.documents.items():
            (folder / kind).mkdir()
            (folder / kind / "all.yaml").write_text("\n---\n".join(
                json.dumps({"apiVersion": "halos.dev/v1", "kind": kind, "name": name, **fields})
                for name, fields in named.items()))
