// Writes files so that a crash leaves the old or the new content. Thread-safe; all calls block.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace api {

// Returns the path that `path` leads to through symbolic links. The file need not exist.
// A rename must go there, or it would replace the link and leave the old content in its target.
absl::StatusOr<std::string> ResolveLinks(const std::string& path);

// Writes `bytes` to `draft`, syncs it, and renames it to `path`, whose permissions it keeps. A
// failure is an engine::DiskError that begins with `what`, and leaves no draft.
absl::Status ReplaceFile(const std::string& path, const std::string& draft, std::string_view bytes,
                         const std::string& what);

// Makes the names of new or renamed files durable. Sets errno if it returns false.
bool SyncFolder(const std::string& folder);

}  // namespace api
