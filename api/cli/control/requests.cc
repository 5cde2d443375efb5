// `halo requests` and `halo effects`.

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

struct RequestFlags {
  ServerFlags server;
  std::string status;  // These two filter the list.
  std::string user;
  std::string kind;  // These four make a new request.
  std::string item;
  std::string justification;
  std::string ticket;
  std::string id;  // These two are for a decision.
  std::string note;
};

void PrintRequest(const JsonValue& request, std::ostream& out) {
  PrintFields(request,
              {{"request", "id"},
               {"status", "status"},
               {"user", "user"},
               {"kind", "kind"},
               {"item", "item"},
               {"justification", "justification"},
               {"ticket", "ticket"},
               {"quorum", "quorum.summary"},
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

absl::StatusOr<JsonValue> SendDecision(const RequestFlags& flags, const std::string& verb) {
  ASSIGN_OR_RETURN(const std::string id, PathSegment(flags.id));
  const JsonObject body{{"note", flags.note}};
  const std::string path = "requests/" + id + "/" + verb;
  return HavingMember("status", verb == "approve"
                                    ? CallPolicyWriter(flags.server, path, body)
                                    : CallServer(flags.server, path, CanonicalJson(body)));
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
  const JsonObject body{{"kind", flags.kind},
                        {"item", flags.item},
                        {"justification", flags.justification},
                        {"ticket", flags.ticket}};
  const auto made = HavingMember("id", CallServer(flags.server, "requests", CanonicalJson(body)));
  const std::string why = engine::MessageOf(made.status());
  if (why.starts_with("the server answered 422: unknown item") ||
      why.ends_with("not requestable")) {
    return absl::AbortedError(why + "; `halo catalog` lists what you can request");
  }
  return PrintResult(made, format, out, PrintRequest);
}

absl::Status RequestsApprove(const RequestFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SendDecision(flags, "approve"), format, out, PrintRequest);
}

absl::Status RequestsDeny(const RequestFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SendDecision(flags, "deny"), format, out, PrintRequest);
}

absl::Status RequestsWithdraw(const RequestFlags& flags, Format format, std::ostream& out) {
  return PrintResult(SendDecision(flags, "withdraw"), format, out, PrintRequest);
}

absl::Status EffectsList(const ServerFlags& flags, Format format, std::ostream& out) {
  return PrintResult(HavingMember("effects", CallServer(flags, "effects")), format, out,
                     PrintEffects);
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
    if (outcome.empty()) {
      const std::string quorum = TextAt(request, "quorum.summary");
      outcome = TextAt(request, "justification") + (quorum.empty() ? "" : " [" + quorum + "]");
    }
    row["detail"] = outcome;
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

void AddRequestCommands(Command& halo) {
  Command& requests = halo.AddCommand("requests", "list, create or decide access requests",
                                      "halo requests --status pending");
  auto& flags = requests.Bind(RequestsList);
  Command& list = requests.AddCommand("list", "list your requests, or all if you may approve",
                                      "halo requests list --status pending");
  list.Bind(RequestsList, flags);
  for (Command* command : {&requests, &list}) {
    command->Add("--status", &flags.status, "only these requests",
                 {.choices = {"pending", "approved", "denied", "withdrawn", "decided"}});
    command->Add("--user", &flags.user, "only this user's requests");
  }
  Command& create = requests.AddCommand(
      "create", "ask for an item of the catalog",
      "halo requests create ring-opt-in beta --justification 'I test the new model'");
  create.Bind(RequestsCreate, flags);
  create.Add("KIND,--kind", &flags.kind, "ring-opt-in, mcp-server, model or harness",
             {.required = true});
  create.Add("ITEM,--item", &flags.item, "an item that `halo catalog` lists", {.required = true});
  create.Add("--justification,--reason", &flags.justification, "why you need it",
             {.required = true});
  create.Add("--ticket", &flags.ticket, "the ticket of the change, if an approval rule needs one");
  Command& approve = requests.AddCommand("approve", "approve a request and open its pull request",
                                         "halo requests approve q1w2e3r4t5y6");
  approve.Bind(RequestsApprove, flags);
  Command& deny = requests.AddCommand("deny", "deny a request",
                                      "halo requests deny q1w2e3r4t5y6 --note 'the ring is full'");
  deny.Bind(RequestsDeny, flags);
  Command& withdraw = requests.AddCommand("withdraw", "withdraw a pending request of your own",
                                          "halo requests withdraw q1w2e3r4t5y6");
  withdraw.Bind(RequestsWithdraw, flags);
  for (Command* command : {&approve, &deny, &withdraw}) {
    command->Add("ID", &flags.id, "the request", {.required = true});
    command->Add("--note,--reason", &flags.note, "a note that the requester and approvers see");
  }
  for (Command* command : {&requests, &list, &create, &approve, &deny, &withdraw}) {
    AddServerFlags(*command, flags.server);
  }
  Command& effects =
      halo.AddCommand("effects", "list the pull requests and notifications of the server",
                      "halo effects --server http://127.0.0.1:8080");
  AddServerFlags(effects, effects.Bind(EffectsList));
}

}  // namespace api::cli
