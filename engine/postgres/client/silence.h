// Silence tells a frozen server from a busy one, for a call that may take long.
//
// The kernel of a frozen server still answers keepalives, and a busy server sends nothing while it
// waits for a lock or commits. But only the busy one answers a new login, if only by refusing it.
// A pooler answers in the place of its server, so there only the longest silence counts.

#pragma once

#include <functional>
#include <optional>

#include <absl/status/status.h>

#include "engine/base/deadline.h"
#include "engine/postgres/client/address.h"

namespace engine::postgres::inline libhalo {

// A limit that is not set does not apply.
struct SilenceLimits {
  ServerParams server;
  // After each silence of this length, the server gets as long again to answer a login.
  std::optional<Duration> patience = {};
  // This ends the wait even if the server answers logins, because one session can hang alone.
  std::optional<Duration> longest = {};
};

// One wait for the server, which counts from the first Check. One thread.
class Silence {
 public:
  explicit Silence(const SilenceLimits& limits) : limits_(limits) {}

  // Fails with kUnavailable if the wait is in vain. It blocks while it tries a login, but only
  // until `has_ended` returns true.
  absl::Status Check(const std::function<bool()>& has_ended);

 private:
  const SilenceLimits& limits_;
  std::optional<Duration> since_;
  Duration last_login_ = {};
};

// Runs `call`, which blocks on `socket` without a deadline, and takes all its time for one silence.
// If the wait is in vain, it shuts the socket down, and returns the error of Check.
absl::Status WatchBlockingCall(const SilenceLimits& limits, int socket,
                               const std::function<absl::Status()>& call);

}  // namespace engine::postgres::inline libhalo
