// A job is a model call that a gateway mirrors. This file knows its format and the protocols.
// Thread-safe; never blocks.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/shadow/upstream_headers.h"

namespace api::shadow {

inline constexpr std::size_t kMaxJobBytes = std::size_t{8} << 20;

struct ModelCall {
  std::string path;
  std::string body;
};

struct Job {
  // Fails with kInvalidArgument unless the text is a job with a model call of its protocol.
  static absl::StatusOr<Job> Parse(std::string_view text);
  // Returns one line that Parse accepts.
  std::string Encode() const;

  // Returns the model that the client asked for, or "".
  std::string Alias() const;
  // Returns the same call for another model, without streaming.
  ModelCall CallTo(const std::string& model) const;

  std::string experiment;
  std::string variant;
  std::string ring;
  std::string session_id;
  std::string protocol;
  std::string method;
  std::string path;
  Headers headers;   // Only those that are replayed.
  std::string body;  // JSON, as it was sent.
};

}  // namespace api::shadow
