#include "api/cli/resources/resource_client.h"

#include <algorithm>
#include <thread>

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/terminal.h"
#include "api/cli/core/token_file.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/dispatch/intent.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli::resources {
namespace {

constexpr char kRoot[] = "/api/hyperfleet/v1/";
constexpr char kBriefFields[] =
    "kind,name,generation,tenancy,owner_references,created_time,deleted_time,status.conditions,"
    "delete_after,delete_requested_by,delete_refusal,labels";
// The server gives up after 30 s, and its answer says more than a timeout here would.
constexpr std::chrono::seconds kRequestTime(35);
constexpr std::chrono::seconds kRetryTime(30);
// A watch whose connection died silently is noticed by this.
constexpr engine::Duration kWatchTime = std::chrono::seconds(20);
constexpr engine::Duration kShortestWatchTime = std::chrono::seconds(1);

absl::StatusCode CodeOfAnswer(int status) {
  using enum absl::StatusCode;
  static const std::map<int, absl::StatusCode> codes = {
      {401, kPermissionDenied}, {403, kPermissionDenied}, {404, kNotFound},
      {409, kAlreadyExists},    {410, kOutOfRange},       {412, kAborted},
      {429, kPermissionDenied}, {502, kUnavailable},      {503, kUnavailable},
      {504, kUnavailable}};
  const auto found = codes.find(status);
  return found == codes.end() ? kFailedPrecondition : found->second;
}

std::string WordsOfRefusal(int status, const JsonValue& body) {
  if (status / 100 == 3) {
    return absl::StrFormat("the server answered %d: halo does not follow redirects", status);
  }
  std::string words = TextOr(body, "detail", TextAt(body, "error"));
  for (const JsonValue& error : ListAt(body, "errors")) {
    const std::string field = TextAt(error, "field");
    if (const std::string message = TextAt(error, "message");
        words.find(message) == std::string::npos ||
        (field.starts_with("spec.") && !message.starts_with(field))) {
      absl::StrAppendFormat(&words, "; %s: %s", field, message);
    }
  }
  return Printable(ShortenedToBytes(
      absl::StrFormat("the server answered %d%s%s", status, words.empty() ? "" : ": ", words),
      4000));
}

const JsonValue& FieldsOfCreate(const JsonValue& document, const JsonValue& operations) {
  const std::string ref =
      TextAt(operations, "post.requestBody.content.application/json.schema.$ref");
  const JsonValue* create =
      MapAt(document, "components.schemas").if_contains(ref.substr(ref.rfind('/') + 1));
  return ValueAt(create == nullptr ? operations : *create, "properties");
}

// Reads a kind from the operations of its collection in the server's OpenAPI document.
Kind KindIn(const JsonValue& document, std::string_view plural, const JsonValue& operations) {
  Kind kind;
  kind.plural = plural;
  kind.kind = JoinTexts(NamesAt(operations, "post.tags"));
  if (const std::string rule = TextAt(operations, "post.x-on-parent-delete"); !rule.empty()) {
    using enum projections::OnParentDelete;
    kind.on_parent_delete = rule == "cascade" ? kCascade : kRestrict;
  }
  kind.deletion_delay =
      std::chrono::seconds(static_cast<int>(NumberAt(operations, "post.x-deletion-delay-seconds")));
  kind.required_adapters = NamesAt(operations, "post.x-required-adapters");
  const JsonValue& fields = FieldsOfCreate(document, operations);
  kind.name_min_len = static_cast<int>(NumberAt(fields, "name.minLength"));
  kind.name_max_len = static_cast<int>(NumberAt(fields, "name.maxLength"));
  for (const auto& type : MapAt(fields, "references.properties")) {
    const std::string target =
        Substitute(TextAt(type.value(), "description"), {{"To resources of kind ", ""}});
    kind.references.push_back({type.key(), target.substr(0, target.rfind('.')),
                               static_cast<int>(NumberAt(type.value(), "minItems")),
                               static_cast<int>(NumberAt(type.value(), "maxItems"))});
  }
  return kind;
}

// The document needs no credential.
std::vector<Kind> KindsIn(const JsonValue& document) {
  const JsonObject& paths = MapAt(document, "paths");
  std::vector<Kind> kinds;
  for (const auto& path : paths) {
    const std::string plural = Substitute(path.key(), {{kRoot, ""}});
    if (plural.find('/') == std::string::npos && plural != "resources" &&
        ValueAt(path.value(), "post").is_object()) {
      kinds.push_back(KindIn(document, plural, path.value()));
    }
  }
  for (Kind& kind : kinds) {
    for (const Kind& parent : kinds) {
      if (paths.contains(kRoot + parent.plural + "/{parent_id}/" + kind.plural)) {
        kind.parent_kind = parent.kind;
      }
    }
  }
  return kinds;
}

bool HasHeader(const TransferRequest& request, std::string_view name) {
  return std::ranges::any_of(
      request.headers, [name](const auto& header) { return EqualsIgnoreCase(header.first, name); });
}

// A name that is both a key and a configured header means the header.
bool IsKeyOfDimension(const std::string& name, const TenantOptions& options) {
  const auto is_header = [&name](const auto& one) { return EqualsIgnoreCase(one.header, name); };
  return std::ranges::count(options.dimensions, name, &TenantDimension::key) > 0 &&
         GUARD("cli.header-first", std::ranges::none_of(options.dimensions, is_header));
}

}  // namespace

absl::Status ResourceClient::Open(const ClientFlags& flags) {
  if (!engine::IsUtf8(flags.reason) || flags.reason.size() > kMaxChangeReasonBytes) {
    return absl::InvalidArgumentError("--reason must be UTF-8 of at most 1,000 bytes");
  }
  reason_ = flags.reason;
  if (absl::StatusOr<TransferRequest> authorized = AuthorizedRequest(flags.server, "");
      authorized.ok()) {
    base_ = *std::move(authorized);
  } else {
    // A server on one's own machine may need no credential.
    ASSIGN_OR_RETURN(base_.url, BaseUrl(flags.server));
    if (HasCredential(flags.server)) {
      return authorized.status();
    }
    why_anonymous_ = authorized.status();
    base_.ca_file = CaFileOf(flags.server);
  }
  server_ = flags.server;
  base_.timeout = kRequestTime;
  base_.connect_timeout = std::chrono::seconds(10);
  base_.max_answer_bytes = std::size_t{256} << 20;
  RETURN_IF_ERROR(AddTenant(flags.tenant));
  TransferRequest request = base_;
  request.url += std::string(kRoot) + "openapi";
  absl::StatusOr<Reply> reply = Attempt(calls_, "GET", std::move(request));
  if (!reply.ok() && !absl::IsNotFound(reply.status())) {
    return reply.status();
  }
  const JsonValue document = std::move(reply).value_or(Reply()).body;
  RETURN_IF_ERROR(CheckServerRelease(document));
  // Another program with these routes, such as HyperFleet's server, would carry a dry run out.
  if (!GUARD("cli.dry-run-known", MapAt(document, "components.parameters").contains("DryRun"))) {
    return absl::FailedPreconditionError(base_.url + " does not serve Halo's resource API");
  }
  kinds_ = KindsIn(document);
  return FindDimensions(flags.tenant);
}

// Each pair is sent as a header even if it names a key, because a gateway may read that header.
absl::Status ResourceClient::AddTenant(const std::vector<std::string>& headers) {
  for (const std::string& header : headers) {
    const std::size_t sign = header.find('=');
    const std::string name = header.substr(0, sign);
    const std::string value = sign == std::string::npos ? "" : header.substr(sign + 1);
    if (!GUARD("cli.tenant-header", IsWordWith(name, "._-") && IsWordWith(value, "._-"))) {
      return absl::InvalidArgumentError(
          "--tenant takes a dimension or a header, as in team=pay or X-HyperFleet-Org=acme");
    }
    base_.headers.emplace_back(name, value);
  }
  return absl::OkStatus();
}

absl::Status ResourceClient::FindDimensions(const std::vector<std::string>& pairs) {
  for (const std::string& pair : pairs) {
    const std::string name = pair.substr(0, pair.find('='));
    const std::string value = pair.substr(name.size() + 1);
    if (!name.starts_with("X-") && IsKeyOfDimension(name, TenantOptionsIn(Me()))) {
      if (!dimensions_.emplace(name, value).second) {
        return absl::InvalidArgumentError("--tenant names the dimension " + name + " twice");
      }
    } else if (value != "true") {  // The system header has this value, and names no tenant.
      tenant_values_.emplace_back(engine::LowerCase(name.substr(name.rfind('-') + 1)), value);
    }
  }
  named_dimensions_ = tenant_values_.size() + dimensions_.size();
  if (dimensions_.empty()) {
    return absl::OkStatus();
  }
  std::set<std::size_t> sizes;
  for (const Grant& grant : GrantsOfCaller(Me())) {
    if (const auto both = projections::MergeTenancies(grant.tenant, dimensions_)) {
      sizes.insert(both->size());
    }
  }
  named_dimensions_ = std::max(named_dimensions_, sizes.empty() ? 0 : *sizes.begin());
  AddDimensionHeaders();
  return absl::OkStatus();
}

// An operator's token may need the dimensions' own headers. The server refuses them if a required
// one is missing.
void ResourceClient::AddDimensionHeaders() {
  auto headers = base_.headers;
  for (const TenantDimension& dimension : TenantOptionsIn(Me()).dimensions) {
    if (HasHeader(base_, dimension.header)) {
      continue;
    }
    if (dimensions_.contains(dimension.key) && !dimension.header.empty()) {
      headers.emplace_back(dimension.header, dimensions_.at(dimension.key));
    } else if (dimension.required) {
      return;
    }
  }
  base_.headers = std::move(headers);
}

const JsonValue& ResourceClient::Me() {
  if (!me_) {
    me_ = Attempt(calls_, "GET", RequestTo("/api/v1/me")).value_or(Reply()).body;
  }
  return *me_;
}

JsonValue ResourceClient::DefinitionOf(const Kind& kind) {
  if (Me().is_null()) {
    return nullptr;
  }
  return Send("GET", RequestTo("/api/v1/kinds/" + PercentEncode(kind.kind))).value_or(Reply()).body;
}

KnownSchema SchemaIn(const JsonValue& definition) {
  if (!ValueAt(definition, "schema").is_object()) {
    return definition.is_null() ? KnownSchema() : KnownSchema(nullptr);
  }
  auto schema =
      SpecSchema::Compile(ValueAt(definition, "schema"), FlagAt(definition, "schema_rules"));
  return schema.ok() ? KnownSchema(*std::move(schema)) : KnownSchema();
}

const KnownSchema& ResourceClient::SchemaOf(const Kind& kind) {
  const auto [known, is_new] = schemas_.try_emplace(kind.kind);
  if (is_new) {
    known->second = SchemaIn(DefinitionOf(kind));
  }
  return known->second;
}

bool ResourceClient::LacksRight(Access access, const Kind& kind) {
  const std::vector<Grant> grants = GrantsOfCaller(Me());
  return !grants.empty() && std::ranges::none_of(grants, [&](const Grant& grant) {
    return Allows(grant, access) && (grant.kinds.empty() || grant.kinds.contains(kind.kind));
  });
}

bool ResourceClient::IsOfNamedTenant(const JsonValue& resource) const {
  if (!std::ranges::includes(TenancyAt(resource, "tenancy"), dimensions_)) {
    return false;
  }
  const JsonObject& tenancy = MapAt(resource, "tenancy");
  return std::ranges::all_of(tenant_values_, [&tenancy](const auto& named) {
    // Only the server knows a header's dimension. If one is named like the header, no other counts.
    if (const JsonValue* own = tenancy.if_contains(named.first)) {
      return TextAt(*own, "") == named.second;
    }
    return std::ranges::any_of(tenancy, [&named](const auto& dimension) {
      return TextAt(dimension.value(), "") == named.second;
    });
  });
}

absl::StatusOr<const Kind*> ResourceClient::FindKind(std::string_view typed) const {
  // Two kinds may differ only in case.
  if (const auto exact = std::ranges::find(kinds_, typed, &Kind::kind); exact != kinds_.end()) {
    return &*exact;
  }
  const std::string lower = engine::LowerCase(typed);
  std::vector<std::string> names;
  for (const Kind& kind : kinds_) {
    if (engine::LowerCase(kind.kind) == lower || engine::LowerCase(kind.plural) == lower) {
      return &kind;
    }
    names.push_back(kind.kind);
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("the server has no kind \"%s\"; it has %s", Printable(typed),
                      names.empty() ? "no kinds" : JoinTexts(names, ", ")));
}

absl::StatusOr<Reply> ResourceClient::Attempt(KeptConnection& connection, const char* method,
                                              TransferRequest request,
                                              const KeptConnection::Reader& reader) {
  request.timeout = std::min(request.timeout, deadline_.Remaining());
  was_dry_run_judged_ = false;
  const absl::StatusOr<TransferAnswer> answer =
      CallWithTokenFile(server_.token_file.get(), connection, method, std::move(request), reader);
  if (!answer.ok()) {
    return absl::UnavailableError(
        absl::StrFormat("no answer from %s: %s", base_.url, engine::MessageOf(answer.status())));
  }
  JsonParse parsed = ParseJson(answer->body, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (answer->status == 401 && !why_anonymous_.ok()) {
    return absl::PermissionDeniedError("the server needs a credential: " +
                                       engine::MessageOf(why_anonymous_));
  }
  if (answer->status / 100 != 2) {
    std::string words = WordsOfRefusal(answer->status, parsed.value.value_or(nullptr));
    if (answer->status == 403 && (words.find("header") != std::string::npos ||
                                  words.find(kTenantHeader) != std::string::npos)) {
      absl::StrAppendFormat(&words, " (--tenant %s=VALUE names a tenant)",
                            why_anonymous_.ok() ? "KEY" : "HEADER");
    }
    was_dry_run_judged_ =
        answer->status < 500 && !connection.Header(std::string(kDryRunHeader).c_str()).empty();
    return absl::Status(CodeOfAnswer(answer->status), words + AdviceForRefusal(server_, *answer));
  }
  if (!parsed.ok() && answer->status != 204 && !reader) {
    return absl::DataLossError("the server's answer is not JSON: " + parsed.error.message);
  }
  return Reply{std::move(parsed.value).value_or(nullptr), connection.Header("ETag"),
               connection.Header("X-Halo-Cursor")};
}

TransferRequest ResourceClient::RequestTo(const std::string& path,
                                          const projections::Tenancy& tenant) const {
  TransferRequest request = base_;
  request.url += path;
  projections::Tenancy named = dimensions_;
  named.insert(tenant.begin(), tenant.end());
  // A configuration may have given this name to the header of a dimension.
  if (!named.empty() && !HasHeader(request, kTenantHeader)) {
    request.headers.emplace_back(kTenantHeader, projections::TenancyText(named));
  }
  return request;
}

absl::StatusOr<Reply> ResourceClient::Send(const char* method, const TransferRequest& request) {
  absl::StatusOr<Reply> reply = Attempt(calls_, method, request);
  const engine::Deadline last = engine::Deadline::After(kRetryTime).EarlierOf(deadline_);
  engine::Duration pause = kFirstPause;
  while (absl::IsUnavailable(reply.status())) {
    pause = std::max(pause, RemainingPause(request));
    if (pause > kRetryTime) {
      break;
    }
    BackOff(pause, last);
    if (last.HasPassed()) {
      break;
    }
    reply = Attempt(calls_, method, request);
  }
  return reply;
}

absl::StatusOr<Reply> ResourceClient::Get(const std::string& path,
                                          const projections::Tenancy& tenant) {
  return Send("GET", RequestTo(kRoot + path, tenant));
}

absl::StatusOr<Reply> ResourceClient::Change(const char* method, const std::string& path,
                                             const JsonValue& body, const std::string& etag,
                                             const projections::Tenancy& tenant) {
  TransferRequest request = RequestTo(kRoot + path, tenant);
  if (!reason_.empty()) {
    request.headers.emplace_back(kReasonHeader, PercentEncode(reason_));
  }
  // A key made from the content would replay the old answer after the resource was deleted.
  request.headers.emplace_back(
      "Idempotency-Key", engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom()));
  if (!GUARD("cli.resource-if-match", etag.empty())) {
    request.headers.emplace_back("If-Match", etag);
  }
  const std::string text = CanonicalJson(body);
  if (!body.is_null()) {
    request.body = text;
    request.headers.emplace_back("Content-Type", "application/json");
  }
  return Send(method, request);
}

absl::StatusOr<Reply> ResourceClient::PostToControlPlane(const std::string& path,
                                                         const JsonValue& body) {
  TransferRequest request = RequestTo("/api/v1/" + path);
  const std::string text = CanonicalJson(body);
  request.body = text;
  request.headers.emplace_back("Content-Type", "application/json");
  return Send("POST", request);
}

absl::StatusOr<Reply> ResourceClient::GetPage(const std::string& plural, const Query& query,
                                              const std::string& cursor) {
  std::string form = EncodeForm({{"size", "100"},
                                 {"search", query.search},
                                 {"as_of", query.as_of},
                                 {"fields", query.is_brief ? kBriefFields : ""}});
  if (!query.ref_type.empty()) {
    form +=
        "&" + EncodeForm({{"ref_type", query.ref_type}, {"ref_target_id", query.ref_target_id}});
  }
  return Get(absl::StrFormat("%s?%s&cursor=%s", plural, form, PercentEncode(cursor)));
}

absl::StatusOr<Found> ResourceClient::List(const std::string& plural, const Query& query) {
  Found found;
  Progress progress("listing", 0);
  for (std::string next;;) {
    ASSIGN_OR_RETURN(Reply page, GetPage(plural, query, next));
    if (!ValueAt(page.body, "items").is_array()) {
      return absl::DataLossError("the server's answer is not a list");
    }
    if (next.empty()) {
      found.total = static_cast<std::size_t>(NumberAt(page.body, "total"));
      found.cursor = page.cursor;
    }
    for (JsonValue& item : page.body.at("items").get_array()) {
      // A server ignores a header that it does not know, and an operator then sees every tenant.
      if (!GUARD("cli.tenant-ignored", IsOfNamedTenant(item))) {
        return absl::PermissionDeniedError(kTenantIgnored);
      }
      found.items.push_back(std::move(item));
    }
    next = TextAt(page.body, "next_cursor");
    if (next.empty() || query.wants_one_page) {
      return found;
    }
    progress.Show(found.items.size());
  }
}

absl::StatusOr<Found> ResourceClient::ListByIds(const std::string& plural,
                                                const std::set<std::string>& ids,
                                                const Query& query) {
  Found all;
  for (auto id = ids.begin(); id != ids.end();) {
    std::set<std::string> batch;
    while (id != ids.end() && batch.size() < kIdsPerSearch) {
      batch.insert(*id++);
    }
    Query part = query;
    part.search = SearchBoth(SearchIn("id", batch), query.search);
    ASSIGN_OR_RETURN(Found found, List(plural, part));
    for (JsonValue& item : found.items) {
      all.items.push_back(std::move(item));
    }
    all.total += found.total;
    all.cursor = all.cursor.empty() ? found.cursor : all.cursor;
  }
  return all;
}

absl::Status ResourceClient::Watch(const std::string& parameters,
                                   const KeptConnection::Reader& reader) {
  TransferRequest request = RequestTo("/api/v1/watch?" + parameters);
  // A silent watch must leave time for another before the deadline.
  request.timeout = std::clamp(deadline_.Remaining() / 3, kShortestWatchTime, kWatchTime);
  absl::Status ended = Attempt(watches_, "GET", std::move(request), reader).status();
  // Whatever dropped the watch may have dropped the idle connection too.
  if (absl::IsUnavailable(ended)) {
    calls_ = KeptConnection();
  }
  return ended;
}

std::string SearchText(std::string_view value) {
  return absl::StrFormat("'%s'", Substitute(value, {{"\\", "\\\\"}, {"'", "\\'"}}));
}

std::string SearchIn(std::string_view field, const std::set<std::string>& values) {
  std::vector<std::string> texts(values.size());
  std::ranges::transform(values, texts.begin(), SearchText);
  return absl::StrFormat("%s in [%s]", field, JoinTexts(texts));
}

std::string SearchBoth(const std::string& left, const std::string& right) {
  return left.empty() || right.empty() ? left + right : left + " and " + right;
}

std::string PathOf(const Kind& kind, const JsonValue& resource) {
  return kind.plural + "/" + PercentEncode(TextAt(resource, "id"));
}

bool IsDeleting(const JsonValue& resource) {
  return !TextAt(resource, "deleted_time").empty();
}

bool IsWaiting(const JsonValue& resource) {
  return !TextAt(resource, "delete_after").empty() && !IsDeleting(resource);
}

bool AffectsAllRequests(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsPermissionDenied(status);
}

void BackOff(engine::Duration& pause, engine::Deadline deadline) {
  std::this_thread::sleep_for(std::min(pause, deadline.Remaining()));
  pause = std::min<engine::Duration>(pause * 2, std::chrono::seconds(2));
}

}  // namespace api::cli::resources
