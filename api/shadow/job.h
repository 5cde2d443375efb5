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

// A model, and the members of its upstream in the policy that shape a call.
struct ModelPlace {
  std::string model;
  std::string kind;
  std::string project;
  std::string region;
  std::string api_version;
};

struct ModelCall {
  std::string path;
  std::string query;
  std::string body;
};

struct Job {
  // Fails with kInvalidArgument unless the text is a job with a model call of its protocol that
  // can be replayed without side effects.
  static absl::StatusOr<Job> Parse(std::string_view text);
  // Returns one line that Parse accepts.
  std::string Encode() const;

  // Returns the model that the client asked for, or "".
  std::string Alias() const;
  // Whether an upstream of that kind takes this job's protocol.
  bool Fits(std::string_view kind) const;
  // Returns the same call for another model, which neither streams nor leaves a stored response.
  // REQUIRES: the job fits the kind.
  ModelCall CallTo(const ModelPlace& place) const;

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
