// TokenFile gives a long-running command the token that a file has now. Thread-safe; blocks.

#pragma once

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "api/http_client/kept_connection.h"
#include "engine/base/mutex.h"

namespace api::cli {

class TokenFile {
 public:
  // Fails with kFailedPrecondition unless the file has one token.
  static absl::StatusOr<std::shared_ptr<TokenFile>> Open(const std::string& path);

  TokenFile(std::string path, std::string token)
      : path_(std::move(path)), token_(std::move(token)) {}

  // Returns the last token while the file has none, as when `>` has just emptied it. A pipe is
  // read only by Open.
  std::string Read();
  // It is false for a pipe, which has given its token.
  bool CanChange() const;

 private:
  const std::string path_;
  engine::Mutex mutex_;
  std::string token_ ABSL_GUARDED_BY(mutex_);
  bool is_unusable_ ABSL_GUARDED_BY(mutex_) = false;
};

// Works like KeptConnection::Call. Unless `file` is null, the request gets the file's token, and is
// repeated if that is refused and the file has another by then.
absl::StatusOr<TransferAnswer> CallWithTokenFile(TokenFile* file, KeptConnection& connection,
                                                 const char* method, TransferRequest request,
                                                 const KeptConnection::Reader& reader = {});

}  // namespace api::cli
