// The number of a stream identifies it. So a stream that has never had a row can take another name,
// and these functions say which ones do. They never block.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/record.h"

namespace engine::inline libhalo {

struct StreamRenaming {
  StreamSpec wanted;
  std::string stored_name;
};

// Returns the streams whose numbers are stored with other names. Fails with kFailedPrecondition if
// a wanted name is stored with another number.
absl::StatusOr<std::vector<StreamRenaming>> FindRenamings(const Catalogue& stored,
                                                          const Catalogue& wanted);

// Returns kFailedPrecondition. The message ends with `why`.
absl::Status RenamingError(const StreamRenaming& renaming, const std::string& why);
absl::Status RenamingWithRowsError(const StreamRenaming& renaming);

void LogRenamings(const std::vector<StreamRenaming>& renamings);

}  // namespace engine::inline libhalo
