#include "api/policy/reference.h"

#include <cmath>
#include <map>

#include <absl/strings/str_format.h>

#include "api/policy/document.h"
#include "api/policy/fields.h"
#include "api/policy/harnesses.h"

namespace api::policy {
namespace {

constexpr char kReferenceHead[] = R"(# The fields of a policy

`halo policy reference` prints this page from the table by which Halo loads a policy.
[Policy](../control-plane/policy.md) has a whole example, the rules for merging, and
the set-up of an editor.

- In a path, `[]` stands for each entry of a list, and `*` for each key of a mapping.
- A *required* field must be there whenever the mapping around it is.
- The third column says who acts on a field. Where it names *devices*, *gateways* or *other tools*,
  Halo only carries the value to them, in the snapshot and the API, and does not enforce it.
  [halo-shadow](../reference/halo-shadow.md) also reads routes, upstreams and prices.
)";

// Turns `a, b, c` into code spans with `last` before the last one.
std::string AsCodeSpans(std::string_view words, std::string_view last) {
  std::string spans = "`";
  for (std::size_t at = words.find(", "); at != std::string_view::npos; at = words.find(", ")) {
    spans += words.substr(0, at);
    words.remove_prefix(at + 2);
    spans += words.find(", ") == std::string_view::npos ? absl::StrFormat("` %s `", last) : "`, `";
  }
  return absl::StrFormat("%s%s`", spans, words);
}

std::string RangeInWords(const Field& field) {
  if (!std::isinf(field.max)) {
    return absl::StrFormat(", %g to %g", field.min, field.max);
  }
  return std::isinf(field.min) ? "" : absl::StrFormat(", %g or more", field.min);
}

std::string TextInWords(const Field& field) {
  if (!field.choices.empty()) {
    return AsCodeSpans(field.choices, "or");
  }
  if (!field.refers_to.empty()) {
    return absl::StrFormat("%s name", field.refers_to);
  }
  return field.format == nullptr ? "text" : field.format->description;
}

std::string TypeInWords(const Field& field) {
  if (field.shape == Field::Shape::kList) {
    return "list: " + TypeInWords(field.Element());
  }
  if (field.shape == Field::Shape::kMap) {
    const char* by_alias = field.Has(Field::kByAlias) ? "model alias" : "key";
    return absl::StrFormat("for each %s: %s", field.Has(Field::kByHarness) ? "harness" : by_alias,
                           TypeInWords(field.Element()));
  }
  switch (field.type) {
    case Field::Type::kText:
      return TextInWords(field);
    case Field::Type::kTextOrList:
      return "one or a list: " + TextInWords(field);
    case Field::Type::kFlag:
      return "`true` or `false`";
    case Field::Type::kInteger:
      return "whole number" + RangeInWords(field);
    case Field::Type::kNumber:
      return "number" + RangeInWords(field);
    case Field::Type::kRecord:
      if (field.Has(Field::kShorthand)) {
        return absl::StrFormat("mapping, or only its `%s`", field.members().front().name);
      }
      return field.Has(Field::kOpen) ? "mapping, which may have further keys" : "mapping";
    case Field::Type::kAny:
      break;
  }
  return "any value";
}

std::string MeaningInWords(const Field& field) {
  std::string meaning(field.about);
  if (field.Has(Field::kGenerated)) {
    meaning += " It is required unless simple mode generates the document.";
  }
  if (field.Has(Field::kWarnsIfEmpty) && field.type == Field::Type::kText) {
    meaning += " An empty list allows nothing.";
  }
  if (field.Has(Field::kAddsUp)) {
    meaning += " A merge adds to the list.";
  }
  return meaning;
}

void DescribeMembers(const Field& record, const std::string& path, std::string_view outer_actor,
                     JsonArray& rows) {
  for (const Field& member : record.members()) {
    const Field& field = member.AsRead();
    const std::string_view actor = field.Actor(outer_actor);
    const std::string at = MemberPath(path, field.name);
    JsonObject row = {{"path", at},
                      {"type", TypeInWords(field)},
                      {"required", field.IsAlwaysRequired()},
                      {"actedOnBy", actor.empty() ? "Halo" : actor},
                      {"description", MeaningInWords(field)}};
    if (!field.fallback.empty()) {
      row["default"] = field.fallback;
    }
    rows.push_back(std::move(row));
    if (field.type == Field::Type::kRecord) {
      const char* each_key = field.shape == Field::Shape::kMap ? ".*" : "";
      DescribeMembers(field, at + (field.shape == Field::Shape::kList ? "[]" : each_key), actor,
                      rows);
    }
  }
}

JsonObject DescribeDocument(std::string_view title, const Field& record) {
  JsonArray rows;
  DescribeMembers(record, "", "", rows);
  return {{"document", title}, {"description", record.about}, {"fields", std::move(rows)}};
}

std::string ReferenceRow(const JsonValue& row) {
  const std::string fallback = TextAt(row, "default");
  return absl::StrFormat("| `%s` | %s%s%s | %s | %s |\n", TextAt(row, "path"),
                         FlagAt(row, "required") ? "*required*; " : "", TextAt(row, "type"),
                         fallback.empty() ? "" : "; default `" + fallback + "`",
                         TextAt(row, "actedOnBy"), TextAt(row, "description"));
}

std::string CarriedKeysSection() {
  std::map<std::string, std::string> keys_by_type;
  for (const Field& key : RootRecord().Member("mcp")->members()) {
    std::string& keys = keys_by_type[TypeInWords(key.Signed())];
    keys.append(keys.empty() ? "" : ", ").append(key.name);
  }
  std::string section = R"(
## Keys within carried sections

Within [the sections that Halo does not
enforce](../reference/policy-loading.md#sections-that-halo-does-not-enforce),
these keys have the type that gateways expect, wherever they stand. Any other key has the type that
YAML gives it.

| type | keys |
| --- | --- |
)";
  for (const auto& [type, keys] : keys_by_type) {
    section += absl::StrFormat("| %s | %s |\n", type, AsCodeSpans(keys, "and"));
  }
  return section;
}

}  // namespace

JsonArray DescribeFields() {
  JsonArray documents;
  documents.push_back(DescribeDocument(kRootFile, RootRecord()));
  for (const Field& kind : KindRecords().members()) {
    documents.push_back(DescribeDocument(kind.name, kind));
  }
  return documents;
}

std::string ReferencePage() {
  std::string harnesses;
  for (const Harness& harness : Harnesses()) {
    harnesses.append(harnesses.empty() ? "" : ", ").append(harness.name);
  }
  std::string page =
      absl::StrFormat("%s- A harness is %s.\n", kReferenceHead, AsCodeSpans(harnesses, "or"));
  for (const JsonValue& document : DescribeFields()) {
    page += absl::StrFormat("\n## %s\n\n%s\n\n", TextAt(document, "document"),
                            TextAt(document, "description"));
    page += "| field | value | who acts | meaning |\n| --- | --- | --- | --- |\n";
    for (const JsonValue& row : ListAt(document, "fields")) {
      page += ReferenceRow(row);
    }
  }
  return page + CarriedKeysSection();
}

}  // namespace api::policy
