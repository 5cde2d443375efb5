"""The decisions in which this build may differ from a release, because that release was wrong.

To add one, write a function under `@corrects`, which names the kind of decision and the releases.
It gets what was given, the release's result and this build's, and must check the input and both
results. The test fails if it never applies, so decision_requests.py must send such an input.
"""

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from decision_policies import Json

Explains = Callable[[Json, Any, Any], bool]
TOKEN_ACTOR = re.compile(r"service-account:.+:[0-9a-f]{16}")
USAGE_MEMBERS = {"subject", "groups", "ring", "usd", "tokens"}
# Older releases lack these routes, so they are not compared.
FIRST_RELEASE = {"proxy check": "0.4.0", "flag": "0.4.0"}


class Correction(NamedTuple):
    kind: str
    release: str
    explains: Explains

    def __str__(self) -> str:
        return f"{self.release} {self.kind}: {self.explains.__name__}"


CORRECTIONS: list[Correction] = []


def corrects(kind: str, *releases: str) -> Callable[[Explains], Explains]:
    def add(explains: Explains) -> Explains:
        CORRECTIONS.extend(Correction(kind, release, explains) for release in releases)
        return explains
    return add


def has_empty_list(rule: Json, effect: str) -> bool:
    return [] in rule.values() and rule.get("effect", "on") == effect


@corrects("toggle", "0.3.0")
def an_empty_list_turns_a_toggle_on_for_nobody(given: Json, old: Json, new: Json) -> bool:
    return bool(old["rule"] >= 0 and has_empty_list(given["rules"][old["rule"]], "on")
                and not 0 <= new["rule"] <= old["rule"])


@corrects("toggle", "0.4.0")
def an_empty_list_lifts_no_ban(given: Json, old: Json, new: Json) -> bool:
    return bool(new["rule"] >= 0 and has_empty_list(given["rules"][new["rule"]], "off")
                and not new["on"] and not 0 <= old["rule"] <= new["rule"])


@corrects("flag", "0.4.0")
def an_empty_list_lifts_no_ban_of_a_flag(given: Json, old: Json, new: Json) -> bool:
    return (any(has_empty_list(rule, "off") for rule in given["rules"])
            and (old.get("value"), new.get("value")) == (True, False))


@corrects("toggle", "0.3.0")
def eval_shows_the_kills_of_the_server(given: Json, old: Json, new: Json) -> bool:
    return bool(given["is_killed"] and "HALO_TOKEN" in given.get("variables", [])
                and new == old | {"on": False})


@corrects("exit code", "0.4.0")
def eval_needs_no_login(given: Json, old: int, new: int) -> bool:
    return bool(given["words"][:2] == ["toggle", "eval"] and given["variables"] == ["HALO_SERVER"]
                and (old, new) == (1, 0))


@corrects("policy check", "0.3.0")
def empty_conditions_and_blank_limits_are_errors(given: Json, old: int, new: int) -> bool:
    documents = given["documents"]
    records = [*(rule for toggle in documents["Toggle"].values() for rule in toggle["rules"]),
               *(experiment["stopping"] for experiment in documents["Experiment"].values()),
               *documents["Gateway"]["gateway"]["budgets"]]
    return (old, new) == (0, 1) and any(
        value in ([], None) for record in records for value in record.values())


@corrects("variant", "0.3.0")
def a_blank_limit_pauses_an_experiment(given: Json, old: str | None, new: str | None) -> bool:
    return None in given["experiment"]["stopping"].values() and bool(old) and not new


@corrects("groups", "0.3.0", "0.4.0")
def named_groups_come_first(given: Json, old: list[str], new: list[str]) -> bool:
    return new == sorted(old, key=lambda group: group not in given["named"])


@corrects("usage", "0.3.0", "0.4.0")
@corrects("budget check", "0.3.0", "0.4.0")
def many_groups_refuse_nothing(given: Json, old: int, new: int) -> bool:
    return len(given["body"]["groups"]) > 512 and (old, new) == (422, 200)


@corrects("usage", "0.3.0")
def usage_without_a_known_amount_is_refused(given: Json, old: int, new: int) -> bool:
    members = set(given["body"])
    return (bool(members - USAGE_MEMBERS) and not members & {"usd", "tokens"}
            and (old, new) == (200, 422))


@corrects("usage", "0.4.0")
@corrects("budget check", "0.4.0")
def budgets_ignore_extra_members(given: Json, old: int, new: int) -> bool:
    return bool({"model", "requestId"} & set(given["body"])) and (old, new) == (422, 200)


@corrects("counters", "0.3.0")
def a_limit_of_zero_is_used_up(given: Json, old: list[Json], new: list[Json]) -> bool:
    return given["budget"].get("limitTokens") == 0 and new == [
        counter | {"limitUSD": 1e-9, "spentUSD": max(counter["spentUSD"], 1e-9)} for counter in old]


@corrects("reservation", "0.3.0")
def a_limit_of_zero_grants_nothing(given: Json, old: list[str], new: list[str]) -> bool:
    closed = {budget["name"] for budget in given["budgets"]
              if budget.get("limitTokens") == 0 and budget.get("action") == "enforce"}
    return bool(new) and set(new) <= closed


@corrects("delegation", "0.3.0")
def an_empty_list_allows_no_delegation(given: Json, old: Json, new: Json) -> bool:
    return [] in given["lists"].values() and (old["status"], new["status"]) == (200, 400)


@corrects("egress", "0.3.0")
def an_empty_list_allows_no_remote_call(given: Json, old: Json, new: Json) -> bool:
    lists = given["lists"]
    cohorts = [lists[name] for name in ("rings", "units") if name in lists]
    return ((lists.get("skills") == [] or [] in cohorts and not any(cohorts))
            and (old.get("allow"), new.get("allow")) == (True, False))


@corrects("egress", "0.4.0")
def egress_ignores_extra_members(given: Json, old: Json, new: Json) -> bool:
    return "traceId" in given["body"] and (old["status"], new["status"]) == (400, 200)


@corrects("actor", "0.3.0")
def the_actor_of_a_service_token_is_reserved(given: Json, old: Json, new: Json) -> bool:
    is_reserved = bool(TOKEN_ACTOR.fullmatch(given["actor"]))
    return is_reserved and (old["status"], new["status"]) == (201, 401)


@corrects("actor", "0.4.0")
def other_service_accounts_are_not_reserved(given: Json, old: Json, new: Json) -> bool:
    return (given["actor"].startswith("service-account:")
            and not TOKEN_ACTOR.fullmatch(given["actor"])
            and (old["status"], new["status"]) == (401, 201))


@corrects("user", "0.4.0")
def a_user_may_be_called_erase(given: Json, old: list[int], new: list[int]) -> bool:
    return given["user"] == "erase" and (old, new) == ([405, 405, 200], [200, 204, 401])
