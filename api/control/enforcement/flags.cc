// Evaluates toggles and experiments by the OpenFeature Remote Evaluation Protocol (OFREP).

#include <variant>

#include "api/control/enforcement/routes.h"
#include "api/control/enforcement/variants.h"
#include "api/control/tokens/credential_groups.h"
#include "api/identity/secrets.h"
#include "api/identity/user_id.h"
#include "api/policy/assign.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

// A longer body is read on a worker, and more flags are evaluated there.
constexpr std::size_t kContextBytesInPlace = std::size_t{128} << 10;
constexpr std::size_t kFlagsInPlace = 64;
// With this, a key names the experiment even if a toggle has the same name.
constexpr std::string_view kExperimentKey = "experiment:";

Response EvaluationFailure(const Request& request, int status, const char* code,
                           std::string_view details) {
  JsonObject failure{{"errorCode", code}, {"errorDetails", details}};
  if (const std::string_view key = request.PathParameter("key"); !key.empty()) {
    failure["key"] = key;
  }
  return JsonResponse(status, CanonicalJson(failure));
}

// It points into the call's policy and view.
struct Evaluation {
  const projections::ProvenKillList* kills = nullptr;
  std::string user = {};
  policy::Names groups = {};
  const policy::Ring* ring = nullptr;

  void WriteToggle(const policy::Toggle& toggle, JsonWriter& json) const {
    const bool is_killed =
        GUARD_AGAINST("enforce.killed-toggle", kills->Find("toggle:" + toggle.name) != nullptr);
    const policy::ToggleRule* rule = policy::MatchingRule(toggle, user, groups, RingName());
    const bool is_on = !is_killed && toggle.IsOn(rule);
    const char* reason = rule == nullptr ? "STATIC" : rule->percent ? "SPLIT" : "TARGETING_MATCH";
    json.BeginObject().Key("key").String(toggle.name);
    json.Key("value").Bool(is_on).Key("variant").String(is_on ? "on" : "off");
    End(reason, is_killed, json);
  }

  // Some providers fail without `value` or `variant`. A user outside the experiment gets the
  // control's name, and an empty variant so that she does not count as a participant.
  void WriteExperiment(std::string_view key, const policy::Experiment& experiment,
                       JsonWriter& json) const {
    const auto [variant, is_killed] = VariantServedTo(user, ring, experiment, *kills);
    json.BeginObject().Key("key").String(key);
    const policy::Variant* value = variant == nullptr ? ControlOf(experiment) : variant;
    json.Key("value").String(value == nullptr ? std::string_view() : value->name);
    json.Key("variant").String(variant == nullptr ? std::string_view() : variant->name);
    End(variant == nullptr ? "STATIC" : "SPLIT", is_killed, json);
  }

  std::string_view RingName() const { return ring == nullptr ? std::string_view() : ring->name; }

  // For the reason DISABLED, the providers of Go and Ruby would return the code's default.
  void End(const char* reason, bool is_killed, JsonWriter& json) const {
    json.Key("reason").String(is_killed ? "STATIC" : reason);
    json.Key("metadata").BeginObject().Key("ring").String(RingName());
    if (is_killed) {
      json.Key("killed").Bool(true);
    }
    json.EndObject().EndObject();
  }
};

// Fills in the user and the groups that the body names, or returns the refusal.
std::optional<Response> ReadEvaluationContext(const Request& request, Evaluation& evaluation) {
  const auto invalid = [&request](const char* details) {
    return EvaluationFailure(request, 400, "INVALID_CONTEXT", details);
  };
  const JsonParse body = ParseJson(request.body());
  if (!body.ok() || !body.value->is_object()) {
    return EvaluationFailure(request, 400, "PARSE_ERROR",
                             body.ok() ? "the body must be a JSON object" : body.error.message);
  }
  const JsonValue& context = ValueAt(*body.value, "context");
  const JsonValue& key = ValueAt(context, "targetingKey");
  const JsonValue& groups = ValueAt(context, "groups");
  if (!context.is_null() && !context.is_object()) {
    return invalid("context must be an object");
  }
  evaluation.user = engine::Trim(TextAt(context, "targetingKey"));
  if ((!key.is_null() && !key.is_string()) || engine::CountCharacters(evaluation.user) > 256) {
    return invalid("targetingKey must be a string of at most 256 characters");
  }
  const auto is_string = [](const JsonValue& group) { return group.is_string(); };
  if (!GUARD("flags.groups-are-a-list",
             groups.is_null() ||
                 (groups.is_array() && std::ranges::all_of(groups.get_array(), is_string)))) {
    return invalid("groups must be a list of strings");
  }
  policy::NameSet distinct;
  for (const std::string& group : NamesAt(context, "groups")) {
    distinct.emplace(engine::Trim(group));
  }
  evaluation.groups.assign(distinct.begin(), distinct.end());
  return std::nullopt;
}

std::variant<Evaluation, Response> PrepareEvaluation(Provisioning provisioning, const Call& call,
                                                     const ProvenView& view) {
  const auto kills = view.Get<projections::ProvenKillList>();
  if (!kills.ok() || call.policy.good == nullptr) {
    return kills.ok() ? PolicyNotLoaded() : StateUnavailable();
  }
  Evaluation evaluation{*kills};
  if (std::optional<Response> refusal = ReadEvaluationContext(*call.request, evaluation)) {
    return *std::move(refusal);
  }
  if (GUARD_AGAINST("flags.own-user",
                    std::ranges::count(call.caller.permissions, Access::kFlags) == 0)) {
    if (!evaluation.user.empty() &&
        CanonicalUser(evaluation.user) != CanonicalUser(call.caller.actor)) {
      return ControlError(403, "this credential may ask only about its own user");
    }
    // Hashes take an id as it is spelled, so only the credential's spelling gives the true ring.
    evaluation.user = call.caller.actor;
    evaluation.groups = call.caller.groups;
  } else if (evaluation.user.empty()) {
    return EvaluationFailure(*call.request, 400, "TARGETING_KEY_MISSING",
                             "targetingKey must name the user");
  } else if (GUARD_AGAINST("flags.directory-wins", provisioning.HasDirectory(*view.ptr())) &&
             !provisioning.CorrectGroups(*view.ptr(), evaluation.user, evaluation.groups).ok()) {
    return StateUnavailable();
  }
  // Each rule goes through all groups, so the others are dropped once.
  evaluation.groups = NamedGroups(*call.policy.good, std::move(evaluation.groups));
  evaluation.ring = policy::RingOf(*call.policy.good, evaluation.user, evaluation.groups);
  return evaluation;
}

Response EvaluateOneFlag(const Evaluation& evaluation, const Call& call) {
  const policy::Policy& policy = *call.policy.good;
  const std::string_view key = call.request->PathParameter("key");
  const std::string_view name =
      key.substr(key.starts_with(kExperimentKey) ? kExperimentKey.size() : 0);
  Response response;
  response.body.reserve(160);
  JsonWriter json(response.body);
  if (const policy::Toggle* toggle = policy.FindToggle(key)) {
    evaluation.WriteToggle(*toggle, json);
  } else if (const policy::Experiment* experiment = policy.FindExperiment(name)) {
    evaluation.WriteExperiment(key, *experiment, json);
  } else {
    return EvaluationFailure(*call.request, 404, "FLAG_NOT_FOUND",
                             "the policy has no toggle or experiment of this name");
  }
  return response;
}

Response EvaluateAllFlags(const Evaluation& evaluation, const Call& call) {
  const policy::Policy& policy = *call.policy.good;
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("flags").BeginArray();
  for (const policy::Toggle& toggle : policy.toggles) {
    evaluation.WriteToggle(toggle, json);
  }
  for (const policy::Experiment& experiment : policy.experiments) {
    const std::string prefix(policy.FindToggle(experiment.name) == nullptr ? "" : kExperimentKey);
    evaluation.WriteExperiment(prefix + experiment.name, experiment, json);
  }
  json.EndArray().EndObject();
  // The tag depends on the answer alone, so all replicas give the same.
  const std::string tag = "\"" + TokenHash(response.body).substr(0, 32) + "\"";
  if (HasEntityTag(*call.request, tag)) {
    response = NoContent();
    response.status = 304;
  }
  return response.With("ETag", tag);
}

ReadAnswer EvaluateFlags(Provisioning provisioning, const Call& call, const ProvenView& view) {
  const bool wants_all = call.request->PathParameter("key").empty();
  const auto respond = [provisioning, wants_all](const Call& asked, const ProvenView& proven) {
    auto prepared = PrepareEvaluation(provisioning, asked, proven);
    const auto* evaluation = std::get_if<Evaluation>(&prepared);
    if (evaluation == nullptr) {
      return std::get<Response>(std::move(prepared));
    }
    return wants_all ? EvaluateAllFlags(*evaluation, asked) : EvaluateOneFlag(*evaluation, asked);
  };
  const policy::Policy* policy = call.policy.good.get();
  const std::size_t flags =
      wants_all && policy != nullptr ? policy->toggles.size() + policy->experiments.size() : 1;
  if (flags <= kFlagsInPlace && call.request->body().size() <= kContextBytesInPlace) {
    return respond(call, view);
  }
  return LongRead([respond, call, view](const auto& /*gone*/) { return respond(call, view); });
}

Response AnswerPreflight(const Call& /*call*/) {
  return NoContent()
      .With("Access-Control-Allow-Methods", "POST")
      .With("Access-Control-Allow-Headers",
            "Authorization, Content-Type, If-None-Match, X-API-Key, *")
      .With("Access-Control-Max-Age", "7200");
}

}  // namespace

void AddFlagRoutes(Host& host, Provisioning provisioning) {
  const ProvenRead read{.show = std::bind_front(EvaluateFlags, provisioning),
                        .without_store = StateUnavailable,
                        .pool = &host.Keep<Workers>(2, 4096),
                        .sends_cursor = false};
  for (const char* path : {"/ofrep/v1/evaluate/flags", "/ofrep/v1/evaluate/flags/{key}"}) {
    // Providers send these two after an event. Every answer is current, so they change nothing.
    const KnownParameters known{.single = {"flagConfigEtag", "flagConfigLastModified"}};
    host.routes.Add({{Method::kPost, path, Access::kFlags, read, known},
                     {Method::kOptions, path, Access::kPublic, Immediate{AnswerPreflight}}});
  }
}

}  // namespace api
