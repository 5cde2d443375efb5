// Writes users and groups as SCIM shows them. Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include "api/common/json.h"
#include "api/http/scim_error.h"
#include "projections/scim/drafts.h"

namespace api {

// Returns the weak entity tag of a resource.
std::string ScimVersion(engine::Timestamp modified_at);
// Each of `resources` is JSON.
Response ScimList(const std::vector<std::string>& resources, std::size_t total,
                  std::size_t start_index = 1);
// Writes the member unless `text` is empty.
void WriteOptionalText(std::string_view key, std::string_view text, JsonWriter& json);

// The answer to a POST is a 201 with `Location`.
struct ScimPresenter {
  Response User(const projections::DirectoryUser& user) const;
  // `changes` are sorted, and not yet in the directory.
  Response Group(const projections::DirectoryGroup& group,
                 const projections::MemberChanges& changes = {}) const;
  bool ShowsMembers() const;

  const Request& request;
  const std::string& base;  // The URL of `/scim/v2/`.
  const projections::Directory& directory;
};

}  // namespace api
