// KeptConnection sends many requests to one server over one connection, and connects again when
// that has ended. It follows the rules of transfer.h. One thread.

#pragma once

#include <functional>
#include <memory>

#include "api/http_client/transfer.h"

namespace api {

class KeptConnection {
 public:
  // A reader gets the body as it arrives, and ends the call by returning false.
  using Reader = std::function<bool(std::string_view bytes)>;

  // Returns an answer of any status. If there is a `reader`, it gets the body of a 200, which then
  // has no limit. All requests must have the same `ca_file`.
  //
  // Blocks for the request's timeout at most. Fails with kUnavailable, without naming the URL; the
  // server may then have received the request.
  absl::StatusOr<TransferAnswer> Call(const char* method, const TransferRequest& request,
                                      const Reader& reader = {});

  // Returns a header of the last answer, or an empty text.
  std::string Header(const char* name) const;

 private:
  std::unique_ptr<void, void (*)(void*)> curl_{nullptr, nullptr};
};

}  // namespace api
