#include "api/control/requests/items.h"

#include "api/control/requests/review.h"
#include "api/policy/harnesses.h"
#include "api/policy/messages.h"

namespace api {

policy::NameSet RequestableItems(const policy::Policy& org, std::string_view kind) {
  policy::NameSet items;
  if (kind == "mcp-server") {
    for (const JsonValue& server : org.self_service.catalog) {
      items.insert(TextAt(server, "name"));
    }
  } else if (kind == "ring-opt-in") {
    for (const policy::Ring& ring : org.rings) {
      if (ring.opt_in) {
        items.insert(ring.name);
      }
    }
  } else if (kind == "model" && org.gateway) {
    for (const auto& alias : MapAt(org.gateway->json, "models")) {
      if (!TextAt(alias.value(), "model").empty() || !ListAt(alias.value(), "targets").empty()) {
        items.emplace(alias.key());
      }
    }
  } else if (kind == "harness") {
    for (const policy::Harness& harness : policy::Harnesses()) {
      items.emplace(harness.name);
    }
  }
  items.erase("");
  return items;
}

absl::StatusOr<proposals::Edit> GrantingEdit(const policy::Policy& org,
                                             const projections::AccessRequest& request) {
  constexpr auto kAppend = proposals::Edit::Action::kAppend;
  if (!RequestableItems(org, request.kind).contains(request.item)) {
    return absl::NotFoundError("the policy no longer offers " + policy::Quoted(request.item));
  }
  if (request.kind == "ring-opt-in") {
    return proposals::Edit{
        "Ring", request.item, {"membership", "users"}, JsonTexts({request.user}), kAppend};
  }
  const policy::Ring* ring = org.FindRing(request.ring);
  if (ring == nullptr) {
    return absl::NotFoundError("the requester has no ring, so there is no profile to change");
  }
  const policy::Profile* profile = org.FindProfile(ring->profile);
  if (profile != nullptr && profile->resolved.ok() &&
      policy::NameSetAt(ValueAt(*profile->resolved, "mcp"), "denied").contains(request.item)) {
    return absl::FailedPreconditionError("the profile " + policy::Quoted(ring->profile) +
                                         " lists " + policy::Quoted(request.item) +
                                         " in mcp.denied");
  }
  JsonArray servers;
  for (const JsonValue& server : org.self_service.catalog) {
    if (TextAt(server, "name") == request.item) {
      servers.push_back(server);
    }
  }
  return proposals::Edit{"Profile", ring->profile, {"mcp", "servers"}, servers, kAppend};
}

std::string ShownRequestStatus(std::string_view status, std::string_view user,
                               std::string_view decided_by) {
  return std::string(status == "denied" && decided_by == user ? "withdrawn" : status);
}

void WriteAccessRequest(const projections::AccessRequest& request, JsonWriter& json,
                        const RequestReviewer* reviewer) {
  json.BeginObject();
  WriteIfSet("id", request.id, json);
  WriteIfSet("user", request.user, json);
  WriteIfSet("kind", request.kind, json);
  WriteIfSet("item", request.item, json);
  WriteIfSet("justification", request.justification, json);
  WriteIfSet("ring", request.ring, json);
  WriteIfSet("status", ShownRequestStatus(request.status, request.user, request.decided_by), json);
  WriteIfSet("createdAt", engine::FormatTimestamp(request.created_at), json);
  WriteIfSet("decidedBy", request.decided_by, json);
  WriteIfSet("decidedAt", request.is_pending() ? "" : engine::FormatTimestamp(request.decided_at),
             json);
  WriteIfSet("prURL", request.pr_url, json);
  WriteIfSet("note", request.note, json);
  const JsonValue review = ReviewOf(request);
  WriteIfSet("ticket", TextAt(review, "ticket"), json);
  if (const JsonValue& target = ValueAt(review, "target"); target.is_object()) {
    json.Key("target").Value(target);
  }
  if (auto approvals = governance::ApprovalsIn(review); !approvals.empty()) {
    // A key is a hash of a catalog entry, whose headers may be secret.
    for (governance::Approval& approval : approvals) {
      approval.key.clear();
    }
    json.Key("approvals").Value(governance::ApprovalsJson(approvals));
  }
  if (reviewer != nullptr && request.is_pending()) {
    if (const governance::Ballot ballot = reviewer->BallotOf(request); !ballot.rules.empty()) {
      json.Key("quorum").Value(ballot.Count().json);
    }
  }
  json.EndObject();
}

}  // namespace api
