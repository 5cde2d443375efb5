// Origin: the repository that a clone pushes to, and the forge that has it. Thread-safe; blocks.

#pragma once

#include "api/policy/proposals/pull_request.h"

namespace api::proposals {

struct Origin {
  // The forge's URL without a trailing slash. It is empty if `origin` is a directory.
  std::string site = {};
  std::string project = {};  // For example `acme/policy`, or that directory.
  // These two are set only if there is a token file.
  std::string kind = {};
  std::string api = {};
};

// These fail with kFailedPrecondition, and name the setting but never its value.
absl::Status CheckForgeSettings(const ForgeSettings& forge);
absl::StatusOr<std::string> ReadForgeToken(const ForgeSettings& forge);

// Contacts nobody. Fails as RunProgram does, or with kFailedPrecondition if there is a token that
// may not be sent there.
absl::StatusOr<Origin> FindOrigin(const Repository& repository, const Limit& limit);

// Runs git so that it leaves no process behind. Fails as RunProgram does.
absl::StatusOr<std::string> RunGit(const std::string& directory, std::vector<std::string> arguments,
                                   const Limit& limit, const ProgramExtras& extras = {});
// The same for a command that contacts `origin`. Git gives the token to the forge if that asks.
absl::StatusOr<std::string> RunGitOnOrigin(const Repository& repository, const Origin& origin,
                                           std::vector<std::string> arguments, const Limit& limit);

}  // namespace api::proposals
