#include "api/cli/control/policy_source.h"

#include <filesystem>
#include <iostream>

#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/policy/fields.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

// A policy that cannot be read counts too, so that its error shows.
bool IsInPolicyDirectory() {
  std::error_code error;
  return std::filesystem::symlink_status(policy::kRootFile, error).type() !=
         std::filesystem::file_type::not_found;
}

void TellPolicySource(const std::string& source) {
  if (IsTerminalStream(std::cerr)) {
    std::cerr << Toned(std::cerr, Tone::kFaint, Printable("reading " + source)) << "\n";
  }
}

}  // namespace

absl::StatusOr<bool> ReadsServer(const SourceFlags& flags, bool needs_files) {
  const bool is_named = flags.has_directory || needs_files;
  if (flags.server.url.empty() && (is_named || IsInPolicyDirectory())) {
    TellPolicySource(flags.has_directory ? "the policy in " + flags.directory
                                         : "the policy in the current directory");
    return false;
  }
  if (!HasServer(flags.server)) {
    return absl::NotFoundError(
        "the current directory has no halos.yaml and no server is named; give --policy-dir DIR or "
        "--server URL, or run `halo login URL`");
  }
  ASSIGN_OR_RETURN(const std::string url, BaseUrl(flags.server));
  TellPolicySource("the server " + url);
  return true;
}

std::string QueryOfUser(const UserFlags& flags) {
  std::string query = "user=" + PercentEncode(engine::Trim(flags.user));
  for (const std::string& groups : flags.groups) {
    query.append("&groups=").append(PercentEncode(groups));
  }
  return query;
}

}  // namespace api::cli
