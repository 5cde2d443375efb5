// The store of a single worker without a database. Pairs are lines of a file.
//
// Each job without a pair is a file in the folder `<path>.jobs`, named `<id>.queued`,
// `<id>.started` or `<id>.lost`. Its first line describes the job; a queued job has its payload on
// the second. The next process finds the open jobs abandoned. The folder also has a file with the
// spend of each budget scope.

#pragma once

#include <memory>
#include <string>

#include "api/shadow/store.h"

namespace api::shadow {

// Blocks. Fails if the files cannot be written or another process uses them.
absl::StatusOr<std::unique_ptr<ShadowStore>> OpenFileStore(const std::string& path,
                                                           const std::string& scope);

}  // namespace api::shadow
