// The targets for searches, CEL, JSON and schemas.

#include <cstdlib>

#include "api/common/json.h"
#include "api/policy/policy.h"
#include "api/shadow/raw_json.h"
#include "api/spec_schema/compiler.h"
#include "api/spec_schema/formats.h"
#include "api/spec_schema/openapi_document.h"
#include "api/spec_schema/pattern.h"
#include "api/spec_schema/validator.h"
#include "api/spec_schema/values.h"
#include "engine/base/bytes.h"
#include "engine/base/json/decimal.h"
#include "projections/cel/evaluator.h"
#include "projections/cel/json.h"
#include "projections/cel/parser.h"
#include "projections/resources/state.h"
#include "projections/search/evaluate.h"
#include "projections/search/matcher.h"
#include "projections/search/parser.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

namespace cel = projections::cel;
namespace search = projections::search;

void CheckMatcher(const search::Node& node, const std::string& spec) {
  projections::ResourceState state;
  state.id = "01936d3c-0000-7000-8000-000000000000";
  state.kind = "Cluster";
  state.name = "alpha";
  state.href = "/";
  state.created_by = state.updated_by = "alice";
  state.spec = spec;
  engine::Record record;
  record.payload = engine::Payload(projections::EncodeResource(state));
  search::SpecPaths paths;
  const auto entry = projections::ResourceEntry::Make(
      record, projections::ResourceIn(record.payload.view()), state.kind, paths);
  Require(search::Matcher(node, paths).Judge(*entry, nullptr) ==
              search::TruthOfSearchWith(node, *entry, nullptr),
          "the matcher agrees with the definition of a search");
}

// Searches and halo-shadow each read JSON in place, without the parser.
void CheckJsonScanners(std::string_view text, const api::JsonValue& value) {
  Require(api::shadow::CheckJson(text).ok(), "halo-shadow accepts valid JSON");
  Require(api::ParseJson(api::shadow::CompactJson(text)).value == value,
          "removing white space keeps the value");
  if (!value.is_object()) {
    return;
  }
  const api::shadow::RawObject raw(text);
  Require(raw.members.size() == value.get_object().size(), "halo-shadow sees every member");
  for (const auto& member : raw.members) {
    Require(api::ParseJson(member.value).value == value.at(member.name),
            "halo-shadow sees each member's value");
  }
  const std::string canonical = api::CanonicalJson(value);
  std::size_t scanned = 0;
  for (search::JsonMembers at(canonical); at.Next(); ++scanned) {
    const api::JsonValue key = api::ParseJson('"' + std::string(at.key()) + '"').value.value();
    Require(at.value().text == api::CanonicalJson(value.at(api::ViewOf(key))),
            "a search sees each member's value");
  }
  Require(scanned == value.get_object().size(), "a search sees every member");
}

// Returns the JSON value of a number, after comparing it with what the C library reads.
std::optional<api::JsonValue> CheckedNumber(const std::string& text) {
  const std::optional<engine::Decimal> decimal = engine::Decimal::Parse(text);
  const api::JsonParse nearest = api::ParseJson(text);
  const api::JsonParse exact = api::ParseJson(text, api::JsonNumbers::kExact);
  if (!decimal) {
    return std::nullopt;
  }
  Require(engine::Decimal::Parse(decimal->ToText()) == decimal, "a decimal reads back");
  for (const api::JsonParse* parsed : {&nearest, &exact}) {
    if (parsed->ok()) {
      const std::string written = api::CanonicalJson(*parsed->value);
      Require(std::strtod(written.c_str(), nullptr) == std::strtod(text.c_str(), nullptr),
              "a number is rounded to the nearest double");
    }
  }
  return exact.value;
}

void CheckVerdict(const api::SchemaProgram& program, const api::JsonValue& value) {
  const std::vector<api::SchemaError> errors = CheckAgainst(program, value, "spec");
  Require(errors.size() <= api::kMaxSchemaErrors, "the list of errors is bounded");
  for (const api::SchemaError& error : errors) {
    Require(error.path.starts_with("spec") && !error.message.empty(), "an error has a place");
  }
  const api::JsonValue stored = api::ParseJson(api::CanonicalJson(value)).value.value();
  Require(CheckAgainst(program, stored, "spec").empty() == errors.empty(),
          "a spec keeps its verdict when it is stored");
}

void CheckWithRules(const api::SpecSchema& schema, api::JsonValue spec, const std::string& stored) {
  if (!Accepted(schema.ApplyDefaults(spec))) {
    return;
  }
  const std::string text = api::CanonicalJson(spec);
  api::JsonValue again = api::ParseJson(text).value.value();
  Require(schema.ApplyDefaults(again).ok() && api::CanonicalJson(again) == text,
          "defaults change a spec only once");
  for (const std::string& old : {stored, text}) {
    const std::vector<api::SchemaError> errors = schema.Check(spec, old);
    Require(errors.size() <= api::kMaxSchemaErrors, "the list of errors is bounded");
    Require(schema.has_transition_rules() || schema.Check(spec, "").size() == errors.size(),
            "only transition rules read the stored spec");
    const bool is_accepted = schema.CheckChange(spec, old).errors.empty();
    Require(is_accepted || !errors.empty(), "a valid spec is accepted as a change");
  }
}

}  // namespace

// The parts are a search and a spec.
bool Search(std::string_view input) {
  const auto [text, spec] = Parts<2>(input);
  const auto node = search::ParseSearch(text);
  if (!Accepted(node.status())) {
    return false;
  }
  // Printing adds blanks and parentheses, which can take a search over the limits.
  const std::string printed = search::Print(*node);
  if (printed.size() <= search::kMaxSearchBytes &&
      std::ranges::count(printed, '(') < search::kMaxSearchDepth / 2) {
    const auto again = search::ParseSearch(printed);
    Require(again.ok() && *again == *node, "a printed search parses to the same tree");
  }
  const api::JsonValue json = api::ParseJson(spec).value.value_or(nullptr);
  CheckMatcher(*node, json.is_object() ? api::CanonicalJson(json) : "{}");
  return true;
}

// The parts are an expression and the JSON of its variable `v`. A list after a blank is unordered.
bool Cel(std::string_view input) {
  const auto [source, json] = Parts<2>(input);
  const auto variable = cel::ValueOfJson(json);
  const auto expression = cel::Parse(source, {"v"});
  if (!Accepted(expression.status())) {
    return false;
  }
  cel::Value v = Accepted(variable.status()) ? *variable : cel::Value();
  if (v.kind() == cel::Value::Kind::kList && json.starts_with(' ')) {
    v = cel::Value::UnorderedList(v.list());
  }
  constexpr std::size_t kSteps = 100'000;
  std::size_t left = kSteps;
  const auto result = cel::Evaluate(*expression, {v}, left);
  if (!Accepted(result.status())) {
    return false;
  }
  std::size_t too_few = kSteps - left - 1;
  Require(absl::IsResourceExhausted(cel::Evaluate(*expression, {v}, too_few).status()),
          "no function hides that the budget ran out");
  Require(result->kind() != cel::Value::Kind::kText || engine::IsUtf8(result->text()),
          "a string is UTF-8");
  constexpr std::size_t kLimit = 4096;
  if (const auto text = cel::JsonOfValue(*result, kLimit); Accepted(text.status())) {
    Require(text->size() <= kLimit, "a result keeps to its limit");
    Require(api::shadow::CheckJson(*text).ok(), "a result is valid JSON");
  }
  return true;
}

bool Json(std::string_view input) {
  if (Accepted(api::shadow::CheckJson(input))) {
    Require(api::shadow::CheckJson(api::shadow::CompactJson(input)).ok(), "compact JSON is valid");
    Require(api::shadow::RawObject(input).Largest({"a", "b"}) >= 0, "a count is not negative");
  }
  const api::JsonParse parsed = api::ParseJson(input);
  if (!parsed.ok()) {
    Require(!parsed.error.message.empty() && parsed.error.offset <= input.size(),
            "a refusal has a message and a place");
    return false;
  }
  const std::string canonical = api::CanonicalJson(*parsed.value);
  const api::JsonParse again = api::ParseJson(canonical, api::JsonNumbers::kExact);
  Require(again.ok() && api::CanonicalJson(*again.value) == canonical &&
              api::JsonEquals(*again.value, *parsed.value),
          "canonical JSON reads back");
  CheckJsonScanners(input, *parsed.value);
  return true;
}

// The parts are two numbers.
bool Numbers(std::string_view input) {
  const auto [left, right] = Parts<2>(input);
  const std::optional<api::JsonValue> a = CheckedNumber(left);
  const std::optional<api::JsonValue> b = CheckedNumber(right);
  if (!a || !b) {
    return false;
  }
  if (std::strtod(left.c_str(), nullptr) < std::strtod(right.c_str(), nullptr)) {
    Require(*engine::Decimal::Parse(left) < *engine::Decimal::Parse(right) &&
                api::CompareNumbers(*a, *b) == std::weak_ordering::less,
            "numbers keep their order");
  }
  Require(!api::EqualValues(*a, *b) || api::HashValue(*a) == api::HashValue(*b),
          "equal numbers have equal hashes");
  if (api::IsPositive(*b)) {
    Require(api::IsMultipleOf(*b, *b), "a number is a multiple of itself");
    Require(!api::IsMultipleOf(*a, *b) || !api::IsWhole(*b) || api::IsWhole(*a),
            "a multiple of a whole number is whole");
  }
  return true;
}

// The input is a time, a date or a duration.
bool Times(std::string_view input) {
  const api::JsonValue text(input);
  const bool is_date = api::HasFormat(text, api::Format::kDate);
  const bool is_date_time = api::HasFormat(text, api::Format::kDateTime);
  const std::optional<engine::Duration> bake = api::policy::ParseBake(input);
  const std::optional<engine::Timestamp> time = engine::ParseTimestamp(input);
  if (time) {
    Require(engine::ParseTimestamp(engine::FormatTimestamp(*time)) == time, "a time reads back");
  }
  return time || bake || is_date || is_date_time;
}

// The parts are a pattern and a text.
bool Pattern(std::string_view input) {
  const auto [ecma, text] = Parts<2>(input);
  const auto pattern = api::Pattern::Compile(ecma);
  if (!Accepted(pattern.status())) {
    return false;
  }
  if (const auto grouped = api::Pattern::Compile("(?:" + ecma + ")"); grouped.ok()) {
    Require(!engine::IsUtf8(text) || grouped->IsFoundIn(text) == pattern->IsFoundIn(text),
            "a group around a pattern changes nothing");
  }
  return true;
}

// The parts are a schema, a value, and the stored value that it replaces.
bool Schema(std::string_view input) {
  const auto [schema_text, value_text, stored] = Parts<3>(input);
  const api::JsonValue schema = api::ParseJson(schema_text).value.value_or(nullptr);
  const api::JsonValue value =
      api::ParseJson(value_text, api::JsonNumbers::kExact).value.value_or(nullptr);
  bool is_accepted = false;
  using enum api::SchemaDialect;
  for (const api::SchemaDialect dialect : {kDraft4, kOpenApi30, k202012}) {
    api::SchemaIndex index(schema);
    const api::SchemaPlace root{&schema, "", "#"};
    if (!Accepted(index.Add(root, dialect))) {
      continue;
    }
    if (const auto program = api::CompileSchema(index, root, {dialect, true});
        Accepted(program.status())) {
      CheckVerdict(*program, value);
      is_accepted = true;
    }
  }
  if (const auto ruled = api::SpecSchema::Compile(schema, true); Accepted(ruled.status())) {
    CheckWithRules(**ruled, value, stored);
  }
  return is_accepted;
}

// The input is a document in YAML or JSON. Its schema `S` is compiled.
bool OpenApi(std::string_view input) {
  const auto document = api::OpenApiDocument::Parse(std::string(input));
  if (!Accepted(document.status())) {
    return false;
  }
  const auto program = document->Compile("S");
  if (!Accepted(program.status()) || *program == nullptr) {
    return false;
  }
  const api::JsonValue spec = api::JsonObject{{"a", 1}};
  CheckVerdict((*program)->program(), spec);
  if (const auto alone = api::SpecSchema::Compile((*program)->source(), false); alone.ok()) {
    Require((*alone)->Check(spec, "").empty() == (*program)->Check(spec, "").empty(),
            "a schema keeps its verdict outside its document");
  }
  return true;
}

}  // namespace fuzz
