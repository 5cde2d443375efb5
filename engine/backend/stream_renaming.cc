#include "engine/backend/stream_renaming.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/logging.h"

namespace engine::inline libhalo {

absl::StatusOr<std::vector<StreamRenaming>> FindRenamings(const Catalogue& stored,
                                                          const Catalogue& wanted) {
  std::vector<StreamRenaming> renamings;
  for (const StreamSpec& spec : wanted) {
    const auto named = std::ranges::find(stored, spec.name, &StreamSpec::name);
    const auto numbered = std::ranges::find(stored, spec.id, &StreamSpec::id);
    if (named != numbered && named != stored.end()) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %s is number %d here, but number %d in the store", spec.name,
                          Raw(spec.id), Raw(named->id)));
    }
    if (named != numbered) {
      renamings.push_back({spec, numbered->name});
    }
  }
  return renamings;
}

absl::Status RenamingError(const StreamRenaming& renaming, const std::string& why) {
  return absl::FailedPreconditionError(
      absl::StrFormat("stream %d is called %s here, but %s in the store; %s",
                      Raw(renaming.wanted.id), renaming.wanted.name, renaming.stored_name, why));
}

absl::Status RenamingWithRowsError(const StreamRenaming& renaming) {
  return RenamingError(renaming,
                       "it has records, so keep that name, or give the new stream another number");
}

void LogRenamings(const std::vector<StreamRenaming>& renamings) {
  for (const StreamRenaming& renaming : renamings) {
    Log(Severity::kWarning, "an empty stream has taken another name",
        {{"stream", renaming.wanted.name}, {"former_name", renaming.stored_name}});
  }
}

}  // namespace engine::inline libhalo
