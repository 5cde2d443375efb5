#include "api/resources/fields.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/dispatch/parameters.h"
#include "projections/resources/document.h"
#include "projections/search/json_scan.h"

namespace api {
namespace {

using projections::search::JsonMembers;

constexpr std::array<std::string_view, 3> kAllConditions = {"status.conditions", "status.*",
                                                            "status.conditions.*"};
constexpr std::string_view kCondition = "status.conditions.";
constexpr std::array<std::string_view, 8> kConditionMembers = {"type",
                                                               "status",
                                                               "reason",
                                                               "message",
                                                               "observed_generation",
                                                               "created_time",
                                                               "last_updated_time",
                                                               "last_transition_time"};

constexpr std::string_view kOwnerPrefix = "owner_references.";
constexpr std::array<std::string_view, 3> kOwnerMembers = {"id", "kind", "href"};

// A query has room for thousands of names.
constexpr std::size_t kErrorsTold = 20;

template <typename Names>
bool IsOneOf(std::string_view name, const Names& names) {
  return std::ranges::find(names, name) != std::ranges::end(names);
}

void AddOnce(std::string_view name, std::vector<std::string>& names) {
  if (!IsOneOf(name, names)) {
    names.emplace_back(name);
  }
}

// Appends those members of an object that are in `names`; `append` writes a value.
template <typename Append>
void AppendMembers(std::string_view object, const std::vector<std::string>& names,
                   const Append& append, std::string& out) {
  out += '{';
  for (JsonMembers member(object); member.Next();) {
    if (!IsOneOf(member.key(), names)) {
      continue;
    }
    out += out.back() == '{' ? "" : ",";
    out += '"';
    out += member.key();
    out += "\":";
    append(member.key(), member.value().text);
  }
  out += '}';
}

}  // namespace

std::variant<Problem, FieldSelection> FieldSelection::Parse(const Request& request) {
  FieldSelection selection;
  bool has_all_conditions = false;
  bool has_whole_owner = false;
  Problem problem;
  problem.code = ProblemCode::kValidation;
  for (const std::string_view name : QueryItems(request, "fields")) {
    if (name == "owner_references" || name == "owner_references.*") {
      has_whole_owner = true;
      AddOnce("owner_references", selection.members_);
    } else if (name.starts_with(kOwnerPrefix) &&
               IsOneOf(name.substr(kOwnerPrefix.size()), kOwnerMembers)) {
      AddOnce("owner_references", selection.members_);
      AddOnce(name.substr(kOwnerPrefix.size()), selection.owner_);
    } else if (name != "status" && IsOneOf(name, projections::kResourceMembers)) {
      AddOnce(name, selection.members_);
    } else if (IsOneOf(name, kAllConditions)) {
      has_all_conditions = true;
      AddOnce("status", selection.members_);
    } else if (name.starts_with(kCondition) &&
               IsOneOf(name.substr(kCondition.size()), kConditionMembers)) {
      AddOnce("status", selection.members_);
      AddOnce(name.substr(kCondition.size()), selection.conditions_);
    } else if (problem.errors.size() < kErrorsTold) {
      problem.errors.push_back({.field = "fields",
                                .message = absl::StrFormat("there is no field '%s'", name),
                                .value = std::string(name),
                                .constraint = "enum"});
    }
  }
  if (!problem.errors.empty()) {
    problem.detail = problem.errors.front().message;
    return problem;
  }
  if (has_all_conditions) {
    selection.conditions_.clear();
  }
  if (has_whole_owner) {
    selection.owner_.clear();
  }
  if (!selection.members_.empty()) {
    AddOnce("id", selection.members_);
  }
  return selection;
}

void FieldSelection::Append(std::string_view document, std::string& out) const {
  if (is_all()) {
    out += document;
    return;
  }
  AppendMembers(
      document, members_,
      [this, &out](std::string_view key, std::string_view value) {
        if (key == "status" && !conditions_.empty()) {
          AppendStatus(value, out);
        } else if (key == "owner_references" && !owner_.empty()) {
          AppendMembers(
              value, owner_, [&out](std::string_view, std::string_view text) { out += text; }, out);
        } else {
          out += value;
        }
      },
      out);
}

void FieldSelection::AppendStatus(std::string_view status, std::string& out) const {
  out += "{\"conditions\":[";
  for (JsonMembers member(status); member.Next();) {
    for (JsonMembers condition(member.value().text); condition.Next();) {
      out += out.back() == '[' ? "" : ",";
      AppendMembers(
          condition.value().text, conditions_,
          [&out](std::string_view, std::string_view value) { out += value; }, out);
    }
  }
  out += "]}";
}

std::vector<std::string_view> FieldNames() {
  using projections::kResourceMembers;
  std::vector<std::string_view> names(kResourceMembers.begin(), kResourceMembers.end());
  std::ranges::replace(names, std::string_view("status"), kAllConditions.front());
  return names;
}

}  // namespace api
