"""The adapter `provisioner` of the kind Database. Set HALO_SERVER and an adapter's HALO_TOKEN."""

import json
import os
from typing import Any
from urllib.request import Request, urlopen

PENDING = "search=status.conditions.Reconciled%3D'False'"


def call(path: str, method: str = "GET", body: object = None) -> Any:
    request = Request(os.environ["HALO_SERVER"] + path, method=method,
                      headers={"Authorization": "Bearer " + os.environ["HALO_TOKEN"]})
    return urlopen(request, json.dumps(body).encode() if body else None, timeout=60)


# A watch sends an id at its start, with each event, and at least every 15 seconds.
for line in call(f"/api/v1/watch?kind=Database&{PENDING}"):
    cursor = "" if line.startswith(b"id:") else None
    while cursor is not None:
        page = json.load(call(f"/api/hyperfleet/v1/databases?{PENDING}&cursor={cursor}"))
        cursor = page.get("next_cursor")
        for database in page["items"]:
            seen = {c["type"]: c["observed_generation"] for c in database["status"]["conditions"]}
            paused = database.get("labels", {}).get("halo/paused") == "true"
            if paused or seen.get("ProvisionerSuccessful") == database["generation"]:
                continue
            deleted = ["Finalized"] if "deleted_time" in database else []
            # Make or remove the real thing here. It must be safe to do that twice.
            # Name it after the id, because two teams can use one name.
            print("removing" if deleted else "making", database["name"], database["spec"])
            done = [{"type": name, "status": "True"}
                    for name in ["Available", "Applied", "Health", *deleted]]
            call(database["href"] + "/statuses", "PUT", {
                "adapter": "provisioner", "observed_generation": database["generation"],
                "conditions": done}).close()
