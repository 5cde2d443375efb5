// TokenFileWatcher: notices changes of the operators' token file.

#pragma once

#include <optional>
#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "api/dispatch/caller.h"

namespace api {

// One thread at a time.
class TokenFileWatcher {
 public:
  explicit TokenFileWatcher(std::string path) : path_(std::move(path)) {}

  // Reads the file and returns its tokens if they have not been returned yet. Contents count once
  // two calls in a row have seen them, so a file that is being rewritten is not used half written.
  // A file that cannot be read or parsed logs one warning and returns nothing. Blocks on the disk.
  std::optional<AdminTokens> Poll();

 private:
  std::string path_;
  absl::StatusOr<std::string> seen_;     // By the last call.
  absl::StatusOr<std::string> handled_;  // What was last returned or warned about.
};

}  // namespace api
