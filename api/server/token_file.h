// Reads the operators' token file, and notices its changes.

#pragma once

#include <optional>
#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "api/access/caller.h"

namespace api {

// Reads the file at the start. Fails with kNotFound if it cannot be read, and otherwise with
// kFailedPrecondition and one line of text for each bad line. Blocks on the disk.
absl::StatusOr<AdminTokens> ReadOperatorTokens(const std::string& path);

// One thread at a time.
class TokenFileWatcher {
 public:
  explicit TokenFileWatcher(std::string path) : path_(std::move(path)) {}

  // Reads the file and returns its tokens if they have not been returned yet. Contents count once
  // two calls in a row have seen them, so a file that is being rewritten is not used half written.
  // A bad line is left out, and a file that cannot be read has no tokens. Each logs one warning.
  // Blocks on the disk.
  std::optional<AdminTokens> Poll();

 private:
  std::string path_;
  absl::StatusOr<std::string> seen_;     // By the last call.
  absl::StatusOr<std::string> handled_;  // What was last returned.
};

}  // namespace api
