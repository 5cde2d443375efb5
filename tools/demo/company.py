"""Gives the demo's server a small, made-up company, and plays its people and scripts."""

import itertools
import random
from collections.abc import Iterator
from typing import Any

import adapters
import clients
import evidence
import files
import gateway
import laptops
import roles

CLUSTERS = clients.RESOURCES + "/clusters"
NAMES = ("Ada Bruno Chen Dana Emre Farah Gus Hana Ivan Jonas Kofi Lena Mateo Noor Olga Priya "
         "Quinn Rosa Sven Tariq Uma Vera Wei Yara").split()
DEVELOPERS = [f"{name.lower()}@example.com" for name in NAMES]
TEAMS = (*files.TENANTS, "mobile")
REQUESTS = (
    ("model", "large", "I want to compare both models in code review."),
    ("mcp-server", "tickets", "The agent should read the ticket that it works on."),
    ("ring-opt-in", "early", "I maintain our plugins and must try new versions first."),
    ("model", "large", "The default model cannot hold our database migration."),
)
STEP_SECONDS = 2


def add_cluster(client: clients.Client, name: str, region: str, nodes: int) -> Any:
    return client.call(CLUSTERS, {"kind": "Cluster", "name": name, "labels": {"region": region},
                                  "spec": {"nodes": nodes, "version": "4.19"}})


def add_directory(provider: clients.Client) -> None:
    """Does what an identity provider does. One user has left the company."""
    def create(kind: str, **attributes: object) -> object:
        attributes["schemas"] = [f"urn:ietf:params:scim:schemas:core:2.0:{kind}"]
        return provider.call(f"/scim/v2/{kind}s", attributes)["id"]

    members = [{"value": create("User", userName=user, displayName=name)}
               for user, name in zip(DEVELOPERS, NAMES)]
    create("User", userName="zeno@example.com", displayName="Zeno", active=False)
    for n, team in enumerate(TEAMS):
        create("Group", displayName=team, members=members[n::len(TEAMS)])


def add_laptops(operator: clients.Client) -> list[laptops.Laptop]:
    owners = {"laptop": operator, **{f"{name.lower()}-laptop": operator.with_session(user)
                                     for user, name in zip(DEVELOPERS, NAMES)}}
    fleet = [laptops.Laptop(user, name, files.release_digest()) for name, user in owners.items()]
    fleet[4].state["drift"] = ["/etc/claude-code/managed-settings.json"]
    fleet[9].state.update(digest="sha256:" + "5e" * 32, lastError="The disk is full.")
    for laptop in fleet:
        laptop.report()
    return fleet


def add_requests(operator: clients.Client) -> None:
    filed = [operator.with_session(user).call(
        "/api/v1/requests", {"kind": kind, "item": item, "justification": why})
        for user, (kind, item, why) in zip(DEVELOPERS, REQUESTS)]
    operator.call(f"/api/v1/requests/{filed[0]['id']}/deny", {"note": "Wait for the canary."})


def revoke_agent(operator: clients.Client) -> None:
    operator.call("/api/v1/revocations", {
        "subject": "agent:release-notes", "reason": "Its credential was in a build log."})


def story(script: clients.Client, staging: Any) -> Iterator[None]:
    """Plays a deployment script. Each `yield` waits for one step."""
    asia = add_cluster(script, "asia-prod", "asia", 12)
    roles.say("script", "It has created Cluster asia-prod.")
    yield from itertools.repeat(None, 3)
    try:
        script.with_reason("The cleanup job took it for unused.").call(
            staging["href"], method="DELETE")
        roles.say("script", "It has deleted Cluster staging by mistake.")
    except clients.Refused as refusal:
        roles.say("script", f"It could not delete Cluster staging: {refusal}")
    while True:
        yield from itertools.repeat(None, 60)
        try:
            spec = script.call(asia["href"])["spec"]
            nodes = random.choice([n for n in range(8, 25) if n != spec.get("nodes")])
            script.with_reason("The load has changed.").call(
                asia["href"], {"spec": {**spec, "nodes": nodes}}, "PATCH")
            roles.say("script", f"It has scaled Cluster asia-prod to {nodes} nodes.")
        except OSError:
            pass  # The visitor may have deleted the cluster, and may restore it.


class Company:
    def __init__(self, operator: clients.Client, store: evidence.Evidence, console: str) -> None:
        """Makes all that is there before the visitor comes."""
        self.operator = operator
        add_directory(operator.with_token_of("scim-token"))
        self.laptops = add_laptops(operator)
        add_requests(operator)
        revoke_agent(operator)
        operator.call("/api/v1/toggles/docs-search/kill", {"reason": "The search index is down."})
        self.adapters = adapters.Adapters(operator, console)
        payments, search = (operator.with_new_service_token(
            f"{team}-deploy", "editor", "It manages the team's clusters.", owner=team,
            tenant={"team": team}, kinds=["Cluster", "NodePool"]) for team in files.TENANTS)
        europe = add_cluster(payments, "europe-prod", "europe", 40)
        for name in ("general", "gpu"):
            payments.call(europe["href"] + "/nodepools",
                          {"kind": "NodePool", "name": name, "spec": {"nodes": 20}})
        add_cluster(search, "america-prod", "america", 60)
        add_cluster(search, "indexer", "europe", 16)
        add_cluster(payments, "load-test", "europe", 250)
        self.story = story(payments, add_cluster(payments, "staging", "europe", 3))
        self.adapters.settle()
        self.gateway = gateway.Gateway(operator, store, DEVELOPERS)
        self.gateway.report([{"usd": 8200}] + [
            {"subject": user, "usd": usd}
            for user, usd in zip(DEVELOPERS, (42.5, 41.75, 28.4, 17.1, 9.65, 2.3))])

    def come_alive(self) -> None:
        roles.every(STEP_SECONDS, "script", lambda: next(self.story, None))
        roles.every(STEP_SECONDS, "adapters", self.adapters.step)
        roles.every(STEP_SECONDS, "gateway", self.gateway.step)
        turns = itertools.cycle(self.laptops)
        roles.every(STEP_SECONDS, "laptops", lambda: next(turns).report())
        # A revocation lapses after an hour.
        roles.every(3600, "operator", lambda: revoke_agent(self.operator))
