// Refusals of resources as problem documents, and versions as entity tags.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/dispatch/mutation.h"
#include "api/http/problem.h"
#include "projections/resources/rules.h"

namespace api {

Problem ProblemOf(const projections::Refusal& refusal);

Problem ProblemWith(ProblemCode code, std::string detail);

// VAL-000 about one field.
Problem FieldProblem(std::string_view field, std::string detail, std::string_view constraint);
Problem FieldProblem(const std::vector<projections::FieldError>& errors);

// Returns the versions that `If-Match` accepts. Without the header, or with `*`, the list is empty.
// Only the resource's part counts: reports of adapters do not fail a client's write. A tag that is
// none of ours matches nothing.
projections::ExpectedVersions IfMatch(const Request& request);

}  // namespace api
