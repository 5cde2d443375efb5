// NewFiles makes files and folders without replacing any, and removes them again unless the whole
// job succeeds. One thread; all calls block. Errors name the path.

#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/disk.h"

namespace api::cli {

class NewFiles {
 public:
  static constexpr mode_t kPrivate = 0600;
  static constexpr mode_t kPublic = 0644;

  NewFiles() = default;
  NewFiles(const NewFiles&) = delete;
  NewFiles& operator=(const NewFiles&) = delete;
  ~NewFiles();

  // Makes the folder and those above it, as far as they are missing.
  absl::Status MakeFolder(const std::filesystem::path& path);
  // Makes an empty file. Fails with kAlreadyExists if the name is taken, even by a dead link.
  absl::StatusOr<engine::Fd> Create(const std::string& path, mode_t mode);
  // Writes the text of a file that Create has made, and syncs the file and its name.
  static absl::Status Fill(const engine::Fd& file, const std::string& path, std::string_view text);

  void Keep() { made_.clear(); }

 private:
  std::vector<std::string> made_;
};

}  // namespace api::cli
