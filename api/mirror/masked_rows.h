// Makes the mirror's rows about resources, with their secrets masked (docs/reference/secrets.md).
// One thread; the calls block as ReportMasks::Of does.

#pragma once

#include <string>
#include <vector>

#include "api/dispatch/report_masks.h"
#include "projections/resources/state.h"
#include "schemas/status_generated.h"

namespace api::mirror {

// Returns a text without blanks that changes whenever the rows may be masked differently. Readers
// of the mirror see it, so it does not depend on any secret.
std::string FingerprintOfMasking(const Kinds& kinds, const schemas::SensitiveWords& words);

projections::ResourceState MaskedStateOf(const schemas::Resource& resource,
                                         const ReportMasks& masks);
std::vector<std::string> MaskedConditionRowsOf(const schemas::ResourceStatus& status,
                                               ReportMasks& masks);
// `kind` is that of the report's resource.
std::string MaskedReportRowOf(const schemas::AdapterReport& report, std::string_view kind,
                              ReportMasks& masks);

}  // namespace api::mirror
