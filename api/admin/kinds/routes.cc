// GET, PUT and DELETE of /api/v1/kinds/{kind}.

#include <absl/strings/str_format.h>

#include "api/admin/kinds/capability.h"
#include "api/admin/kinds/change.h"
#include "api/admin/kinds/effects.h"
#include "api/admin/kinds/mistakes.h"
#include "api/common/quoting.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/parameters.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/kinds.h"

namespace api {
namespace {

std::vector<std::string> SkippedRulesOf(const KindDefinition& definition) {
  return definition.schema == nullptr ? std::vector<std::string>()
                                      : definition.schema->unsupported();
}

ReadAnswer ShowKind(const KindCatalog& catalog, const Call& call, const LatestView& view) {
  const std::string kind(call.request->PathParameter("kind"));
  const auto* entry = view.Get<projections::StoredKinds>().value()->Find(kind);
  // During a roll the served kind also has the adapters of other replicas' files.
  const auto definition = (entry == nullptr ? catalog.of_file() : *call.kinds).DefinitionOf(kind);
  if (!definition || !call.caller.tenant.SeesKind(kind)) {
    return ControlError(404, "there is no such kind");
  }
  const std::vector<std::string> skipped = SkippedRulesOf(*definition);
  JsonObject status{{"source", entry == nullptr ? "file" : "journal"},
                    {"skippedRules", JsonArray(skipped.begin(), skipped.end())}};
  if (entry != nullptr) {
    status["updatedBy"] = schemas::Text(entry->table().by());
    status["updatedAt"] = engine::FormatTimestamp({entry->table().at()});
  }
  return [found = *definition, status](const auto& /*gone*/) {
    JsonObject json = found.ToJson();
    json["status"] = status;
    return JsonResponse(200, CanonicalJson(json));
  };
}

// Handles one PUT or DELETE. Blocks; fails as KindChange does.
class KindWriter {
 public:
  KindWriter(const Host& host, const Call& call) : host_(host), call_(call) {}

  absl::StatusOr<Response> Run() {
    ASSIGN_OR_RETURN(const auto key, RetryKeyOf(request(), call_.caller));
    if (key && !IsDryRun(request())) {
      key_ = {key->key, engine::Sha256Of(ContentHashOf(request()))};
    }
    if (request().method() == Method::kPut) {
      RETURN_IF_ERROR(ReadDefinition());
    }
    absl::StatusOr<Response> response = Attempt();
    while (response.status() == PrepareAgainError()) {
      response = Attempt();
    }
    return response;
  }

 private:
  const Request& request() const { return *call_.request; }

  absl::StatusOr<bool> Switch(const std::string& name) const {
    const std::string_view value = QueryValue(request(), name).value_or("false");
    if (value != "true" && value != "false") {
      return absl::InvalidArgumentError(name + " must be true or false");
    }
    return value == "true";
  }

  absl::Status ReadDefinition() {
    if (!MayServeResources(host_)) {
      return absl::FailedPreconditionError(
          "this server has `entities: []` and an open resource API; set server.jwt.enabled first");
    }
    // The rest of the room is for indentation.
    if (!GUARD("kinds.body-size", request().body().size() <= 4 * kMaxKindBytes)) {
      return absl::InvalidArgumentError("a kind with its schema may have 1,000 KiB as JSON");
    }
    ASSIGN_OR_RETURN(may_adopt_, Switch("adopt"));
    ASSIGN_OR_RETURN(const bool may_skip, Switch("skipUnsupported"));
    ASSIGN_OR_RETURN(KindDefinition definition, KindDefinition::Parse(request().body()));
    if (definition.descriptor.kind != kind_) {
      return absl::InvalidArgumentError("kind must be the same in the path and in the body");
    }
    skipped_ = SkippedRulesOf(definition);
    if (!GUARD("kinds.unsupported", may_skip || skipped_.empty())) {
      return absl::InvalidArgumentError(
          absl::StrFormat("Halo cannot run these rules; --skip-unsupported (skipUnsupported=true) "
                          "leaves them out: %s",
                          JoinTexts(skipped_, "; ")));
    }
    definition_ = std::move(definition);
    return absl::OkStatus();
  }

  absl::StatusOr<JsonObject> Forecast(const engine::View& view) const {
    return ForecastKindChange(
        host_.kinds, view, *definition_,
        {.stop = engine::Deadline::After(request().deadline().Remaining() / 2),
         .has_tenants = host_.authenticator.options().tenant.enabled,
         .validates_specs = IsDryRun(request())});
  }

  // Returns an empty text if the write may go ahead.
  absl::StatusOr<std::string> WhyUnconfirmed(const engine::View& view) const {
    const std::vector<std::string_view> confirmed = QueryItems(request(), "confirm");
    if (!definition_ || IsDryRun(request()) || std::ranges::count(confirmed, "All") > 0) {
      return std::string();
    }
    ASSIGN_OR_RETURN(const JsonObject forecast, Forecast(view));
    return UnconfirmedEffects(forecast, confirmed);
  }

  // Returns an empty text unless If-Match names another version than the stored one.
  std::string WhyOutdated(const projections::StoredKinds& stored) const {
    const auto* entry = stored.Find(kind_);
    const std::string tag = absl::StrFormat(
        "\"%s\"", entry == nullptr ? "none" : engine::FormatTimestamp({entry->table().at()}));
    const auto names_it = [&](std::string_view one) {
      return one == tag || (one == "*" && entry != nullptr);
    };
    if (!request().Header("If-Match") ||
        std::ranges::any_of(HeaderItems(request(), "If-Match"), names_it)) {
      return "";
    }
    return entry == nullptr ? absl::StrFormat("the kind %s is no longer in the journal", kind_)
                            : absl::StrFormat("a newer definition of %s is in force, by %s", kind_,
                                              std::string(schemas::Text(entry->table().by())));
  }

  absl::StatusOr<Response> Attempt() const {
    ASSIGN_OR_RETURN(const engine::ViewPtr view, host_.store.main().coalescer().JoinAndWait());
    ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(*view));
    const bool is_stored = stored->Find(kind_) != nullptr;
    const bool is_of_file = !is_stored && host_.kinds.of_file().registry.FindKind(kind_) != nullptr;
    if (is_of_file && !GUARD("kinds.adopt", may_adopt_)) {
      return absl::FailedPreconditionError(
          kind_ + " comes from the configuration; " +
          (definition_ ? "--adopt (adopt=true) moves it into the journal" : "remove it there"));
    }
    if (definition_) {
      RETURN_IF_ERROR(CheckNoNewMistakes(*definition_, *stored, host_.kinds.of_file()));
    }
    ASSIGN_OR_RETURN(
        const KindChange change,
        KindChange::Prepare(host_.kinds, *view, kind_, definition_ ? &*definition_ : nullptr));
    JsonObject answer;
    if (definition_ && IsDryRun(request())) {
      ASSIGN_OR_RETURN(answer, Forecast(*view));
    }
    ASSIGN_OR_RETURN(const std::string unconfirmed, WhyUnconfirmed(*view));
    answer["kind"] = kind_;
    answer["skippedRules"] = JsonArray(skipped_.begin(), skipped_.end());
    if (definition_ && definition_->schema != nullptr) {
      const std::vector<std::string>& warnings = definition_->schema->warnings();
      answer["warnings"] = JsonArray(warnings.begin(), warnings.end());
    }
    const char* made = is_of_file ? "adopted" : "created";
    const char* result = !definition_ ? "deleted" : is_stored ? "changed" : made;
    const auto step = [&](const engine::DecideContext& context) -> absl::StatusOr<StepDecision> {
      ASSIGN_OR_RETURN(engine::Proposal proposal, change.Propose(call_.caller.actor, context));
      // Propose has made sure that `stored` is still current.
      if (const std::string outdated = WhyOutdated(*stored); !outdated.empty()) {
        return StepDecision{ControlError(412, outdated)};
      }
      if (!definition_ && !is_stored) {
        return StepDecision{ControlError(404, "there is no such kind")};
      }
      // It is refused only here, so that a retry gets its stored response.
      if (!unconfirmed.empty()) {
        return StepDecision{ControlError(409, unconfirmed)};
      }
      answer["result"] = proposal.audit ? result : "unchanged";
      StepDecision decision{
          JsonResponse(is_stored || is_of_file ? 200 : 201, CanonicalJson(answer))};
      if (proposal.audit && GUARD("kinds.dry-run", !IsDryRun(request()))) {
        proposal.audit = AuditDraftOf(call_, proposal.audit->action, kind_);
        if (!skipped_.empty()) {
          proposal.audit->details["skippedRules"] = std::to_string(skipped_.size());
        }
        decision.proposal = std::move(proposal);
      }
      return decision;
    };
    ASSIGN_OR_RETURN(const auto response,
                     RunStep(host_.store.committer(), step, request().deadline(), key_));
    return response.value_or(StateUnavailable());
  }

  const Host& host_;
  const Call& call_;
  const std::string kind_{call_.request->PathParameter("kind")};
  std::optional<engine::RetryKey> key_;
  std::optional<KindDefinition> definition_;
  std::vector<std::string> skipped_;
  bool may_adopt_ = false;
};

Response WriteKind(const Host& host, const Call& call) {
  absl::StatusOr<Response> response = KindWriter(host, call).Run();
  const absl::Status& why = response.status();
  if (absl::IsInvalidArgument(why) || absl::IsFailedPrecondition(why)) {
    return ControlError(absl::IsInvalidArgument(why) ? 400 : 409, engine::MessageOf(why));
  }
  return response.ok() ? *std::move(response)
                       : StoreFailure(*call.request, why,
                                      absl::IsUnknown(why) ? Outcome::kUnknown : Outcome::kNone);
}

}  // namespace

void AddKindDefinitionRoutes(Host& host) {
  constexpr char kPattern[] = "/api/v1/kinds/{kind}";
  const Blocking write{&host.Keep<Workers>(1, std::size_t{32}),
                       std::bind_front(WriteKind, std::cref(host))};
  host.routes.Add({
      {Method::kGet, kPattern, Access::kBrowse,
       Read{std::bind_front(ShowKind, std::cref(host.kinds))}},
      {Method::kPut, kPattern, Access::kAdmin, write,
       KnownParameters{.single = {kDryRunParameter, "adopt", "skipUnsupported"},
                       .lists = {"confirm"}}},
      {Method::kDelete, kPattern, Access::kAdmin, write,
       KnownParameters{.single = {kDryRunParameter}}},
  });
}

}  // namespace api
