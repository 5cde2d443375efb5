// Connection sends a runner's requests. Unlike ResourceClient it never repeats one, because the
// term decides how long that is useful. One thread; blocks.

#pragma once

#include "api/cli/core/token_file.h"
#include "api/common/json.h"
#include "api/http_client/kept_connection.h"
#include "engine/base/deadline.h"

namespace api::cli::adapter {

struct ServerAccess {
  TransferRequest request;  // It has the credential, and its URL is the server's root.
  std::shared_ptr<TokenFile> token_file = nullptr;  // If it is set, it has the current token.
};

struct Answer {
  bool ok() const { return status / 100 == 2; }

  int status = 0;  // It is zero if no answer came.
  JsonValue body = nullptr;
  std::string error = {};
  bool is_temporary = false;  // The same request may succeed later.
  bool has_retry_after = false;
  bool is_fenced = false;
  std::string lost_write = {};  // It is the value of X-Halo-Lost-Write.
  bool has_children = false;
};

class Connection {
 public:
  explicit Connection(ServerAccess server) : server_(std::move(server)) {}

  // `path` starts at the root. A null `body` and an empty `fence` are not sent.
  Answer Send(const char* method, const std::string& path, const JsonValue& body = nullptr,
              engine::Deadline deadline = engine::Deadline::Infinite(),
              const std::string& fence = "");

 private:
  const ServerAccess server_;
  KeptConnection kept_;
};

}  // namespace api::cli::adapter
