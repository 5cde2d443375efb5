"""Fills the demo's server with a small, made-up company."""

import datetime

import clients
import files

ADAPTERS = ("validation", "dns", "pullsecret", "hypershift")
CLUSTERS = "/api/hyperfleet/v1/clusters"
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


def populate(operator: clients.Client) -> list[clients.Laptop]:
    """Returns the laptops. The rest is made only in the first run."""
    is_first_run = not operator.call("/api/v1/devices")
    developers = [clients.with_session(operator.url, f"dev{n:02}@example.com") for n in range(24)]
    owners = {"laptop": operator, **{f"laptop-{n:02}": user for n, user in enumerate(developers)}}
    laptops = [clients.Laptop(user, name, files.release_digest()) for name, user in owners.items()]
    laptops[4].state["drift"] = ["/etc/claude-code/managed-settings.json"]
    laptops[9].state.update(digest="sha256:" + "5e" * 32, lastError="The disk is full.")
    for laptop in laptops:
        laptop.report()
    if is_first_run:
        add_clusters(operator)
        for user, (kind, item, why) in zip(developers, REQUESTS):
            user.call("/api/v1/requests", {"kind": kind, "item": item, "justification": why})
        operator.call("/api/v1/toggles/docs-search/kill", {"reason": "The search index is down."})
    return laptops
