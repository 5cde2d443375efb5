// Small things that several storage commands need: names of streams, and cursors.

#pragma once

#include <string>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/status_message.h"

namespace api::cli {

// The name of a stream of the catalogue. REQUIRES: it is in there.
const std::string& NameOf(const engine::Catalogue& catalogue, engine::StreamId stream);

// The stream of this name. Fails with kNotFound.
absl::StatusOr<engine::StreamSpec> FindStream(const engine::Catalogue& catalogue,
                                              const std::string& name);

engine::Cursors FromTheStart(const engine::Catalogue& catalogue);

}  // namespace api::cli
