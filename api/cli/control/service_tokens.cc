// `halo tokens`.

#include <iostream>

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/cli/core/grants.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_fields.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/control/service_tokens/token.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

struct ServiceTokenFlags {
  ServerFlags server;
  std::string name;
  std::string role;
  std::vector<std::string> tenant;
  bool has_tenant = false;
  std::vector<std::string> kinds;
  bool has_kinds = false;
  std::string adapter;
  std::string ttl = "max";
  std::string owner;
  std::string description;
  std::string reason;
};

// Lists the tokens, or makes one if there is a body. The answer must have `member`.
absl::StatusOr<JsonValue> CallServiceTokens(const ServerFlags& server, const char* member,
                                            const std::optional<std::string>& body = {}) {
  return HavingMember(member, CallServer(server, "service-tokens", body));
}

const char* ServiceTokenState(const JsonValue& token) {
  return FlagAt(token, "revoked")        ? "revoked"
         : FlagAt(token, "expired")      ? "expired"
         : MapAt(token, "scope").empty() ? "active"
                                         : "unusable";
}

void PrintServiceTokens(const JsonValue& result, std::ostream& out) {
  JsonArray tokens = ListAt(result, "tokens");
  for (JsonValue& token : tokens) {
    const char* state = ServiceTokenState(token);
    const std::string grant = GrantIn(token).ToString();
    if (JsonObject* row = token.if_object()) {
      (*row)["state"] = state;
      (*row)["role"] = grant;
    }
  }
  PrintList(tokens,
            {{"NAME", "name"},
             {"ID", "id"},
             {"ROLE", "role"},
             {"STATE", "state"},
             {"OWNER", "owner"},
             {"CREATED", "createdAt"},
             {"EXPIRES", "expiresAt"}},
            "no service tokens; make one with: halo tokens create NAME --role ROLE", out);
}

void PrintNewServiceToken(const JsonValue& result, std::ostream& out) {
  out << Printable(TextAt(result, "token")) << "\n";
}

void DescribeNewServiceToken(const JsonValue& row, const ServerFlags& server) {
  const Grant grant = GrantIn(row);
  const bool spans_tenants =
      grant.tenant.empty() && Allows(grant, Access::kResources) &&
      TenantOptionsIn(CallServer(server, "me").value_or(JsonValue())).enabled;
  std::cerr << "service token " << Cell(row, "name") << " (" << Cell(row, "id") << ") has the role "
            << Printable(grant.ToString()) << (spans_tenants ? " in all tenants" : "") << " until "
            << Printable(TextAt(row, "expiresAt").substr(0, 19))
            << "Z; store it now, because it is not shown again\n";
}

void PrintServiceTokenEnd(const JsonValue& row, std::ostream& out) {
  out << "service token " << Cell(row, "name") << " (" << Cell(row, "id") << ") is revoked\n";
}

// A whole id or name comes before a prefix. Of the tokens of one name, those that still work count.
std::vector<const JsonValue*> ServiceTokensCalled(const JsonArray& tokens,
                                                  const std::string& wanted) {
  std::vector<const JsonValue*> named;
  std::vector<const JsonValue*> similar;
  for (const JsonValue& token : tokens) {
    const std::string id = TextAt(token, "id");
    const std::string name = TextAt(token, "name");
    if (id == wanted || TextAt(token, "principal") == wanted) {
      return {&token};
    }
    if (name == wanted) {
      named.push_back(&token);
    } else if (name.starts_with(wanted) || id.starts_with(wanted)) {
      similar.push_back(&token);
    }
  }
  if (named.empty()) {
    return similar;
  }
  const JsonValue* newest = named.back();
  std::erase_if(named, [](const JsonValue* token) {
    return FlagAt(*token, "revoked") || FlagAt(*token, "expired");
  });
  return named.empty() ? std::vector{newest} : named;
}

// The errors never quote a secret.
absl::StatusOr<std::string> ResolveServiceToken(const ServiceTokenFlags& flags) {
  const std::string wanted = flags.name.starts_with(kServiceTokenPrefix) && flags.name.size() > 63
                                 ? flags.name.substr(kServiceTokenPrefix.size(), 16)
                                 : flags.name;
  if (wanted.empty()) {
    return absl::InvalidArgumentError("NAME must not be empty");
  }
  const absl::StatusOr<JsonValue> list = CallServiceTokens(flags.server, "tokens");
  // A server that holds a restored store lists no tokens, but it takes revocations.
  if (IsRefusalWith(list.status(), 503)) {
    return IsServiceTokenId(wanted) ? absl::StatusOr<std::string>(wanted)
                                    : absl::UnavailableError(engine::MessageOf(list.status()) +
                                                             "; give the token's whole id");
  }
  RETURN_IF_ERROR(list.status());
  const std::vector<const JsonValue*> found = ServiceTokensCalled(ListAt(*list, "tokens"), wanted);
  if (found.empty()) {
    return absl::NotFoundError(absl::StrFormat(
        "no service token is called %s; `halo tokens list` shows all", Printable(wanted)));
  }
  if (!GUARD("cli.token-ambiguous", found.size() == 1)) {
    std::vector<std::string> candidates;
    for (std::size_t i = 0; i < found.size() && i < 10; ++i) {
      candidates.push_back(Cell(*found[i], "name") + " (" + Cell(*found[i], "id") + ")");
    }
    return absl::FailedPreconditionError(
        absl::StrFormat("%s matches %d service tokens; give the id of one: %s", Printable(wanted),
                        found.size(), JoinTexts(candidates, ", ")));
  }
  return PathSegment(TextAt(*found.front(), "id"));
}

absl::Status ServiceTokensList(const ServiceTokenFlags& flags, Format format, std::ostream& out) {
  return PrintResult(CallServiceTokens(flags.server, "tokens"), format, out, PrintServiceTokens);
}

// An unset variable in a script gives an empty flag, which must not lift the limit.
absl::StatusOr<Grant> GrantOfTokenFlags(const ServiceTokenFlags& flags) {
  JsonObject members;
  members["role"] = flags.role;
  if (flags.has_tenant) {
    ASSIGN_OR_RETURN(const auto tenant, ParseTenancyText(JoinTexts(flags.tenant, ","), "--tenant"));
    members["tenant"] = JsonObjectOf(tenant);
  }
  if (flags.has_kinds) {
    members["kinds"] = JsonArray(flags.kinds.begin(), flags.kinds.end());
  }
  if (flags.adapter.empty() == (flags.role == "adapter")) {
    return absl::InvalidArgumentError("--role adapter and --adapter NAME need each other");
  }
  if (!flags.adapter.empty()) {
    members["adapter"] = flags.adapter;
  }
  return Grant::Parse(members);
}

absl::Status ServiceTokensCreate(const ServiceTokenFlags& flags, Format format, std::ostream& out) {
  // An unset variable in a script must not give the longest life.
  if (flags.ttl.empty()) {
    return absl::InvalidArgumentError("--ttl must be a duration such as 12h or 30d");
  }
  ASSIGN_OR_RETURN(const Grant grant, GrantOfTokenFlags(flags));
  JsonObject body = grant.ToJson();
  body["name"] = flags.name;
  body["ttl"] = flags.ttl == "max" ? std::string() : flags.ttl;
  body["owner"] = flags.owner;
  body["description"] = flags.description;
  const auto made = CallServiceTokens(flags.server, "token", CanonicalJson(body));
  RETURN_IF_ERROR(made.status());
  absl::Status printed = PrintResult(made, format, out, PrintNewServiceToken);
  if (format != Format::kJson) {
    DescribeNewServiceToken(ValueAt(*made, "serviceToken"), flags.server);
  }
  return printed;
}

absl::Status ServiceTokensRevoke(const ServiceTokenFlags& flags, Format format, std::ostream& out) {
  if (engine::Trim(flags.reason, " \t\r\n").empty()) {
    return absl::InvalidArgumentError("--reason must not be empty");
  }
  ASSIGN_OR_RETURN(const std::string id, ResolveServiceToken(flags));
  const auto answer = CallServer(flags.server, "service-tokens/" + id + "/revoke",
                                 CanonicalJson(JsonObject{{"reason", flags.reason}}));
  return PrintResult(HavingMember("revoked", answer), format, out, PrintServiceTokenEnd);
}

}  // namespace

void AddServiceTokenCommands(Command& halo) {
  Command& tokens = halo.AddCommand("tokens", "create, list or revoke tokens for scripts",
                                    "halo tokens create shop --role flags");
  auto& flags = tokens.Bind(ServiceTokensList);
  Command& create = tokens.AddCommand("create", "create a service token and print it, once",
                                      "halo tokens create deploy --role editor --tenant team=pay");
  create.Bind(ServiceTokensCreate, flags);
  create.Add("NAME", &flags.name, "who uses the token, in lower case", {.required = true});
  create.Add("--role", &flags.role, "what it may do; choose the least role",
             {.required = true,
              .choices = {"flags", "adapter", "editor", "viewer", "operator", "approver", "auditor",
                          "admin"}});
  create.Add("--tenant", &flags.tenant, "confine it to a tenant; repeat for more dimensions",
             {.one_at_a_time = true, .value_name = "KEY=VALUE", .is_given = &flags.has_tenant});
  create.Add("--kind", &flags.kinds, "confine it to resources of this kind; repeat for more",
             {.one_at_a_time = true, .is_given = &flags.has_kinds});
  create.Add("--adapter", &flags.adapter, "the name under which the role adapter reports");
  create.Add("--ttl", &flags.ttl, "its life, such as 12h or 30d, or the longest allowed (max)");
  create.Add("--owner", &flags.owner, "the team or person to ask about it");
  create.Add("--description", &flags.description, "what it is for");
  Command& list =
      tokens.AddCommand("list", "list the service tokens, also dead ones", "halo tokens list");
  list.Bind(ServiceTokensList, flags);
  Command& revoke = tokens.AddCommand("revoke", "revoke a service token on every replica",
                                      "halo tokens revoke dashboard --reason 'it leaked'");
  revoke.Bind(ServiceTokensRevoke, flags);
  revoke.Add("NAME", &flags.name, "its name or id, or a unique prefix of one", {.required = true});
  revoke.Add("--reason", &flags.reason, "why; the audit keeps it", {.required = true});
  for (Command* command : {&tokens, &create, &list, &revoke}) {
    AddServerFlags(*command, flags.server);
  }
}

}  // namespace api::cli
