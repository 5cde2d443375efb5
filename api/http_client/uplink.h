// Uplink sends data to one server again and again, and keeps the connection between calls. It
// follows the rules of transfer.h, but its errors never name the URL, which may be a secret.

#pragma once

#include <functional>
#include <memory>

#include "api/http_client/transfer.h"

namespace api {

// One thread. Calls block for the request's timeout at most, and fail with kUnavailable. After a
// failure the next call connects again and reads the certificate files again.
class Uplink {
 public:
  // The files hold a client certificate and its key in PEM, or are empty. A call fails with
  // kCancelled within 50 ms once `is_wanted` returns false.
  Uplink(std::string cert_file, std::string key_file, std::function<bool()> is_wanted);
  ~Uplink();

  // Returns the status of the answer and discards its body.
  absl::StatusOr<int> Post(const TransferRequest& request);
  // Returns the status and the body of the answer, which may have `max_answer_bytes`.
  absl::StatusOr<TransferAnswer> Fetch(const TransferRequest& request);
  // The same with any method, on a connection of its own.
  absl::StatusOr<TransferAnswer> Call(const char* method, const TransferRequest& request);
  // Writes the body as it is to a TLS connection, and waits until the server's machine has
  // acknowledged it. The URL is `https://HOST:PORT`.
  absl::Status Write(const TransferRequest& request);
  // The same, but only to the connection of the last write.
  absl::Status WriteMore(const TransferRequest& request);
  // Fails if the connection of the last write has ended. Never blocks.
  absl::Status CheckOpen();

 private:
  class Channel;

  const std::string cert_file_;
  const std::string key_file_;
  const std::function<bool()> is_wanted_;
  std::unique_ptr<Channel> channel_;
};

}  // namespace api
