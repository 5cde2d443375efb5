#include "api/openapi/components.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "api/access/authorization.h"
#include "api/dispatch/adapter_headers.h"
#include "api/dispatch/client_lease.h"
#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/parameters.h"
#include "api/http/problem.h"
#include "api/openapi/schemas.h"
#include "api/resources/list_params.h"
#include "engine/base/check.h"
#include "projections/search/parser.h"

namespace api {
namespace {

constexpr auto kMaxSearch = static_cast<std::int64_t>(projections::search::kMaxSearchBytes);

struct Refused {
  int status;
  std::string_view why;
};
constexpr std::array<Refused, 11> kRefused = {{
    {400, "The request is malformed or has an invalid value."},
    {401, "The token is missing or invalid, or it names no user and the request is a write."},
    {403,
     "The request is cross-origin, its headers name no tenant, a system caller tries to change a "
     "resource, or a caller who is not an operator uses `as_of`."},
    {404, "There is no such resource."},
    {409, "The request conflicts with the state of this resource or another one."},
    {410, "The history that the request needs is gone or was compacted."},
    {412, "The resource does not match `If-Match`."},
    {413, "The body or the resulting record is too large."},
    {422,
     "The `Idempotency-Key` was used for another request, or a child is created without its "
     "parent."},
    {429, "The address has sent too many wrong operators' tokens."},
    {503,
     "The store cannot be reached, or too many requests wait: nothing was done, or `outcome` "
     "is `unknown`."},
}};

JsonObject Parameter(std::string_view name, std::string_view in, std::string_view description,
                     JsonObject schema) {
  return {{"name", name}, {"in", in}, {"description", description}, {"schema", std::move(schema)}};
}

JsonObject Bounded(std::int64_t maximum, std::int64_t fallback) {
  return {{"type", "integer"}, {"minimum", 1}, {"maximum", maximum}, {"default", fallback}};
}

JsonObject TextSchema() {
  return {{"type", "string"}};
}

std::string OrderDescription() {
  std::string text =
      "Fields to order by, comma-separated or as repeated parameters, each optionally followed by "
      "` asc` (the default) or ` desc`. Ties are broken by id. One of: ";
  for (const std::string_view name : projections::ColumnNames()) {
    text += text.ends_with(": ") ? "" : ", ";
    text += name;
  }
  return text + ".";
}

std::string FieldsDescription() {
  std::string text =
      "Members to return, comma-separated or as repeated parameters; `id` is always included. "
      "Members of conditions can be selected too: `status.conditions.reason`. One of: ";
  for (const std::string_view name : FieldNames()) {
    text += text.ends_with(": ") ? "" : ", ";
    text += name;
  }
  return text + ".";
}

JsonObject HeadersOf(std::initializer_list<std::string_view> names) {
  JsonObject headers;
  for (const std::string_view name : names) {
    headers[name] = Ref("headers", name);
  }
  return headers;
}

JsonObject Body(std::string_view type, std::string_view schema) {
  return {{type, JsonObject{{"schema", Ref("schemas", schema)}}}};
}

JsonObject RefusalResponse(std::string_view description, JsonObject headers) {
  return {{"description", description},
          {"headers", std::move(headers)},
          {"content", Body("application/problem+json", "ProblemDetails")}};
}

JsonObject WithRecoveryParameters(JsonObject parameters) {
  parameters["Reason"] =
      Parameter(kReasonHeader, "header",
                "Why the change is made, for the audit and the history: percent-encoded UTF-8 of "
                "at most 1,000 bytes.",
                TextSchema());
  parameters["Fence"] = Parameter(
      kFenceHeader, "header",
      "`NAME:TOKEN` of a lease. The answer is 409 once that term has ended.", TextSchema());
  parameters["DryRun"] =
      Parameter(kDryRunParameter, "query", "`All` or `true`: answer as usual, but write nothing.",
                {{"type", "string"}, {"enum", JsonArray{"All", "true", "false"}}});
  parameters["Now"] = Parameter("now", "query", "An admin skips the `deletion_delay` with `true`.",
                                {{"type", "boolean"}});
  parameters["RemovedName"] =
      Parameter("name", "query", "Only resources with this name or id.", TextSchema());
  parameters["RemovedOwner"] =
      Parameter("owner_id", "query", "Only children of this resource.", TextSchema());
  JsonObject paused = Parameter("generation", "query", "The generation that the runner saw paused.",
                                {{"type", "integer"}, {"minimum", 1}});
  paused["required"] = true;
  parameters["PausedGeneration"] = std::move(paused);
  return parameters;
}

JsonObject WithWatchParameters(JsonObject parameters) {
  parameters["Streams"] =
      Parameter("streams", "query", "`resources`, `statuses`, or both with a comma.", TextSchema());
  parameters["WatchCursor"] = Parameter(
      "cursor", "query", "Start after this `X-Halo-Cursor` or id of an event.", TextSchema());
  parameters["LastEventId"] = Parameter(
      "Last-Event-ID", "header", "Resume after this event. It overrides `cursor`.", TextSchema());
  return parameters;
}

}  // namespace

JsonArray DocumentTags(const projections::Registry& registry) {
  JsonArray tags;
  const auto add = [&tags](std::string_view name, std::string_view description) {
    tags.push_back(JsonObject{{"name", name}, {"description", description}});
  };
  add("API", "Service metadata and this document.");
  add("Resource", "Resources of every kind.");
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    if (kind.kind != "API" && kind.kind != "Resource") {
      add(kind.kind, "Resources of the kind " + kind.kind +
                         (kind.is_root() ? "." : ", each owned by a " + kind.parent_kind + "."));
    }
  }
  return tags;
}

JsonObject ComponentParameters() {
  JsonObject order = Parameter("order", "query", OrderDescription(), TextSchema());
  order["schema"].as_object()["default"] = "created_time desc";
  JsonObject freshness = Parameter(
      "freshness", "query",
      "`latest` includes every write acknowledged before the request; `cached` does not query the "
      "store.",
      {{"type", "string"}, {"enum", JsonArray{"latest", "cached"}}, {"default", "latest"}});
  JsonObject id{{"type", "string"}, {"pattern", "^[A-Za-z0-9._-]{1,128}$"}};
  JsonObject parameters = {
      {"Page", Parameter("page", "query", "Page number, starting at 1.", Bounded(kMaxPage, 1))},
      {"Size",
       Parameter("size", "query", "Items per page.", Bounded(kMaxPageSize, kDefaultPageSize))},
      {"Order", std::move(order)},
      {"RefType", Parameter("ref_type", "query",
                            "Only resources that have a reference of this type to `ref_target_id`.",
                            TextSchema())},
      {"RefTargetId",
       Parameter("ref_target_id", "query", "The id of the target of `ref_type`.", TextSchema())},
      {"Search", Parameter("search", "query",
                           "A filter in a subset of the Tree Search Language (TSL): `labels.team = "
                           "'x' and (generation > 3 or not name like 'dev-%')`.",
                           {{"type", "string"}, {"maxLength", kMaxSearch}})},
      {"Cursor",
       Parameter("cursor", "query",
                 "Instead of `page`: blank for the first page, then the previous page's "
                 "`next_cursor`. An item whose sort key does not change appears exactly once.",
                 TextSchema())},
      {"Fields", Parameter("fields", "query", FieldsDescription(), TextSchema())},
      {"Kind", Parameter("kind", "query", "Only resources of this kind.", TextSchema())},
      {"Freshness", std::move(freshness)},
      {"AsOf", Parameter("as_of", "query",
                         "For operators: show the state after this transaction (a number), or at "
                         "this time (RFC 3339).",
                         TextSchema())},
      {"AtLeast",
       Parameter("X-Halo-At-Least", "header",
                 "An `X-Halo-Cursor`. The response is at least as recent, whatever the freshness.",
                 TextSchema())},
      {"HistoryLimit", Parameter("limit", "query", "Maximum number of changes.", Bounded(100, 20))},
      {"HistoryCursor",
       Parameter("cursor", "query", "`next` of the page before this one.", TextSchema())},
      {"IfMatch",
       Parameter("If-Match", "header",
                 "ETags, with or without `W/`. The resource must match one; `*` matches any.",
                 TextSchema())},
      {"IdempotencyKey",
       Parameter("Idempotency-Key", "header",
                 "For 24 hours, a retry with the same key, on any replica, gets the first response "
                 "and is not applied again.",
                 {{"type", "string"}, {"minLength", 1}, {"maxLength", kMaxIdempotencyKeyBytes}})},
      {"RequestId", Parameter("X-Request-ID", "header",
                              "Identifies the request in logs, responses and the audit. The server "
                              "generates one if it is missing or invalid.",
                              std::move(id))},
  };
  parameters["Tenant"] = Parameter(
      kTenantHeader, "header",
      "The tenant to act for, such as `team=pay`, with commas between dimensions.", TextSchema());
  return WithWatchParameters(WithRecoveryParameters(std::move(parameters)));
}

JsonObject ComponentHeaders() {
  const auto header = [](std::string_view description, bool is_required) {
    return JsonObject{
        {"description", description}, {"required", is_required}, {"schema", TextSchema()}};
  };
  return {{"ETag",
           header("The version of the resource, for `If-Match`. Absent when it is gone.", false)},
          {"Retry-After", header("Seconds to wait.", true)},
          {"Vary", header("The request headers that the response depends on.", true)},
          {"WWW-Authenticate", header("`Bearer`, and why the token was refused.", true)},
          {"X-Halo-Cursor", header("A point in the store's history that covers this response, for "
                                   "`X-Halo-At-Least` and watches.",
                                   false)},
          {kDryRunHeader, header("`true` if the request was a dry run.", false)},
          {"X-Halo-Hidden-Children",
           header("In a dry run, how many resources would go too that the caller may not read.",
                  false)},
          {kFencedHeader, header("`true` if the term in `X-Halo-Fence` has ended.", false)},
          {kHasChildrenHeader,
           header("`true` if the resource is finalizing and still has children. An adapter should "
                  "tear it down after them.",
                  false)},
          {kLostWriteHeader,
           header("The id of a lost write that names the resource, or `unknown` while the replica "
                  "is still making the list or a restore waits for its confirmation. An adapter "
                  "should leave the resource alone while this header is there.",
                  false)},
          {"X-Halo-Tx", header("For operators: the transaction that the answer shows.", false)},
          {"X-Request-ID", header("The request id.", true)}};
}

JsonObject ComponentResponses() {
  JsonObject responses;
  for (const Refused& refused : kRefused) {
    JsonObject headers = HeadersOf({"X-Request-ID", "X-Halo-Cursor", "Vary"});
    if (refused.status == 401) {
      headers["WWW-Authenticate"] = Ref("headers", "WWW-Authenticate");
    }
    if (refused.status == 409) {
      headers[kFencedHeader] = Ref("headers", kFencedHeader);
    }
    if (refused.status == 429 || refused.status == 503) {
      headers["Retry-After"] = Ref("headers", "Retry-After");
    }
    responses["Problem" + std::to_string(refused.status)] =
        RefusalResponse(refused.why, std::move(headers));
  }
  responses["Fault"] = RefusalResponse("The request could not be read, or the server is at fault.",
                                       HeadersOf({"X-Request-ID", "Vary"}));
  return responses;
}

JsonObject ComponentSecurity() {
  return {{"BearerAuth",
           JsonObject{{"type", "http"},
                      {"scheme", "bearer"},
                      {"description",
                       "A token of an issuer that the server knows (RS256, RS384, "
                       "RS512, PS256, ES256 or ES384), a service token or an operator's."}}}};
}

JsonObject Success(std::string_view description, std::string_view schema, bool has_tag) {
  JsonObject headers = HeadersOf({"X-Request-ID", "X-Halo-Cursor", "X-Halo-Tx"});
  if (has_tag) {
    headers["ETag"] = Ref("headers", "ETag");
  }
  JsonObject response{{"description", description}, {"headers", std::move(headers)}};
  if (!schema.empty()) {
    response["content"] = Body("application/json", schema);
  }
  return response;
}

JsonObject WithAdapterHeaders(JsonObject response) {
  for (const char* name : {kHasChildrenHeader, kLostWriteHeader}) {
    response.at("headers").as_object()[name] = Ref("headers", name);
  }
  return response;
}

void AddRefusals(std::span<const int> statuses, JsonObject& responses) {
  for (const int status : statuses) {
    ENGINE_CHECK(std::ranges::find(kRefused, status, &Refused::status) != kRefused.end());
    responses[std::to_string(status)] = Ref("responses", "Problem" + std::to_string(status));
  }
  responses["default"] = Ref("responses", "Fault");
}

}  // namespace api
