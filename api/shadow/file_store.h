// The store of a single worker without a database. Pairs are lines of a file, and the spend is a
// counter that starts at zero.
//
// Each job without a pair is a file in the folder `<path>.jobs`, named `<id>.queued`,
// `<id>.started` or `<id>.lost`. Its first line describes the job; a queued job has its payload on
// the second. The next process finds the open jobs abandoned.

#pragma once

#include <memory>
#include <string>

#include "api/shadow/store.h"

namespace api::shadow {

// Blocks. Fails if the files cannot be written or another process uses them.
absl::StatusOr<std::unique_ptr<ShadowStore>> OpenFileStore(const std::string& path);

}  // namespace api::shadow
