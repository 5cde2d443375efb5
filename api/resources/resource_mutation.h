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

  absl::StatusOr<Decision> operator()(const Call& call, const engine::DecideContext& context) const;
};

// Fails as the health of the streams does.
absl::StatusOr<projections::RuleContext> RulesOf(const ResourceApi& api, std::string_view reason,
                                                 const engine::DecideContext& context);

// `status` is that of a response with a document. `api` must last until the commit has ended.
Decision DecisionOf(const ResourceApi& api, const Call& call, projections::Judgement judgement,
                    const std::string& id, int status);

// Returns a mutation that only refuses. A refusal that rests on the state goes through the
// committer, so that the retry of a request that has changed this state gets the stored response.
Mutation RefuseInTurn(Problem problem);

// Returns the mutation, or the response to a failure of the store.
Prepared PreparedOf(const Call& call, absl::StatusOr<Mutation> mutation);

}  // namespace api
