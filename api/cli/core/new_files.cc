#include "api/cli/core/new_files.h"

#include <cerrno>
#include <cstdio>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/common/durable_file.h"
#include "engine/base/guard.h"

namespace api::cli {

// A folder stays if somebody else has put a file into it.
NewFiles::~NewFiles() {
  for (; !GUARD("new-files.undo", made_.empty()); made_.pop_back()) {
    std::remove(made_.back().c_str());
  }
}

absl::Status NewFiles::MakeFolder(const std::filesystem::path& path) {
  std::filesystem::path folder;
  for (const std::filesystem::path& part : path) {
    folder /= part;
    if (std::error_code error; std::filesystem::is_directory(folder, error)) {
      continue;
    }
    if (mkdir(folder.c_str(), 0755) != 0) {
      return engine::DiskError("cannot make the folder " + folder.string());
    }
    made_.push_back(folder);
  }
  return absl::OkStatus();
}

absl::StatusOr<engine::Fd> NewFiles::Create(const std::string& path, mode_t mode) {
  engine::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_EXCL, mode));
  if (file.get() < 0) {
    return errno == EEXIST ? absl::AlreadyExistsError(path + " exists already")
                           : engine::DiskError("cannot create " + path);
  }
  made_.push_back(path);
  return file;
}

absl::Status NewFiles::Fill(const engine::Fd& file, const std::string& path,
                            std::string_view text) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path() / ".";
  const bool is_written = engine::WriteAll(engine::SystemDisk(), file.get(), text, 0).ok() &&
                          fsync(file.get()) == 0 && SyncFolder(folder);
  return is_written ? absl::OkStatus() : engine::DiskError("cannot write " + path);
}

}  // namespace api::cli
