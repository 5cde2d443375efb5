// `halo requests` and `halo effects`.

#include "api/cli/people_commands.h"
#include "api/cli/report.h"
#include "api/cli/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

void PrintRequest(const JsonValue& request, std::ostream& out) {
  PrintFields(request,
              {{"request", "id"},
               {"status", "status"},
               {"user", "user"},
               {"kind", "kind"},
               {"item", "item"},
               {"justification", "justification"},
               {"decided by", "decidedBy"},
               {"pull request", "prURL"},
               {"note", "note"}},
              out);
}

void PrintEffects(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "effects"),
            {{"KIND", "kind"},
             {"TARGET", "target"},
             {"STATE", "state"},
             {"ATTEMPTS", "attempts"},
             {"CREATED", "createdAt"},
             {"PULL REQUEST", "url"},
             {"LAST ERROR", "lastError"}},
            "no effects", out);
}

absl::StatusOr<JsonValue> SendDecision(const RequestFlags& flags, bool approves) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.id));
  const JsonObject body{{"note", flags.note}};
  return HavingMember(
      "status", approves
                    ? CallPolicyWriter(flags.server, "requests/" + id + "/approve", body)
                    : CallServer(flags.server, "requests/" + id + "/deny", CanonicalJson(body)));
}

}  // namespace

void PrintRequests(const JsonValue& requests, std::ostream& out) {
  JsonArray rows;
  for (const JsonValue& request : ListAt(requests, "")) {
    // A pending request shows why it was made, and a decided one what came of it.
    const std::string url = TextAt(request, "prURL");
    const std::string note = TextAt(request, "note");
    std::string outcome = url;
    outcome.append(url.empty() || note.empty() ? "" : " ").append(note);
    JsonObject row = MapAt(request, "");
    row["detail"] = outcome.empty() ? TextAt(request, "justification") : outcome;
    rows.push_back(std::move(row));
  }
  PrintList(rows,
            {{"REQUEST", "id"},
             {"STATUS", "status"},
             {"USER", "user"},
             {"KIND", "kind"},
             {"ITEM", "item"},
             {"CREATED", "createdAt"},
             {"DETAIL", "detail"}},
            "no requests", out);
}

absl::Status RequestsList(const RequestFlags& flags, Format format, std::ostream& out) {
  std::string path = flags.status.empty() ? "requests" : "requests?status=" + flags.status;
  if (!flags.user.empty()) {
    ASSIGN_OR_RETURN(const std::string user, PathSegment(flags.user));
    path += (flags.status.empty() ? "?user=" : "&user=") + user;
  }
  const absl::StatusOr<JsonValue> requests = CallServer(flags.server, path);
  if (requests.ok() && !requests->is_array()) {
    return absl::DataLossError("the server's answer is not a list of requests");
  }
  return PrintResult(requests, format, out, PrintRequests);
}

absl::Status RequestsCreate(const RequestFlags& flags, Format format, std::ostream& out) {
  const JsonObject body{
      {"kind", flags.kind}, {"item", flags.item}, {"justification", flags.justification}};
  return PrintResult(HavingMember("id", CallServer(flags.server, "requests", CanonicalJson(body))),
                     format, out, PrintRequest);
}

absl::Status RequestsApprove(const RequestFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SendDecision(flags, /*approves=*/true), format, out, PrintRequest);
}

absl::Status RequestsDeny(const RequestFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SendDecision(flags, /*approves=*/false), format, out, PrintRequest);
}

absl::Status EffectsList(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("effects", CallServer(flags, "effects")), format, out,
                     PrintEffects);
}

}  // namespace api::cli
