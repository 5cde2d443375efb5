// A policy document as JSON. Thread-safe; never blocks.

#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/common/json_path.h"

namespace api::policy {

using Names = std::vector<std::string>;
using NameSet = std::set<std::string, std::less<>>;

struct Document {
  std::string name;
  std::string file;  // Relative to the policy directory. Empty in a snapshot.
  // The object that routes and snapshots show, with `apiVersion`, `kind` and `name`. fields.h
  // states each field's type and whether it is left out when empty. Secrets are not masked.
  JsonValue json;
  // The line of each field, by paths such as `rules[0].percent`. The empty path is the document.
  std::map<std::string, int, std::less<>> lines;
  // The paths of the deciding fields that are only there as comments. `lines` has them too.
  NameSet commented_out = {};
  // The paths of the budgets' actions that were left out, and that Halo has filled in.
  NameSet filled_in = {};

  // Returns the line of `path` or of its nearest parent that is written in the file, else 0.
  int LineOf(std::string_view path) const;
};

// Reads as NamesAt does.
NameSet NameSetAt(const JsonValue& value, std::string_view path);

// Whether `value` is null, false, zero, or an empty text, list or mapping.
bool IsEmptyValue(const JsonValue& value);

// These return `path.name` and `path[index]`.
std::string MemberPath(std::string_view path, std::string_view name);
std::string ElementPath(std::string_view path, std::size_t index);

}  // namespace api::policy
