// Drafts the tombstones that remove a device, a host's reports or a request.
//
// Each function appends to `records` what exists in the view, which may be nothing, and notes every
// fact that a concurrent write could add. It fails as the streams of the view do.

#pragma once

#include <string_view>
#include <vector>

#include "engine/write/command.h"

namespace projections {

// Removes the device with its revocation, its sighting and its reports: up to 53 records.
absl::Status DraftDeviceRemoval(const engine::DecideContext& context, std::string_view id,
                                std::vector<engine::RecordDraft>& records);

// Removes all reports of `device:ID` or `host:NAME`: up to 50 records, which must commit together.
absl::Status DraftHostRemoval(const engine::DecideContext& context, std::string_view host,
                              std::vector<engine::RecordDraft>& records);

// Removes the request whatever its status.
absl::Status DraftRequestRemoval(const engine::DecideContext& context, std::string_view id,
                                 std::vector<engine::RecordDraft>& records);

// Whether an effect of the request, such as its pull request, is still being attempted.
absl::StatusOr<bool> HasPendingEffect(const engine::DecideContext& context,
                                      std::string_view request);

// Whether the device is still stored. Whoever writes about a device asks this under the lock.
absl::StatusOr<bool> IsDeviceStored(const engine::DecideContext& context, std::string_view id);

}  // namespace projections
