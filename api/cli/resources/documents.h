// Reads the files that describe resources (docs/reference/cli.md). One thread.

#pragma once

#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/json.h"

namespace api::cli::resources {

// A document describes one resource. Its fields are known and have the right types.
struct Document {
  // Returns kFailedPrecondition with the file and the line of `field`, or else of the document.
  absl::Status Refuse(const std::string& field, std::string_view message) const;

  std::string file;
  int line = 0;
  std::map<std::string, int> field_lines = {};
  JsonValue value = {};
};

// Documents of kinds have types in all their fields, and the caller checks those. kAllResources
// refuses signs that a part is missing: an empty file, an empty or unread folder, or a partial
// page.
enum class Content { kResources, kAllResources, kKinds };

// Reads YAML or JSON from files, folders, and `-` for standard input: documents, lists of them, and
// mappings with such a list in `items`. Fails with kFailedPrecondition, naming the file and the
// line. Blocks.
absl::StatusOr<std::vector<Document>> ReadDocuments(const std::vector<std::string>& paths,
                                                    bool is_recursive,
                                                    Content content = Content::kResources);

}  // namespace api::cli::resources
