"""Sends generated requests to one server, and notes what it decides.

No random draw depends on an answer, so one seed gives every server the same requests.
"""

import json
import re
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode

from builds import ROOT
from decision_policies import ACTORS, HARNESSES, MODELS, RINGS, SKILLS, Json, Policy, Random
from decision_servers import SECRETS, Answer, Server, bearer, session

GATEWAY = bearer(SECRETS["gateway"])
CLUSTERS = "/api/hyperfleet/v1/clusters"
JWT_TYPE = "urn:ietf:params:oauth:token-type:jwt"
SESSION_TYPE = "urn:halos:params:oauth:token-type:session"
CLIENT_IDS = ["al@example.com", "service-account:sentinel", "service-account:fleet:dns",
              "service-account:ci:0123456789abcdef", "system:serviceaccount:fleet:dns", "agent:7"]
PATHS = json.loads((ROOT / "docs/openapi/control-plane.json").read_text())["paths"]
# A new route can hide the user whose id is a word of its path.
ROUTE_WORDS = sorted({word for path in PATHS if path.startswith("/api/v1/users/")
                      for word in path.split("/")[4:] if "{" not in word})


class Decision(NamedTuple):
    kind: str
    given: Json  # The request, and the parts of the policy that it concerns.
    result: Any


def cookie(user: str, groups: list[str]) -> Json:
    return {"Cookie": f"halo_session={session(user, groups)}"}


class Requests:
    def __init__(self, server: Server, policy: Policy, seed: str) -> None:
        self.server, self.policy, self.rng = server, policy, Random(seed)
        self.call = server.call
        self.decisions: list[Decision] = []
        self.killed = self.rng.sample(list(policy.toggles), 2)

    def note(self, kind: str, result: Any, **given: Any) -> None:
        self.decisions.append(Decision(kind, given, result))

    def send_all(self) -> list[Decision]:
        for name in self.killed:
            kill = self.call(f"toggles/{name}/kill", {"reason": "x"})
            assert kill.status == 200, kill
        for step in (self.ask_assignments, self.use_roles, self.enroll, self.spend, self.delegate,
                     self.ask_enforcement, self.provision):
            for user, groups in self.policy.people.items():
                step(user, groups)
        self.run_commands()
        self.exchange_workload_tokens()
        self.change_resources()
        self.revoke_sessions()
        return self.decisions

    def note_toggle(self, name: str, decision: Json, **given: Any) -> None:
        self.note("toggle", {key: decision[key] for key in ("on", "rule")}, **given,
                  rules=self.policy.toggles[name]["rules"], is_killed=name in self.killed)

    def ask_assignments(self, user: str, groups: list[str]) -> None:
        query = urlencode({"user": user, "groups": ",".join(groups)})
        who = self.call(f"whoami?{query}")
        self.note("ring", who.pick("ring", "profile"), query=query)
        variants = {item["experiment"]: item.get("variant") for item in who.body["assignments"]}
        for name, experiment in self.policy.experiments.items():
            self.note("variant", variants.get(name), query=query, experiment=experiment)
        for name in self.policy.toggles:
            preview = self.call(f"toggles/{name}?{query}").body["preview"]
            self.note_toggle(name, preview["decision"], query=query)

    def use_roles(self, user: str, groups: list[str]) -> None:
        login = cookie(user, groups)
        me = self.call("me", headers=login)
        self.note("roles", me.pick("roles", "admin", "permissions", "ring"), groups=groups)
        self.note("groups", me.body["groups"], named=[
            group for group in groups
            if json.dumps(group) in json.dumps([self.policy.root, self.policy.documents])])
        reads = ["audit", "budgets", "devices", "fleet", "killswitch", "policy", "requests",
                 "revocations", "users", "whoami?user=other", "catalog", "directory", CLUSTERS]
        for path in self.rng.sample(reads, 5):
            self.note("access", self.call(path, headers=login).status, path=path, groups=groups)
        kind, item = self.rng.choice([("model", "large"), ("ring-opt-in", "canary")])
        for path, body in (("experiments/trial-team/unkill", {"reason": "x"}),
                           ("revocations", {"subject": "agent:retired", "reason": "x"}),
                           ("requests", {"kind": kind, "item": item, "justification": "x"})):
            self.note("access", self.call(path, body, login).status, path=path, groups=groups)

    def enroll(self, user: str, groups: list[str]) -> None:
        rng = self.rng
        history = []
        for _ in range(rng.randint(0, 2)):
            token = self.call("launch/laptop", {}, cookie(user, groups)).body["token"]
            config = self.call("enroll", {"token": token}, {}).body
            laptop = bearer(re.findall(r"deviceToken: (\S+)", config)[0])
            drift = ["settings.json"] if rng.chance(0.3) else []
            report = {"hostname": "laptop", "drift": drift,
                      **rng.optional(ring=rng.choice(RINGS), lastError="x", battery=80)}
            history.append({"report": rng.chance(0.8) and report, "revoked": rng.chance(0.2)})
            if history[-1]["report"]:
                self.note("report", self.call("fleet/report", report, laptop).status, body=report)
            if history[-1]["revoked"]:
                newest = self.call("me/devices", headers=cookie(user, groups)).body["devices"][-1]
                self.call(f"devices/{newest['device']['id']}/revoke", {})
            self.note("device", self.call("fleet/ring", headers=laptop).pick("ring", "subject"))
        posture = self.call(f"gateway/posture?subject={quote(user.lower())}", headers=GATEWAY)
        self.note("posture", posture.pick("compliant"), devices=history)

    def spend(self, user: str, groups: list[str]) -> None:
        rng = self.rng
        spender: Json = {**({"subject": user} if rng.chance(0.8) else {}), "groups": groups,
                         **rng.optional(ring=rng.choice(RINGS))}
        usd: Json = {"usd": rng.choice([0, 0.25, 4.999999999])}
        tokens: Json = {"tokens": rng.randrange(20)}
        amount = rng.choice([usd, tokens, usd | tokens])
        more: Json = rng.choice([{}, {"model": "large"}, {"latencyMs": 80, "requestId": "7"},
                                 {"groups": [*map(str, range(513)), *groups]}])
        # A batch counts once, so the plain record counts only where the first one was refused.
        for batch, record in ((user, spender | amount | more), (user, spender | amount),
                              ("odd", spender | {rng.choice(["cost", "token"]): 1})):
            sent = self.call("gateway/budget/usage", {"batch": batch, "records": [record]}, GATEWAY)
            self.note("usage", sent.status, body=record)
        self.note("budget check", self.call("gateway/budget/check", spender | more, GATEWAY).status,
                  body=spender | more)
        check = self.call("gateway/budget/check", spender | {"reserve": {"usd": 1, "tokens": 1}},
                          GATEWAY).body
        refusing = [item["budget"] for item in check["reservation"].get("refusedBy", [])]
        self.note("reservation", refusing, spender=spender, budgets=self.policy.budgets)
        cancel = {"reservation": check["reservation"].get("id", "")}
        self.call("gateway/budget/usage", {"batch": f"end {user}", "records": [cancel]}, GATEWAY)
        for budget in self.policy.budgets:
            counters = [{key: value for key, value in counter.items() if key != "resetAt"}
                        for counter in check["budgets"] if counter["budget"] == budget["name"]]
            self.note("counters", counters, spender=spender, budget=budget)

    def exchange(self, token: str, kind: str, **more: str) -> Answer:
        return self.call("token/exchange", {
            "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange",
            "subject_token": token, "subject_token_type": kind, **more}, {})

    def delegate(self, user: str, groups: list[str]) -> None:
        rng = self.rng
        person = session(user, groups)
        helper = self.exchange(person, SESSION_TYPE, actor_id="helper").body["access_token"]
        for parent, kind in ((person, SESSION_TYPE), (helper, JWT_TYPE)):
            form = {"actor_id": rng.choice(ACTORS), "actor_harness": rng.choice(HARNESSES),
                    **rng.optional(scope=f"model:{rng.choice(MODELS)}", expires_in="60")}
            self.note("delegation", self.exchange(parent, kind, **form).pick(
                "subject", "ring", "actors", "models"), form=form, groups=groups,
                lists=self.policy.actors[form["actor_id"]])
        for name, lists in self.policy.remotes.items():
            body = {**rng.choice([{"agent": name}, {"url": f"https://{name}.example.com/call"}]),
                    **rng.optional(skill=rng.choice(SKILLS), traceId="7")}
            self.note("egress", self.call("agents/egress", body, bearer(helper)).pick("allow"),
                      body=body, groups=groups, lists=lists)

    def ask_enforcement(self, user: str, groups: list[str]) -> None:
        headers = {"X-Halo-Subject": user, "X-Halo-Groups": ",".join(groups)}
        checked = self.call("gateway/check",
                            headers=headers | {"X-Halo-Gateway-Token": SECRETS["gateway"]})
        self.note("proxy check", checked.pick(), headers=headers)
        context = {"targetingKey": user, "groups": groups}
        for name, toggle in self.policy.toggles.items():
            flag = self.call(f"/ofrep/v1/evaluate/flags/{name}", {"context": context}, GATEWAY)
            self.note("flag", flag.pick("value"), context=context, rules=toggle["rules"])

    def provision(self, user: str, groups: list[str]) -> None:
        provider, is_active = bearer(SECRETS["scim"]), self.rng.chance(0.5)
        made = self.call("/scim/v2/Users", {"userName": user}, provider).body["id"]
        self.call("/scim/v2/Groups", {"displayName": f"of {user}", "members": [{"value": made}]},
                  provider)
        change = self.rng.choice([{"op": "Replace", "path": "active", "value": str(is_active)},
                                  {"op": "replace", "value": {"active": is_active}}])
        self.note("directory", [
            self.call(f"/scim/v2/Users/{made}", {"Operations": [change]}, provider, "PATCH").status,
            self.call(f"gateway/directory?subject={quote(user)}", headers=GATEWAY).body,
            self.call("me", headers=cookie(user, groups)).status], change=change)

    def run_commands(self) -> None:
        user, groups = self.rng.choice(list(self.policy.people.items()))
        who = ["--user", user, *(["--groups", ",".join(groups)] if groups else [])]
        variables = ["HALO_SERVER", "HALO_TOKEN"][:self.rng.randint(0, 2)]
        self.note("policy check", self.server.halo(["policy", "check", "."], variables).status,
                  documents=self.policy.documents)
        for words in (["toggle", "eval", *who], self.rng.choice(
                [["whoami", *who], ["toggle", "list"], ["exp", "list"], ["rollout", "list"]])):
            self.note("exit code", self.server.halo(words, variables).status, words=words,
                      variables=variables)
        variables = variables if "HALO_TOKEN" in variables else []
        for toggle in self.server.halo(["toggle", "eval", *who], variables).body["toggles"]:
            self.note_toggle(toggle["name"], toggle, words=who, variables=variables)

    def exchange_workload_tokens(self) -> None:
        for _ in range(4):
            claims = {"repository": self.rng.choice(["acme/app", "acme/Web", "acme/a/b", "x/app"]),
                      "ref": self.rng.choice(["main", "release/1"])}
            answer = self.exchange(self.server.site.token(sub="job", **claims), JWT_TYPE)
            self.note("workload", answer.pick("subject", "groups", "rule", "ring", "expires_in"),
                      claims=claims, match=self.policy.workload_match)

    def change_resources(self) -> None:
        rng, token = self.rng, self.server.site.token
        client = bearer(token(email=CLIENT_IDS[0]))
        tenants = [{"X-Org": "a"}] * 4 + [{"X-Org": "b"}, {"X-System": "true"}, {}]
        clusters = [self.call(CLUSTERS, {"kind": "Cluster", "name": name, "spec": {"nodes": 1}},
                              client | tenants[0]).body["href"] for name in ("one", "two")]
        for _ in range(20):
            change = rng.optional(spec={"nodes": rng.randint(1, 3)}, labels={"env": "prod"})
            report = {"adapter": rng.choice(["dns", "validation"]),
                      "observed_generation": rng.randint(1, 2),
                      "conditions": [{"type": kind, "status": rng.choice(["True", "False"])}
                                     for kind in ("Available", "Applied", "Health")]}
            search = rng.choice(["name='one'", "labels.env='prod'", "spec.nodes>1", "generation=1"])
            method, path, body = rng.choice([
                ("GET", "{}", None), ("GET", f"{CLUSTERS}?search={quote(search)}", None),
                ("PATCH", "{}", change), ("PATCH", "{}?dryRun=false", change),
                ("PUT", "{}/statuses", report), ("GET", "{}/statuses", None),
                ("POST", "{}/nodepools", {"kind": "NodePool", "name": "pool", "spec": {}}),
                ("DELETE", "{}", None)])
            # Only a system caller's report is accepted, so half of them are sent as one.
            is_system = method == "PUT" and rng.choice([True, False])
            tenant = {"X-System": "true"} if is_system else rng.choice(tenants)
            answer = self.call(path.format(rng.choice(clusters)), body, client | tenant, method)
            self.note("resource", answer.pick("generation", "spec", "labels", "tenancy", "total"),
                      method=method, path=path, body=body, tenant=tenant)
        for number, actor in enumerate(rng.sample(CLIENT_IDS, 3)):
            headers = rng.choice([bearer(token(email=actor)), client | {"X-Identity": actor}])
            cluster = {"kind": "Cluster", "name": f"own-{number}", "spec": {}}
            made = self.call(CLUSTERS, cluster, headers | tenants[0])
            self.note("actor", made.pick("created_by"), actor=actor)

    def revoke_sessions(self) -> None:
        for user in [*ROUTE_WORDS, self.rng.choice(list(self.policy.people))]:
            login, path = cookie(user, []), f"users/{quote(user)}"
            self.note("user", [self.call(path).status,
                               self.call(f"{path}/revoke-sessions", {}).status,
                               self.call("me", headers=login).status], user=user)
