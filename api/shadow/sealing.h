// Seals pairs and queued jobs as `{"id","time","kid","enc"}`, and opens them. Thread-safe.

#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/shadow/raw_json.h"
#include "engine/base/random.h"

namespace api::shadow {

// A pair holds its responses two levels down.
inline constexpr std::size_t kMaxRowDepth = kMaxBodyDepth + 2;

class PairKeys {
 public:
  // Adds the key in a file, which holds the base64 of 32 bytes. Blocks; not thread-safe.
  absl::Status Add(const std::string& path);

  // Returns the id of the key that seals, which is the last one, or "" without keys.
  std::string id() const;
  // Without keys, the row stays as it is.
  std::string Seal(const std::string& row_id, engine::Timestamp time, std::string row,
                   engine::Random& random = engine::SystemRandom()) const;
  // With keys, an unsealed row fails unless it is allowed, since anyone could have written it.
  absl::StatusOr<std::string> Open(std::string_view row, bool allow_plaintext = false) const;

 private:
  std::vector<std::string> keys_;
};

// Opens the rows of a file, or of standard input if `path` is "-", one at a time. Blocks. It stops
// at the first bad row and names its line.
absl::Status DecryptPairs(const std::string& path, const PairKeys& keys, bool allow_plaintext,
                          const std::function<absl::Status(std::string_view row)>& take);

}  // namespace api::shadow
