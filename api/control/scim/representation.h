// Writes users and groups as SCIM shows them. Thread-safe; never blocks.

#pragma once

#include <set>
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

// Picks an answer's attributes by `attributes` and `excludedAttributes` (RFC 7644, 3.9).
class ScimSelection {
 public:
  explicit ScimSelection(const Request& request);

  bool Shows(std::string_view attribute, std::string_view part = "") const;
  bool names_attributes() const { return !wanted_.empty(); }

 private:
  // Both hold paths in lower case. A wanted `name.givenName` also adds `name.`.
  std::set<std::string> wanted_;
  std::set<std::string> excluded_;
};

// The answer to a POST is a 201 with `Location`.
struct ScimPresenter {
  Response User(const projections::DirectoryUser& user) const;
  // `changes` are sorted, and not yet in the directory.
  Response Group(const projections::DirectoryGroup& group,
                 const projections::MemberChanges& changes = {}) const;

  const Request& request;
  const std::string& base;  // The URL of `/scim/v2/`.
  const projections::Directory& directory;
  ScimSelection selection{request};
};

}  // namespace api
