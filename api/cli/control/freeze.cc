// `halo freeze`, and the approvals of `halo rollout`.

#include "api/cli/control/freeze.h"

#include "api/cli/control/local_policy.h"
#include "api/cli/control/policy_source.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/policy/findings.h"
#include "api/policy/rollouts/moves.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

struct IncidentFlags {
  ServerFlags server;
  bool is_frozen = false;
  std::string reason;
};

struct FreezeStatusFlags : SourceFlags {
  std::string ring;
  std::string at;
  std::string base_directory;
};

struct RolloutApprovalFlags {
  ServerFlags server;
  std::string name;
  std::string ticket;
  std::string key;
};

// Returns null if no server is named.
absl::StatusOr<JsonValue> FetchFreezes(const ServerFlags& server) {
  if (!HasServer(server)) {
    return JsonValue();
  }
  auto answer = HavingMember("rings", CallServer(server, "freeze"));
  if (!GUARD("cli.freeze-unknown", answer.ok())) {
    return absl::Status(answer.status().code(),
                        "cannot read the incident freeze: " + engine::MessageOf(answer.status()));
  }
  return std::move(answer).value_or(JsonValue());
}

governance::Incident IncidentOfAnswer(const JsonValue& freezes) {
  if (!ValueAt(freezes, "incident").is_object()) {
    return std::nullopt;
  }
  return governance::ActiveFreeze{policy::kIncidentFreeze, TextAt(freezes, "incident.reason"),
                                  TextAt(freezes, "incident.by")};
}

void PrintIncidentFreeze(const JsonValue& result, std::ostream& out) {
  out << "the incident freeze " << (FlagAt(result, "changed") ? "is now " : "was already ")
      << (FlagAt(result, "frozen") ? "on; kills, pauses and rollbacks still work\n" : "off\n");
}

absl::Status FreezeSet(const IncidentFlags& flags, Format format, std::ostream& out) {
  const JsonObject body{{"frozen", flags.is_frozen}, {"reason", flags.reason}};
  return PrintResult(
      HavingMember("frozen", CallServer(flags.server, "freeze", CanonicalJson(body))), format, out,
      PrintIncidentFreeze);
}

struct RingFreezes {
  JsonArray rows;
  std::string held;  // It explains the first ring that is frozen.
  bool knows_incident = false;

  void Add(const std::string& ring, const governance::FreezeStatus& status) {
    rows.push_back(
        JsonObject{{"ring", ring}, {"status", status.ToJson()}, {"why", status.Explain()}});
    if (held.empty() && status.is_frozen()) {
      held = "ring " + ring + ": " + status.Explain();
    }
  }
};

absl::StatusOr<RingFreezes> FreezesOfRings(const FreezeStatusFlags& flags,
                                           const policy::Policy& org) {
  const auto now =
      flags.at.empty() ? engine::SystemClock().Now() : engine::ParseTimestamp(flags.at);
  if (!now) {
    return absl::InvalidArgumentError("--at must be a time such as 2026-12-24T18:00:00Z");
  }
  if (!flags.ring.empty() && org.FindRing(flags.ring) == nullptr) {
    return absl::NotFoundError("the policy has no ring " + flags.ring);
  }
  JsonValue freezes;
  if (flags.at.empty()) {
    ASSIGN_OR_RETURN(freezes, FetchFreezes(flags.server));
  }
  const auto section = policy::Governance::Of(org);
  RingFreezes result{{}, "", !freezes.is_null()};
  for (const policy::Ring& ring : org.rings) {
    if (flags.ring.empty() || flags.ring == ring.name) {
      const auto target = policy::ChangeTarget::OfRings(org, {ring.name});
      result.Add(ring.name,
                 governance::FreezeStatus::Of(section, target, *now, IncidentOfAnswer(freezes)));
    }
  }
  return result;
}

absl::StatusOr<RingFreezes> FreezesOnServer(const FreezeStatusFlags& flags) {
  ASSIGN_OR_RETURN(const JsonValue freezes, FetchFreezes(flags.server));
  // Only the policy has the order of the rings.
  ASSIGN_OR_RETURN(const JsonValue org, HavingMember("rings", CallServer(flags.server, "policy")));
  RingFreezes result{{}, "", true};
  for (const JsonValue& ring : ListAt(org, "rings")) {
    const std::string name = TextAt(ring, "name");
    const JsonValue* known = MapAt(freezes, "rings").if_contains(name);
    if (known == nullptr) {
      return absl::AbortedError("the server's policy has just changed; run the command again");
    }
    governance::FreezeStatus status{{}, engine::ParseTimestamp(TextAt(*known, "nextOpen"))};
    for (const JsonValue& freeze : ListAt(*known, "active")) {
      status.active.push_back({TextAt(freeze, "name"), TextAt(freeze, "reason"),
                               TextAt(freeze, "by"),
                               engine::ParseTimestamp(TextAt(freeze, "until"))});
    }
    if (flags.ring.empty() || flags.ring == name) {
      result.Add(name, status);
    }
  }
  if (!flags.ring.empty() && result.rows.empty()) {
    return absl::NotFoundError("the policy has no ring " + flags.ring);
  }
  return result;
}

// With a directory, --server only adds the incident freeze to the directory's windows.
absl::StatusOr<bool> ReadsFreezesOfServer(const FreezeStatusFlags& flags) {
  if (!flags.has_directory && flags.at.empty() && flags.base_directory.empty()) {
    return ReadsServer(flags);
  }
  SourceFlags files = flags;
  files.server = {};
  return ReadsServer(files, /*needs_files=*/true);
}

void PrintRingFreezes(const JsonValue& result, std::ostream& out) {
  TableRows rows = {{"RING", "FROZEN", "NEXT OPEN", "WHY"}};
  for (const JsonValue& row : ListAt(result, "")) {
    rows.push_back({Cell(row, "ring"), FlagAt(row, "status.frozen") ? "yes" : "no",
                    Cell(row, "status.nextOpen"), Cell(row, "why")});
  }
  PrintTable(std::move(rows), out);
}

constexpr char kIncidentNotRead[] =
    "only the policy's windows were read, not the incident freeze\n";

absl::Status FreezeShow(const FreezeStatusFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsFreezesOfServer(flags));
  std::shared_ptr<const policy::Policy> org;
  if (!is_remote) {
    ASSIGN_OR_RETURN(org, LoadAccepted(flags.directory));
  }
  ASSIGN_OR_RETURN(const RingFreezes freezes,
                   is_remote ? FreezesOnServer(flags) : FreezesOfRings(flags, *org));
  RETURN_IF_ERROR(PrintResult(freezes.rows, format, out, PrintRingFreezes));
  out << (freezes.knows_incident || format != Format::kText ? "" : kIncidentNotRead);
  return absl::OkStatus();
}

std::map<std::string, JsonValue> DocumentsByKindAndName(const policy::Policy& org) {
  std::map<std::string, JsonValue> documents = {{"", org.root.json}};
  for (const policy::Document* document : policy::DocumentsOf(org)) {
    documents[TextAt(document->json, "kind") + "/" + document->name] = document->json;
  }
  return documents;
}

// Says whether `head` differs from `base` only by pauses and by what rollbacks of rollouts edit.
bool OnlyStopsThings(const policy::Policy& base, const policy::Policy& head) {
  auto expected = DocumentsByKindAndName(base);
  const auto apply = [&expected](const std::string& document, const std::string& field,
                                 const JsonValue& value) {
    if (const auto found = expected.find(document); found != expected.end()) {
      found->second.as_object()[field] = value;
    }
  };
  for (const policy::Document& document : head.rollouts) {
    const auto before = rollouts::ReadRollout(base, document.name);
    const std::string status = TextAt(document.json, "status");
    if (status == "paused" || status == "aborted") {
      apply("Rollout/" + document.name, "status", JsonValue(status));
    }
    if (status == "aborted" && before.ok()) {
      const auto move = PlanMove(*before, rollouts::Verb::kRollBack).value_or(rollouts::Move());
      for (const proposals::Edit& edit : move.edits) {
        const policy::Ring* ring = edit.kind == "Ring" ? head.FindRing(edit.name) : nullptr;
        if (ring != nullptr && ring->release == TextAt(edit.value, "")) {
          apply("Ring/" + edit.name, "release", edit.value);
        }
      }
    }
  }
  for (const policy::Experiment& experiment : head.experiments) {
    if (experiment.status == "paused") {
      apply("Experiment/" + experiment.name, "status", JsonValue("paused"));
    }
  }
  return GUARD("cli.freeze-only-stops", expected == DocumentsByKindAndName(head));
}

void PrintFreezeCheck(const JsonValue& result, std::ostream& out) {
  out << (FlagAt(result, "rollback")
              ? "the change only pauses or rolls back, so no freeze holds it\n"
              : "nothing is frozen\n");
}

absl::Status FreezeCheck(const FreezeStatusFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const bool is_remote, ReadsFreezesOfServer(flags));
  std::shared_ptr<const policy::Policy> org;
  if (!is_remote) {
    ASSIGN_OR_RETURN(org, LoadAccepted(flags.directory));
  }
  if (!flags.base_directory.empty()) {
    const auto head = org;
    // The change must not lift the freeze that holds it.
    ASSIGN_OR_RETURN(org, LoadAccepted(flags.base_directory));
    // This comes before the call to the server, whose outage must not hold a rollback.
    if (org->digest != head->digest && OnlyStopsThings(*org, *head)) {
      return PrintResult(JsonObject{{"frozen", false}, {"rollback", true}}, format, out,
                         PrintFreezeCheck);
    }
  }
  ASSIGN_OR_RETURN(const RingFreezes freezes,
                   is_remote ? FreezesOnServer(flags) : FreezesOfRings(flags, *org));
  if (!freezes.held.empty()) {
    return absl::FailedPreconditionError(Printable(freezes.held));
  }
  if (!freezes.knows_incident && flags.at.empty()) {
    return absl::FailedPreconditionError(
        "only a server knows the incident freeze; give --server URL, or set HALO_SERVER");
  }
  RETURN_IF_ERROR(PrintResult(JsonObject{{"frozen", false}, {"rings", freezes.rows}}, format, out,
                              PrintFreezeCheck));
  out << (freezes.knows_incident || format != Format::kText ? "" : kIncidentNotRead);
  return absl::OkStatus();
}

void PrintRolloutApprovals(const JsonValue& result, std::ostream& out) {
  PrintFields(result,
              {{"rollout", "rollout"},
               {"live step", "step"},
               {"reaches rings", "target.rings"},
               {"key", "key"},
               {"quorum", "quorum.summary"},
               {"frozen by", "freeze.active"}},
              out);
  PrintList(ListAt(result, "approvals"),
            {{"APPROVER", "by"}, {"GROUPS", "groups"}, {"AT", "at"}, {"TICKET", "ticket"}},
            "no approvals", out << "\n");
}

absl::StatusOr<JsonValue> FetchRolloutApprovals(const ServerFlags& server,
                                                const std::string& name) {
  ASSIGN_OR_RETURN(const std::string segment, PathSegment(name));
  return HavingMember("approvals", CallServer(server, "rollouts/" + segment + "/approvals"));
}

absl::Status RolloutApprovalsShow(const RolloutApprovalFlags& flags, Format format,
                                  std::ostream& out) {
  return PrintResult(FetchRolloutApprovals(flags.server, flags.name), format, out,
                     PrintRolloutApprovals);
}

absl::Status RolloutApprove(const RolloutApprovalFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.name));
  const JsonObject body{{"ticket", flags.ticket}, {"key", flags.key}};
  const auto answer =
      CallServer(flags.server, "rollouts/" + name + "/approve", CanonicalJson(body));
  return PrintResult(HavingMember("approvals", answer), format, out, PrintRolloutApprovals);
}

}  // namespace

absl::StatusOr<governance::AdvanceReview> ReviewOnServer(const ServerFlags& server,
                                                         const rollouts::Rollout& rollout) {
  ASSIGN_OR_RETURN(const JsonValue freezes, FetchFreezes(server));
  auto review = governance::AdvanceReview::Of(rollout, engine::SystemClock().Now(),
                                              IncidentOfAnswer(freezes));
  governance::Ballot& ballot = review.ballot;
  if (freezes.is_null() || ballot.rules.empty()) {
    return review;
  }
  ASSIGN_OR_RETURN(const JsonValue answer, FetchRolloutApprovals(server, rollout.name));
  ASSIGN_OR_RETURN(const JsonValue me, HavingMember("id", CallServer(server, "me")));
  if (!GUARD("cli.approved-change", TextAt(answer, "key").starts_with(ballot.key))) {
    return absl::FailedPreconditionError(
        "your files describe another change than the server's policy, so its approvals do not "
        "count; pull or push first");
  }
  ballot.key = TextAt(answer, "key");
  ballot.requester = TextAt(me, "id");
  ballot.approvals = governance::ApprovalsIn(answer);
  return review;
}

void AddRolloutApprovals(Command& rollout) {
  Command& show = rollout.AddCommand("approvals", "show the approvals of the next step",
                                     "halo rollout approvals new-opus");
  show.Add("NAME", &BindRemote(show, RolloutApprovalsShow).name, "the rollout", {.required = true});
  Command& approve = rollout.AddCommand("approve", "approve the next step",
                                        "halo rollout approve new-opus --ticket CHG0012345");
  auto& flags = BindRemote(approve, RolloutApprove);
  approve.Add("NAME", &flags.name, "the rollout", {.required = true});
  approve.Add("--ticket", &flags.ticket, "the ticket of the change");
  approve.Add("--key", &flags.key, "approve only if `rollout approvals` still shows this key");
}

void AddFreezeCommands(Command& halo) {
  Command& freeze = halo.AddCommand("freeze", "show, check, set or lift freezes of changes",
                                    "halo freeze status");
  for (const bool is_frozen : {true, false}) {
    Command& command = is_frozen
                           ? freeze.AddCommand("on", "set the incident freeze",
                                               "halo freeze on --reason 'checkout is down'")
                           : freeze.AddCommand("off", "lift the incident freeze",
                                               "halo freeze off --reason 'checkout works again'");
    auto& flags = BindRemote(command, FreezeSet);
    flags.is_frozen = is_frozen;
    command.Add("--reason", &flags.reason, "the reason for the audit", {.required = true});
  }
  const auto add_options = [](Command& command, FreezeStatusFlags& flags) {
    command.Add("--ring", &flags.ring, "only this ring");
    command.Add("--at", &flags.at, "a time in RFC 3339 instead of now; reads only the windows");
    command.Find("--server").rules.excludes.clear();
  };
  Command& status = freeze.AddCommand("status", "show which rings are frozen, why and until when",
                                      "halo freeze status --at 2026-12-24T18:00:00Z");
  add_options(status, BindEither(status, FreezeShow));
  Command& check = freeze.AddCommand("check", "fail while a ring is frozen, as a check in CI",
                                     "halo freeze check --base-dir ../main");
  auto& flags = BindEither(check, FreezeCheck);
  add_options(check, flags);
  check.Add("--base-dir", &flags.base_directory,
            "the policy before the change; its windows hold, and pauses and rollbacks pass");
}

}  // namespace api::cli
