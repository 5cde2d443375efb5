// The commands of `halo kinds` (docs/fleet/kinds.md). One thread; they block.

#pragma once

#include "api/cli/resources/commands.h"

namespace api::cli::kinds {

void AddCommands(Command& halo);

struct KindFlags : resources::FileFlags {
  ServerFlags server;
  std::string name;
  std::vector<std::string> names;
  std::vector<std::string> adapters;
  std::string reason;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool skips_unsupported = false;
  bool adopts = false;
  MaskFlags mask = {};
};

absl::Status Apply(const KindFlags& flags, Format format, std::ostream& out);

// Returns the answer of /api/v1/kinds.
absl::StatusOr<JsonValue> ReadKinds(const ServerFlags& server);
// Returns the definition of one of those kinds. `typed` is its name or its plural, in any case.
absl::StatusOr<JsonValue> ReadDefinition(const ServerFlags& server, const JsonValue& list,
                                         const std::string& typed);
// Prints the answer to a PUT or a DELETE.
absl::Status PrintChange(JsonValue answer, bool is_dry_run, Format format, std::ostream& out);
// Prints the member `refused` of a dry run's answer.
void PrintRefused(const JsonValue& answer, std::ostream& out);

}  // namespace api::cli::kinds
