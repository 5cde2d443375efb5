// ResourceMutation: the Mutation that runs the rule of a prepared resource request.

#pragma once

#include <variant>

#include "api/resources/routes.h"
#include "projections/resources/report.h"
#include "projections/resources/rollback.h"

namespace api {

struct ResourceMutation {
  ResourceApi api;
  std::variant<projections::CreateRequest, projections::PatchRequest, projections::DeleteRequest,
               projections::ForceDeleteRequest, projections::ReportRequest,
               projections::RevertRequest>
      request;
  // The validation rests on the target having this spec. It is empty if the target was unknown.
  std::optional<std::string> assumed_spec = {};
  // It validates the request against another state of the target. It is set with each assumption.
  std::function<Prepared(const Call&, const projections::ResourceEntry&)> validate_again = {};
  // A merge patch was applied to this version of the target.
  std::optional<projections::ResourceVersion> assumed_version = {};

  absl::StatusOr<Decision> operator()(const Call& call, const engine::DecideContext& context) const;
};

// Returns why this replica must leave a resource alone: it lacks the kind, which another replica
// may have. The text is empty otherwise.
std::string WhyKindIsForeign(const ResourceApi& api, const projections::RuleContext& rules,
                             std::string_view id);

// Fails as the health of the streams does, and as Kinds::CheckCurrent.
absl::StatusOr<projections::RuleContext> RulesOf(const Kinds& kinds, std::string_view reason,
                                                 const engine::DecideContext& context,
                                                 const projections::TenantCap* cap = nullptr);

// `status` is that of a response with a document. The decision may outlive `api`.
Decision DecisionOf(const ResourceApi& api, const Call& call, projections::Judgement judgement,
                    const std::string& id, int status);

// Returns a mutation that only refuses. A refusal that rests on the state goes through the
// committer, so that the retry of a request that has changed this state gets the stored response.
Mutation RefuseInTurn(Problem problem);

// Returns the mutation, or the response to a failure of the store.
Prepared PreparedOf(const Call& call, absl::StatusOr<Mutation> mutation);

}  // namespace api
