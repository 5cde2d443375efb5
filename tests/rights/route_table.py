"""Says who may call each route; everybody else must get 401 or 403. callers.py makes the callers.

This table states what the manual promises. Never generate it from the server.
"""

ADMIN_PEOPLE = {"operators-token", "operators-session", "session:admin"}
ADMINS = ADMIN_PEOPLE | {"token:admin"}
OPERATORS = ADMINS | {"session:operator", "token:operator"}
AUDITORS = ADMINS | {"session:auditor", "token:auditor"}
READERS = OPERATORS | {"session:viewer", "token:viewer", "session:approver", "token:approver"}
SESSIONS = {"operators-session", "session", "session:viewer", "session:operator", "session:admin",
            "session:approver", "session:auditor", "member:viewer", "member:editor"}
PEOPLE = SESSIONS | {"operators-token"}
LOGGED_IN = PEOPLE | READERS | AUDITORS

EDITORS = ADMINS | {"issuer", "member:editor", "token:editor", "team-token:editor"}
REPORTERS = ADMINS | {"issuer", "issuer:system", "token:adapter", "team-token:adapter"}
RESOURCE_READERS = READERS | EDITORS | REPORTERS | {
    "member:viewer", "team-token:viewer", "kind-token:viewer"}

DEVICES = {"device", "proxied-device"}
FLAG_READERS = LOGGED_IN | DEVICES | {"token:flags", "gateway", "workload", "agent"}
EVERYBODY = RESOURCE_READERS | FLAG_READERS | {
    "none", "wrong-token", "wrong-cookie", "revoked-token", "issuer:no-tenant", "enrollment",
    "fleet", "scim"}

# KIND stands for each of these. A path without a leading slash is below /api/v1/.
COLLECTIONS = ["resources", "databases", "backups", "databases/{parent_id}/backups"]

# A line has methods and then paths.
TABLE: list[tuple[set[str], str]] = [
    (RESOURCE_READERS, """
        GET KIND KIND/{id} KIND/{id}/history KIND/{id}/statuses
        GET /api/hyperfleet/v1/resources/removed watch search kinds tenants pending-resources
        GET kinds/{kind} /api/hyperfleet/v1/resources/{id}/pause"""),
    (EDITORS, """
        POST KIND KIND/{id}/revert KIND/{id}/restore undo
        POST /api/hyperfleet/v1/resources/{id}/pause /api/hyperfleet/v1/resources/{id}/resume
        PATCH,DELETE KIND/{id}"""),
    (REPORTERS, """
        PUT,POST KIND/{id}/statuses
        PUT /api/hyperfleet/v1/resources/{id}/pause/confirmation
        PUT,DELETE leases/{name}"""),
    (ADMINS | {"issuer"}, "POST KIND/{id}/force-delete"),

    (LOGGED_IN | RESOURCE_READERS | {"token:flags"}, "GET me capabilities"),
    (LOGGED_IN, "GET whoami harnesses catalog changes requests me/devices"),
    (PEOPLE, """
        POST launch/{launcher} me/enrollments me/devices/{id}/revoke
        POST requests requests/{id}/withdraw"""),
    (SESSIONS, "POST cli-logins/lookup cli-logins/confirm cli-logins/deny"),
    (READERS, """
        GET policy toggles toggles/{name} experiments experiments/{name} experiments/{name}/history
        GET rollouts rollouts/{name} rollouts/{name}/approvals freeze killswitch releases effects
        GET fleet devices devices/{id} users users/{id} summary reach budgets recovery store
        GET directory directory/users directory/users/{id}
        GET directory/groups directory/groups/{id} directory/groups/{id}/members"""),
    (OPERATORS, """
        POST experiments/{name}/kill experiments/{name}/unkill experiments/{name}/status
        POST toggles/{name}/kill toggles/{name}/unkill"""),
    (ADMIN_PEOPLE | {"session:approver"},
     "POST requests/{id}/approve requests/{id}/deny rollouts/{name}/approve"),
    (AUDITORS, "GET audit audit/sinks"),
    (ADMINS, """
        PUT,DELETE kinds/{kind}
        GET streams streams/{name}/records transactions/{tx} replicas routes
        GET revocations service-tokens backlog
        POST revocations service-tokens/{id}/revoke devices/{id}/revoke users/{id}/revoke-sessions
        POST freeze toggles/{name}/propose budgets/{name}/correct recovery/dismiss"""),
    (ADMIN_PEOPLE, """
        GET users/erase/{id}
        POST users/erase users/erase/{id}/confirm
        POST service-tokens recovery/apply recovery/confirm recovery/save"""),
    ({"operators-token"}, "POST login-links"),

    (FLAG_READERS, "POST /ofrep/v1/evaluate/flags /ofrep/v1/evaluate/flags/{key}"),
    ({"gateway"}, """
        GET gateway/killswitch gateway/killswitch/watch gateway/posture gateway/directory
        POST gateway/budget/check gateway/budget/usage gateway/dlp/events"""),
    ({"proxied-device"}, "* gateway/check"),
    (DEVICES, "GET fleet/ring fleet/killswitch fleet/killswitch/watch"),
    (DEVICES | {"fleet"}, "POST fleet/report"),
    ({"enrollment"}, "POST enroll"),
    ({"workload", "agent"}, "POST agents/egress"),
    ({"scim"}, """
        GET,POST /scim/v2/Users /scim/v2/Groups
        GET,PUT,PATCH,DELETE /scim/v2/Users/{id} /scim/v2/Groups/{id}
        GET /scim/v2/ServiceProviderConfig /scim/v2/Schemas
        GET /scim/v2/Schemas/urn:ietf:params:scim:schemas:core:2.0:User
        GET /scim/v2/Schemas/urn:ietf:params:scim:schemas:core:2.0:Group
        GET /scim/v2/ResourceTypes /scim/v2/ResourceTypes/User /scim/v2/ResourceTypes/Group"""),

    (EVERYBODY, """
        GET / openapi.json openapi.yaml
        GET /api/hyperfleet /api/hyperfleet/v1/openapi /api/hyperfleet/v1/openapi.html
        GET /enroll.sh /enroll.ps1 /enroll/release.pub /enroll/killswitch.pub
        GET /auth/methods /auth/login /auth/callback
        POST /auth/callback /auth/token /auth/logout /auth/cli/start /auth/cli/poll
        POST token/exchange /oauth/token
        OPTIONS /ofrep/v1/evaluate/flags /ofrep/v1/evaluate/flags/{key}"""),
    # A link needs its code and the server's own machine, whatever the caller's credential.
    (set(), "GET /auth/link"),
]


def full_paths(path: str) -> list[str]:
    if path.startswith("KIND"):
        return [path.replace("KIND", f"/api/hyperfleet/v1/{each}") for each in COLLECTIONS]
    return [path if path.startswith("/") else f"/api/v1/{path}"]


def rows() -> list[tuple[str, set[str]]]:
    """Returns each route, as in `GET /api/v1/me`, with its callers."""
    return [(f"{method} {full}", callers) for callers, text in TABLE
            for methods, *paths in map(str.split, text.strip().splitlines())
            for method in methods.split(",") for path in paths for full in full_paths(path)]
