#include "api/cli/resources/preview.h"

#include <iostream>

#include "api/cli/core/terminal.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {

absl::StatusOr<bool> PreviewAndAsk(const ConsentFlags& flags, const PreviewPrinter& preview,
                                   Format format, std::ostream& out) {
  if (flags.is_dry_run || format == Format::kText) {
    preview(format, out);
    RETURN_IF_ERROR(Flush(out));
  } else if (!flags.is_confirmed) {
    preview(Format::kText, std::cerr);
  }
  if (flags.is_dry_run || GUARD("cli.consent", flags.is_confirmed)) {
    return !flags.is_dry_run;
  }
  RETURN_IF_ERROR(AskToConfirm("Go ahead?", "--yes or --dry-run"));
  return true;
}

}  // namespace api::cli::resources
