// Writes files so that a crash leaves the old or the new content. Thread-safe; all calls block.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

namespace api {

// Writes `bytes` to `draft`, syncs it, and renames it to `path`, whose permissions it keeps. A
// failure is an engine::DiskError that begins with `what`, and leaves no draft.
absl::Status ReplaceFile(const std::string& path, const std::string& draft, std::string_view bytes,
                         const std::string& what);

// Makes the names of new or renamed files durable. Sets errno if it returns false.
bool SyncFolder(const std::string& folder);

}  // namespace api
