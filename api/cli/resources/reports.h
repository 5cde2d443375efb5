// Reads and shows what adapters have reported. One thread.

#pragma once

#include <ostream>

#include "api/cli/resources/resource_client.h"
#include "schemas/text_mask.h"

namespace api::cli::resources {

// Adds each adapter's newest report to the resource, as `status.reports`. Blocks.
absl::Status AddReports(ResourceClient& client, const Kind& kind, JsonValue& resource);

// Returns the words with which a report on the resource explains a failure, or an empty text.
std::string FailureIn(const JsonValue& report, const JsonValue& resource);

// Returns a mask that knows the secrets of the resource's specs. It reads the present one unless
// `resource` has it. If the server does not give what it needs, the mask hides everything.
schemas::TextMask MaskOfReports(ResourceClient& client, const Kind& kind, JsonValue resource,
                                const MaskFlags& flags);

// Prints a row for each report of resources that have passed AddReports.
void PrintReports(ResourceClient& client, const Kind& kind, const JsonArray& resources,
                  const MaskFlags& mask, std::ostream& out);

}  // namespace api::cli::resources
