"""Generates a team's requests. Both teams use the same user, names, labels and retry keys."""

import json
import random
import urllib.parse
from typing import NamedTuple

from team_server import API

from decision_policies import Json

USER = "ann@example.com"
NAMES = ["main", "copy", "logs", "mail", "shop", "test"]
SEARCHES = ["name = 'main'", "labels.tier = 'gold'", "spec.size > 1", "not spec.size = 1",
            "name = 'copy' or labels.tier = 'iron'", "status.conditions.Reconciled = 'False'"]


class Request(NamedTuple):
    action: str
    caller: str
    method: str
    path: str
    body: str = ""
    headers: Json = {}


def with_query(path: str, **parameters: object) -> str:
    return f"{path}?{urllib.parse.urlencode(parameters)}"


class Team:
    """`own` and `foreign` hold the last known state of each resource that the teams have made."""

    def __init__(self, rng: random.Random, own: dict[str, Json], foreign: dict[str, Json]) -> None:
        self.rng, self.own, self.foreign = rng, own, foreign

    def target(self, kind: str = "", is_deleted: bool = False) -> Json:
        known = self.foreign if self.rng.random() < 0.3 else self.own
        of_kind = [one for one in known.values() if kind in ("", one["kind"])]
        fitting = [one for one in of_kind if ("deleted_time" in one) == is_deleted]
        return self.rng.choice(fitting if fitting and self.rng.random() < 0.9 else of_kind)

    def href(self, resource: Json) -> str:
        return str(self.rng.choice([resource["href"], f"{API}/resources/{resource['id']}"]))

    def contents(self, kind: str) -> Json:
        contents: Json = {"spec": {"size": self.rng.randint(1, 3)},
                          "labels": {"tier": self.rng.choice(["gold", "iron"])}}
        if kind == "Database" and self.rng.random() < 0.4:
            contents["references"] = {"source": [{"kind": kind, "id": self.target(kind)["id"]}]}
        return contents

    def write(self) -> Request:
        rng = self.rng
        live, deleted = self.target(), self.target(is_deleted=True)
        reported = rng.choice([live, deleted])
        editor = rng.choice(["member", "editor", "issuer"])
        choices: list[tuple[str, str, str, str, Json | None]] = [
            *2 * [("create", editor, "POST", path,
                   {"kind": kind, "name": rng.choice(NAMES), **self.contents(kind)})
                  for kind, path in (("Database", f"{API}/databases"),
                                     ("Backup", self.target("Database")["href"] + "/backups"))],
            *2 * [("patch", editor, "PATCH", self.href(live), self.contents(live["kind"])),
                  ("delete", editor, "DELETE", self.href(live), None)],
            ("force-delete", "issuer", "POST", self.href(deleted) + "/force-delete",
             {"reason": "r"}),
            ("revert", editor, "POST", self.href(live) + "/revert", {"generation": 1}),
            ("restore", editor, "POST", self.href(deleted) + "/restore", None),
            ("report", "adapter", "PUT", self.href(reported) + "/statuses", {
                "adapter": "dns", "observed_generation": reported["generation"], "conditions": [
                    {"type": name, "status": rng.choice(["True", "True", "False"])}
                    for name in ("Available", "Applied", "Health", "Finalized")]}),
            ("undo", editor, "POST", "/api/v1/undo", {"actor": USER, "since": 1, "reason": "r"}),
        ]
        action, caller, method, path, body = rng.choice(choices)
        if rng.random() < (0.7 if action == "undo" else 0.15):
            action, path = "preview", with_query(path, dryRun="All")
        headers = {"Idempotency-Key": f"key-{rng.randrange(200)}"} if rng.random() < 0.5 else {}
        if rng.random() < 0.1:
            headers |= rng.choice([{"If-Match": '"1"'}, {"X-Halo-Tenant": "team=web"},
                                   {"X-Team": "pay"}, {"X-System": "true"}])
        return Request(action, caller, method, path, json.dumps(body) if body else "", headers)

    def read(self) -> Request:
        rng = self.rng
        one, database = self.target(is_deleted=rng.random() < 0.4), self.target("Database")
        collection = rng.choice([f"{API}/resources", f"{API}/databases", f"{API}/backups",
                                 database["href"] + "/backups"])
        word = rng.choice([one["name"], one["id"]])
        filters: list[Json] = [{}, {"name": word}, {"owner_id": database["id"]}]
        action, path = rng.choice([
            ("list", with_query(collection, size=3, page=rng.randint(1, 2))),
            ("list", with_query(collection, size=3, order="name desc", cursor="")),
            ("search", with_query(collection, search=rng.choice(SEARCHES))),
            ("search", with_query(collection, search=rng.choice(
                [f"id = '{one['id']}'", f"owner_id = '{database['id']}'"]))),
            ("referrers",
             with_query(f"{API}/databases", ref_type="source", ref_target_id=database["id"])),
            ("get", self.href(one)),
            ("history", with_query(self.href(one) + "/history", limit=2)),
            ("statuses", self.href(one) + "/statuses"),
            ("removed", with_query(f"{API}/resources/removed", limit=2, **rng.choice(filters))),
            ("console search", with_query("/api/v1/search", q=word)),
            ("pending", with_query("/api/v1/pending-resources", limit=3)),
            ("counts", rng.choice(["/api/v1/kinds", "/api/v1/tenants"])),
            ("self", rng.choice(["/api/v1/me", "/api/v1/capabilities"])),
        ])
        caller = rng.choice(["member", "editor", "issuer", "adapter", "backups"])
        return Request(action, caller, "GET", path)
