#include "api/control/erasure/order.h"

#include <absl/strings/str_format.h>

#include "api/access/service_account.h"
#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/control/shared/roles.h"
#include "api/policy/policy.h"
#include "engine/backend/stream_name.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "schemas/streams.h"

namespace api {
namespace {

constexpr std::size_t kMaxErasureBodyBytes = 16384;
constexpr std::size_t kMaxErasureAliases = 16;

bool IsWordOfHalo(const std::string& id, const policy::Policy* org) {
  static const std::set<std::string_view> words = {
      "halo-server", "halo-controller", "halo-recovery", "fleet",     "scim",
      "pending",     "approved",        "denied",        "withdrawn", kSystemActor};
  const auto is_ring = [&id](const policy::Ring& ring) { return CanonicalUser(ring.name) == id; };
  return words.contains(id) || IsControlPlaneRole(id) || IsServiceAccount(id) ||
         id.starts_with("agent:") || id.starts_with("workload:") ||
         (org != nullptr && std::ranges::any_of(org->rings, is_ring));
}

// Returns null if the id can be a person's. Some providers give numbers to their users.
const char* FaultOfErasedId(const std::string& id, bool is_alias, const policy::Policy* org) {
  if (engine::CountCharacters(id) < 3 || id.size() > 256 ||
      std::ranges::any_of(id, [](char c) { return static_cast<unsigned char>(c) < 0x20; })) {
    return "must have 3 characters to 256 bytes, and no control character";
  }
  if (is_alias && id.find_first_not_of("0123456789tz:.+-") == std::string::npos &&
      engine::IsDigit(id.front())) {
    return "is a number or a time";
  }
  return IsWordOfHalo(id, org) ? "is a role, a ring, a status or an actor that is no person"
                               : nullptr;
}

// Returns the text of a 422, or the empty text.
std::string FaultOfErasureOrder(const ErasureOrder& order, const policy::Policy* org) {
  if (order.reason.empty() || engine::CountCharacters(order.reason) > 1000) {
    return "reason is required, and may have 1000 characters";
  }
  if (order.aliases.size() > kMaxErasureAliases) {
    return "there may be 16 aliases at most";
  }
  if (const char* fault = FaultOfErasedId(order.user, /*is_alias=*/false, org)) {
    return std::string("user ") + fault;
  }
  for (const std::string& alias : order.aliases) {
    if (const char* fault = FaultOfErasedId(alias, /*is_alias=*/true, org)) {
      return "the alias " + CanonicalJson(JsonValue(alias)) + " " + fault;
    }
  }
  return GUARD_AGAINST("erasure.reason", order.Subject().IsMentionedIn(order.reason))
             ? "the audit keeps the reason, so it must name the ticket and not the person"
             : "";
}

struct RetainedPlace {
  engine::StreamId stream;
  const char* name;
  const char* why;
};

constexpr RetainedPlace kRetainedPlaces[] = {
    {schemas::kAuditStream, "auditEntries",
     "the audit is never edited; --retention-audit cuts old entries"},
    {schemas::kAuditDebtsStream, "owedAuditEntries",
     "they were kept while the audit was unavailable, and are compacted"},
    {schemas::kKillSwitchStream, "kills", "a kill keeps its author and its reason"},
    {schemas::kResourcesStream, "resources",
     "a resource and its history keep their authors, specs and reasons"},
    {schemas::kStatusesStream, "statuses", "an adapter's report is kept as it was sent"},
    {schemas::kKindsStream, "kinds", "a kind keeps the author of its last change"},
    {schemas::kDocumentsStream, "documents",
     "service tokens, freezes and approvals keep their owners and authors"},
    {schemas::kControllerStateStream, "notifications",
     "they are about others, and wait to be delivered"},
    {schemas::kEnrollmentsStream, "enrollments", "they belong to others"},
    {schemas::kDevicesStream, "devices", "they belong to others; a revocation keeps its author"},
    {schemas::kReportsStream, "fleetReports",
     "others' devices sent them, or a host goes on reporting this name"},
    {schemas::kSessionRevocationsStream, "sessionRevocations",
     "a revocation of another user keeps its author"},
    {schemas::kCredentialsStream, "credentialRevocations",
     "gateways need a revocation for about an hour; erase again after that"},
    {schemas::kRequestsStream, "requests",
     "the requests of others keep their texts, approvals and decisions"},
    {schemas::kEffectsStream, "effects", "a pull request keeps its author for 30 days"},
    {schemas::kRecoveryStream, "lostWrites",
     "a lost write keeps its author until it is applied or dismissed"},
    {schemas::kDirectoryStream, "directoryEntries",
     "they have another userName; give that as an alias if it is the same person"}};
static_assert(schemas::CoversStreams(kRetainedPlaces, schemas::RetainsPersonalData));

JsonObject RetainedJson(const ErasureReport& report, const ErasureSubject& subject,
                        const AdminTokens& operators, engine::Engine& engine) {
  JsonObject retained;
  const auto add = [&retained](std::string_view name, std::int64_t count, const char* why) {
    if (count > 0) {
      retained[name] = JsonObject{{"count", count}, {"why", why}};
    }
  };
  for (const auto& [stream, count] : report.retained) {
    const auto* place = std::ranges::find(kRetainedPlaces, stream, &RetainedPlace::stream);
    if (place != std::end(kRetainedPlaces)) {
      add(place->name, count, place->why);
    } else {
      add(engine::NameInCatalogue(engine.journal().catalogue(), stream), count,
          "these records are about others");
    }
  }
  add("hashedIds", std::ssize(subject.keys()), "a hash of each id keeps the old sessions ended");
  add("operatorTokens",
      std::ranges::count_if(operators.names_by_hash(),
                            [&subject](const auto& token) { return subject.Is(token.second); }),
      "they still work; remove them from the file of --admin-token-file");
  retained["copies"] = JsonObject{
      {"why",
       engine.backend() == "postgres"
           ? "backups, exported audit entries, logs and the policy's repository stay as they "
             "are, and so do Postgres' log and dead rows until it reuses their space"
           : "backups, exported audit entries, logs, the policy's repository and a folder "
             "format-1-before-sqlite stay as they are"}};
  retained["shadowPairs"] =
      JsonObject{{"why", "halo-shadow stores prompts without their user, until its --retention"}};
  return retained;
}

}  // namespace

ErasureSubject ErasureOrder::Subject() const {
  std::set<std::string> ids = aliases;
  ids.insert(user);
  return ErasureSubject::OfIds(ids);
}

std::variant<Response, ErasureOrder> ReadErasureOrder(const Call& call) {
  const auto body = JsonFields::OfBody(call.request->body(), kMaxErasureBodyBytes);
  body.RefuseUnknown({"user", "aliases", "reason", "dryRun"});
  ErasureOrder order{.user = CanonicalUser(body.Text("user")),
                     .aliases = {},
                     .reason = std::string(engine::Trim(body.Text("reason"), " \t\r\n")),
                     .is_dry_run = body.Bool("dryRun")};
  for (const std::string& alias : body.Texts("aliases")) {
    order.aliases.insert(CanonicalUser(alias));
  }
  order.aliases.erase(order.user);
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (const std::string fault = FaultOfErasureOrder(order, call.policy.good.get());
      !fault.empty()) {
    return ControlError(422, fault);
  }
  const ErasureSubject subject = order.Subject();
  const ErasureSubject caller = ErasureSubject::OfIds({CanonicalUser(call.caller.actor)});
  const auto is_caller = [&caller](const std::string& id) { return caller.IsMentionedIn(id); };
  if (GUARD_AGAINST("erasure.not-oneself", subject.IsMentionedIn(call.caller.actor) ||
                                               std::ranges::any_of(subject.ids(), is_caller))) {
    return ControlError(403, "you cannot erase yourself; two other admins must");
  }
  return order;
}

JsonObject ErasureReportJson(const ErasureReport& report, const ErasureSubject& subject,
                             const AdminTokens& operators, engine::Engine& engine) {
  JsonArray warnings;
  if (!report.compacted.empty()) {
    std::vector<std::string> names;
    names.reserve(report.compacted.size());
    for (const engine::StreamId stream : report.compacted) {
      names.push_back(engine::NameInCatalogue(engine.journal().catalogue(), stream));
    }
    warnings.emplace_back("everybody's older history ends in these streams: " +
                          JoinTexts(names, ", "));
  }
  if (report.responses_until) {
    warnings.emplace_back(absl::StrFormat(
        "everybody's stored responses up to %s go, so a retry of those requests gets 409",
        engine::FormatTimestamp(*report.responses_until)));
  }
  if (!report.former_names.empty()) {
    warnings.emplace_back("give these former names as aliases, or their records stay: " +
                          JoinTexts(report.former_names, ", "));
  }
  return {{"erased", JsonObjectOf(report.erased)},
          {"retained", RetainedJson(report, subject, operators, engine)},
          {"warnings", std::move(warnings)}};
}

}  // namespace api
