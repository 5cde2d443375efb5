// Runs git, gh and helm. Thread-safe; blocks until the program ends.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace api::proposals {

inline constexpr std::chrono::minutes kProposalTime(2);

struct Limit {
  engine::Deadline deadline = engine::Deadline::After(kProposalTime);
  // If set, the waiting thread calls this often. An error ends the work.
  std::function<absl::Status()> may_continue = {};

  absl::Status Check() const;
};

struct ProgramExtras {
  std::vector<std::string> variables = {};  // Each is `NAME=VALUE`.
  std::string secret = {};                  // No error shows it.
  std::string* errors = nullptr;            // It receives the whole standard error, unmasked.
};

// Runs a program of PATH in `directory` and returns its trimmed output. It gets no shell, terminal,
// input, blocked signal or further descriptor. It ends with this process, and at the limit its
// children end too. Fails as Limit::Check does, or with kUnavailable and the program's message,
// from which the credentials of URLs are removed.
absl::StatusOr<std::string> RunProgram(const std::string& directory, std::vector<std::string> argv,
                                       const Limit& limit, const ProgramExtras& extras = {});

// Returns what a program or a server said as one short line, without `secret` and without the
// credentials of URLs. Never blocks.
std::string SafeMessage(std::string text, const std::string& secret);

}  // namespace api::proposals
