// Shows what a command would change, and asks whether to go on. One thread.

#pragma once

#include <functional>

#include "api/cli/resources/commands.h"

namespace api::cli::resources {

using PreviewPrinter = std::function<void(Format format, std::ostream& out)>;

// Returns whether to make the change; a dry run only prints the preview. Where `out` is for data,
// the preview of a real change goes to standard error as text.
//
// Blocks for the answer. Fails if that is no, and if there is no terminal to ask on.
absl::StatusOr<bool> PreviewAndAsk(const ConsentFlags& flags, const PreviewPrinter& preview,
                                   Format format, std::ostream& out);

// A preview of a restore ends with this line.
inline constexpr char kRestoreWarning[] =
    "Halo restores the record, not what it describes: adapters may have torn that down, and then "
    "build it anew.\n";

}  // namespace api::cli::resources
