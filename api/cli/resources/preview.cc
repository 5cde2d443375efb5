#include "api/cli/resources/preview.h"

#include <iostream>

#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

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
  if (isatty(STDIN_FILENO) != 1) {
    return absl::InvalidArgumentError("there is no terminal to ask on; give --yes or --dry-run");
  }
  std::cerr << "Go ahead? [y/N] " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  const std::string answer = engine::LowerCase(engine::Trim(line, " \t\r"));
  if (answer != "y" && answer != "yes") {
    return absl::CancelledError("nothing was changed");
  }
  return true;
}

}  // namespace api::cli::resources
