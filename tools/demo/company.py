"""Fills the demo's server with a small, made-up company."""

import datetime
import pathlib
import uuid

import clients
import files

ADAPTERS = ("validation", "dns", "pullsecret", "hypershift")
CLUSTERS = "/api/hyperfleet/v1/clusters"
DEVELOPERS = [f"dev{n:02}@example.com" for n in range(24)]
TEAMS = ("payments", "search", "mobile")
REQUESTS = (
    ("mcp-server", "tickets", "The agent should read the ticket that it works on."),
    ("model", "large", "The default model cannot hold our database migration."),
    ("model", "large", "I want to compare both models in code review."),
)


def add_clusters(operator: clients.Client) -> None:
    """The last two clusters still wait for some of their adapters."""
    done = {"europe-prod": 4, "america-prod": 4, "staging": 4, "asia-prod": 3, "load-test": 1}
    for name, adapters in done.items():
        cluster = operator.call(CLUSTERS, {"kind": "Cluster", "name": name, "spec": {"nodes": 3}})
        for adapter in ADAPTERS[:adapters]:
            operator.call(cluster["href"] + "/statuses", {
                "adapter": adapter,
                "observed_generation": 1,
                "observed_time": datetime.datetime.now(datetime.timezone.utc).isoformat(),
                "conditions": [{"type": condition, "status": "True"}
                               for condition in ("Available", "Applied", "Health")]})


def add_directory(url: str) -> None:
    """Does what an identity provider does. One user has left the company."""
    provider = clients.with_token(url, pathlib.Path("scim-token").read_text())

    def create(kind: str, **attributes: object) -> object:
        attributes["schemas"] = [f"urn:ietf:params:scim:schemas:core:2.0:{kind}"]
        return provider.call(f"/scim/v2/{kind}s", attributes)["id"]

    members = [{"value": create("User", userName=name, displayName=f"Developer {n}")}
               for n, name in enumerate(DEVELOPERS)]
    create("User", userName="former@example.com", displayName="Former Developer", active=False)
    for n, team in enumerate(TEAMS):
        create("Group", displayName=team, members=members[n::len(TEAMS)])


def add_spend(url: str) -> None:
    """Does what a gateway does. The first developer is over the daily limit."""
    gateway = clients.with_token(url, pathlib.Path("gateway-token").read_text())
    gateway.call("/api/v1/gateway/budget/usage", {"batch": uuid.uuid4().hex, "records": [
        {"subject": name, "usd": usd, "tokens": int(usd * 90_000)}
        for name, usd in zip(DEVELOPERS, (51.2, 43.75, 28.4, 17.1, 9.65, 2.3))]})


def populate(operator: clients.Client) -> list[clients.Laptop]:
    """Returns the laptops. The rest is made only in the first run."""
    is_first_run = not operator.call("/api/v1/devices")
    developers = [clients.with_session(operator.url, name) for name in DEVELOPERS]
    owners = {"laptop": operator, **{f"laptop-{n:02}": user for n, user in enumerate(developers)}}
    laptops = [clients.Laptop(user, name, files.release_digest()) for name, user in owners.items()]
    laptops[4].state["drift"] = ["/etc/claude-code/managed-settings.json"]
    laptops[9].state.update(digest="sha256:" + "5e" * 32, lastError="The disk is full.")
    for laptop in laptops:
        laptop.report()
    if is_first_run:
        add_clusters(operator)
        add_directory(operator.url)
        add_spend(operator.url)
        for user, (kind, item, why) in zip(developers, REQUESTS):
            user.call("/api/v1/requests", {"kind": kind, "item": item, "justification": why})
        operator.call("/api/v1/toggles/docs-search/kill", {"reason": "The search index is down."})
    return laptops
