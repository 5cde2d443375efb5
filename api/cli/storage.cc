#include "api/cli/storage.h"

#include <filesystem>
#include <fstream>
#include <string>

#include <absl/strings/str_format.h>

#include "api/cli/progress.h"
#include "api/common/text_file.h"
#include "engine/base/status_macros.h"
#include "engine/file/file.h"
#include "engine/follower.h"
#include "engine/postgres/postgres.h"
#include "projections/all.h"
#include "schemas/streams.h"

namespace api::cli {

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStore(const StorageFlags& flags) {
  if (flags.data_dir.empty() == (flags.database_url_file.empty() && flags.database_url.empty())) {
    return absl::InvalidArgumentError("name one of --data-dir and --database-url-file");
  }
  if (!flags.data_dir.empty()) {
    return engine::file::OpenReadOnlyWith(schemas::Streams(), flags.data_dir);
  }
  engine::postgres::Options options;
  options.url = flags.database_url;
  if (options.url.empty()) {
    ASSIGN_OR_RETURN(options.url, ReadTextFile(flags.database_url_file));
  }
  // A pipe can be read only once.
  if (std::error_code error; std::filesystem::is_regular_file(flags.database_url_file, error)) {
    options.read_url = [path = flags.database_url_file] { return ReadTextFile(path); };
  }
  options.insecure_tls = flags.insecure_tls;
  options.connect_attempts = 1;  // An operator is waiting, and can try again.
  options.application_name = "halo";
  return engine::postgres::Open(schemas::Streams(), options);
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreForWriting(const StorageFlags& flags) {
  if (flags.data_dir.empty() || !flags.database_url_file.empty()) {
    return OpenStore(flags);
  }
  // Opening makes what is missing; a wrong path must not become a store.
  RETURN_IF_ERROR(engine::file::OpenReadOnly(flags.data_dir).status());
  engine::file::Options options;
  options.dir = flags.data_dir;
  return engine::file::Open(schemas::Streams(), std::move(options));
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenStoreAt(const std::string& path,
                                                            bool insecure_tls) {
  std::error_code error;
  const bool directory = std::filesystem::is_directory(path, error);
  StorageFlags flags;
  flags.insecure_tls = insecure_tls;
  (directory ? flags.data_dir : flags.database_url_file) = path;
  return OpenStore(flags);
}

absl::StatusOr<engine::ViewPtr> ViewOfDataDirectory(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto store, OpenStore({dir, ""}));
  engine::Follower follower(projections::MainProjections());
  Progress progress("replaying records:", 0);
  RETURN_IF_ERROR(follower.Replay(store->journal(), std::nullopt, engine::Deadline::Infinite(),
                                  [&progress](std::uint64_t rows) { progress.Show(rows); }));
  return follower.view();
}

std::string WrittenMark(const StorageFlags& flags) {
  // Each commit rewrites this file. A server of format 1 appends to its segments instead.
  std::ifstream streams(flags.data_dir.empty() ? "" : flags.data_dir + "/streams");
  std::string mark(std::istreambuf_iterator<char>(streams), {});
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(flags.data_dir, error)) {
    // A file may be gone by the time it is looked at: that is a change too.
    std::error_code gone;
    if (entry.path().filename().string().starts_with("journal-")) {
      mark += absl::StrFormat("%s %d %d\n", entry.path().filename().string(), entry.file_size(gone),
                              entry.last_write_time(gone).time_since_epoch().count());
    }
  }
  return mark;
}

}  // namespace api::cli
