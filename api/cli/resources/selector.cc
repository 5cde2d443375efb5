#include "api/cli/resources/selector.h"

#include <algorithm>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"

namespace api::cli::resources {
namespace {

std::set<std::string> ValuesIn(const std::string& list) {
  static const RE2 item(R"(\s*([^,\s]*)\s*,)");
  const std::string closed = list + ",";
  std::set<std::string> values;
  re2::StringPiece rest(closed);
  for (std::string value; RE2::Consume(&rest, item, &value);) {
    values.insert(value);
  }
  return values;
}

}  // namespace

absl::StatusOr<Selector> Selector::Parse(const std::string& text) {
  static const RE2 presence(R"(\s*(!?)\s*([\w./-]+)\s*,)");
  static const RE2 comparison(R"(\s*([\w./-]+)\s*(==?|!=)\s*([\w.-]*)\s*,)");
  static const RE2 membership(
      R"(\s*([\w./-]+)\s+(in|notin)\s*\((\s*[\w.-]*\s*(?:,\s*[\w.-]*\s*)*)\)\s*,)");
  const std::string closed = text + ",";
  Selector selector;
  std::string key;
  std::string relation;
  std::string values;
  for (re2::StringPiece rest(closed); !rest.empty();) {
    if (RE2::Consume(&rest, presence, &relation, &key)) {
      selector.requirements_.push_back({key, !relation.empty()});
    } else if (RE2::Consume(&rest, comparison, &key, &relation, &values) ||
               RE2::Consume(&rest, membership, &key, &relation, &values)) {
      selector.requirements_.push_back(
          {key, relation == "!=" || relation == "notin", ValuesIn(values)});
    } else {
      return absl::InvalidArgumentError(absl::StrFormat(
          "\"%s\" is not a selector; join these with commas: KEY=VALUE, KEY!=VALUE, "
          "KEY in (A,B), KEY notin (A,B), KEY, !KEY",
          Printable(text)));
    }
  }
  return selector;
}

std::string Selector::Search() const {
  std::string search;
  for (const auto& [key, is_negated, values] : requirements_) {
    const std::string field = "labels." + key;
    if (values.empty()) {
      search =
          SearchBoth(search, absl::StrFormat("%s %s", field, is_negated ? "is null" : "like '%'"));
    } else if (is_negated) {
      std::string others;
      for (const std::string& value : values) {
        others = SearchBoth(others, absl::StrFormat("%s != %s", field, SearchText(value)));
      }
      search = SearchBoth(search, absl::StrFormat("(%s is null or %s)", field, others));
    } else {
      search = SearchBoth(search, SearchIn(field, values));
    }
  }
  return search;
}

std::vector<std::string> Selector::KeysWithOtherValues(const JsonObject& labels) const {
  std::vector<std::string> keys;
  for (const auto& [key, is_negated, values] : requirements_) {
    if (!is_negated && !values.empty() && labels.contains(key) &&
        !values.contains(TextIn(labels, key))) {
      keys.push_back(key);
    }
  }
  return keys;
}

bool Selector::Matches(const JsonObject& labels) const {
  return std::ranges::all_of(requirements_, [&labels](const Requirement& one) {
    const JsonValue* label = labels.if_contains(one.key);
    return one.is_negated !=
           (label != nullptr && (one.values.empty() || one.values.contains(TextAt(*label, ""))));
  });
}

}  // namespace api::cli::resources
