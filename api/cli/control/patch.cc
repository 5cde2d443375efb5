#include "api/cli/control/patch.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "api/common/text_file.h"
#include "api/policy/proposals/process.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

// An empty text stands for a file that does not exist.
absl::Status WriteDiffSide(const std::filesystem::path& path, const std::string& text) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  return text.empty() || (std::ofstream(path) << text).flush()
             ? absl::OkStatus()
             : engine::DiskError("cannot write " + path.native());
}

absl::StatusOr<std::string> DiffInScratch(const std::filesystem::path& scratch,
                                          const std::vector<proposals::FileChange>& changes) {
  for (const proposals::FileChange& change : changes) {
    RETURN_IF_ERROR(WriteDiffSide(scratch / "a" / change.path, change.before));
    RETURN_IF_ERROR(WriteDiffSide(scratch / "b" / change.path, change.after));
  }
  const auto ran = proposals::RunProgram(scratch,
                                         {"git", "diff", "--no-index", "--no-prefix", "--no-color",
                                          "--no-ext-diff", "--output=patch", "a", "b"},
                                         {});
  // git exits with 1 when the sides differ, so only a missing patch shows that it failed.
  const std::string patch = ReadTextFile(scratch / "patch").value_or("");
  return patch.empty() ? ran : patch;
}

}  // namespace

absl::StatusOr<std::string> UnifiedDiff(const std::vector<proposals::FileChange>& changes) {
  std::error_code error;
  std::string scratch = std::filesystem::temp_directory_path(error) / "halo-diff.XXXXXX";
  if (error || mkdtemp(scratch.data()) == nullptr) {
    return engine::DiskError("cannot make a temporary directory");
  }
  absl::StatusOr<std::string> patch = DiffInScratch(scratch, changes);
  std::filesystem::remove_all(scratch, error);
  return patch;
}

}  // namespace api::cli
