// ResourceMutation: the Mutation that runs the rule of a prepared resource request.

#pragma once

#include <variant>

#include "api/resources/routes.h"
#include "projections/resources/report.h"

namespace api {

struct ResourceMutation {
  ResourceApi api;
  std::variant<projections::CreateRequest, projections::PatchRequest, projections::DeleteRequest,
               projections::ForceDeleteRequest, projections::ReportRequest>
      request;

  absl::StatusOr<Decision> operator()(const Call& call, const engine::DecideContext& context) const;
};

}  // namespace api
