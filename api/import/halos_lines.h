// Renders a store as the lines of Halos' files. It is the inverse of halos_files.h. Blocks.

#pragma once

#include "api/import/import.h"

namespace api::importing {

using LineSink = std::function<void(const std::string& file, std::string_view line)>;

// The report says what Halos has no file for.
absl::StatusOr<Report> RenderHalosFiles(const Source& store, const LineSink& write);

}  // namespace api::importing
