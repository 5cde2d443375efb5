// The rows of HyperFleet's five tables as JSON, with a member for each column that is not null.
// The export and the SQL mirror both write these. Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "projections/resources/state.h"
#include "schemas/status_generated.h"

namespace api::importing {

std::string ResourceRowOf(const projections::ResourceState& state);
std::vector<std::string> LabelRowsOf(const projections::ResourceState& state);
std::vector<std::string> ReferenceRowsOf(const projections::ResourceState& state);
std::vector<std::string> ConditionRowsOf(const schemas::ResourceStatus& status);
// `kind` is that of the report's resource.
std::string ReportRowOf(const schemas::AdapterReport& report, std::string_view kind);

// Postgres has no text with U+0000, so U+FFFD takes its place.
std::string WithoutNulEscapes(std::string json);

}  // namespace api::importing
