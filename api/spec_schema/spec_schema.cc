#include "api/spec_schema/spec_schema.h"

#include "api/spec_schema/bundle.h"
#include "api/spec_schema/defaults.h"
#include "api/spec_schema/null_keywords.h"
#include "api/spec_schema/rule_check.h"
#include "api/spec_schema/unchanged.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr std::size_t kMaxSchemaPathBytes = std::size_t{32} << 20;

// The compiler keeps the path and the base URI of each part, so long names multiply.
bool PathsFit(const JsonValue& value, std::size_t path_bytes, WorkBudget& bytes) {
  if (!bytes.Spend(path_bytes)) {
    return false;
  }
  if (const JsonObject* object = value.if_object()) {
    path_bytes += TextIn(*object, "$id").size();
    return std::ranges::all_of(*object, [&](const auto& member) {
      return PathsFit(member.value(), path_bytes + member.key().size() + 1, bytes);
    });
  }
  return !value.is_array() || std::ranges::all_of(value.get_array(), [&](const JsonValue& element) {
    return PathsFit(element, path_bytes + 2, bytes);
  });
}

absl::StatusOr<SchemaDialect> DeclaredDialect(const JsonValue& schema) {
  if (!schema.is_object() || Present(schema.get_object(), "$schema") == nullptr) {
    return SchemaDialect::kOpenApi30;
  }
  const std::string known(kDialect202012);
  if (const std::string uri = TextIn(schema.get_object(), "$schema");
      uri == known || uri == known + "#") {
    return SchemaDialect::k202012;
  }
  return absl::InvalidArgumentError("$schema must be " + known + ", or absent for OpenAPI 3.0");
}

}  // namespace

absl::StatusOr<std::shared_ptr<const SpecSchema>> SpecSchema::Compile(JsonValue schema,
                                                                      bool with_rules) {
  ASSIGN_OR_RETURN(const SchemaDialect dialect, DeclaredDialect(schema));
  DropNullKeywords(schema, dialect);
  if (WorkBudget bytes(kMaxSchemaPathBytes); !GUARD("schema.paths", PathsFit(schema, 0, bytes))) {
    return absl::InvalidArgumentError("the paths of the schema's parts have more than 32 MiB");
  }
  SchemaIndex index(schema);
  const SchemaPlace root{&schema, "", "#"};
  RETURN_IF_ERROR(index.Add(root, dialect));
  const SchemaOptions options{
      .dialect = dialect, .formats = true, .rules = with_rules, .is_bounded = true};
  ASSIGN_OR_RETURN(SchemaProgram program, CompileSchema(index, root, options));
  return std::make_shared<const SpecSchema>(std::move(schema), std::move(program));
}

SpecSchema::SpecSchema(JsonValue source, SchemaProgram program)
    : source_(std::move(source)),
      program_(std::make_shared<const SchemaProgram>(std::move(program))) {}

const JsonValue& SpecSchema::source() const {
  return source_;
}

bool SpecSchema::has_rules() const {
  return program_->shapes != nullptr;
}

bool SpecSchema::has_expressions() const {
  return has_rules() && program_->shapes->has_expressions;
}

bool SpecSchema::has_transition_rules() const {
  return has_rules() && program_->shapes->has_transition_rules;
}

const std::vector<std::string>& SpecSchema::unsupported() const {
  return program_->unsupported;
}

const std::vector<std::string>& SpecSchema::warnings() const {
  return program_->warnings;
}

absl::Status SpecSchema::ApplyDefaults(JsonValue& spec) const {
  WorkBudget bytes(kMaxDefaultBytes);
  return !has_rules() || FillDefaults(program_->shapes->root(), spec, bytes)
             ? absl::OkStatus()
             : absl::InvalidArgumentError(
                   "with its defaults, the spec is too large or too deeply nested");
}

std::vector<SchemaError> SpecSchema::Check(const JsonValue& spec, std::string_view stored) const {
  std::vector<SchemaError> errors = CheckAgainst(*program_, spec, "spec");
  // Rules rely on the types and bounds of the other keywords.
  if (!errors.empty() || !has_rules()) {
    return errors;
  }
  const std::optional<JsonValue> old = has_transition_rules() ? OldSelf(stored) : std::nullopt;
  WorkBudget steps(kMaxStepsPerSpec);
  return CheckRules(program_->shapes->root(), spec, old ? &*old : nullptr, "spec", steps);
}

SpecSchema::Verdict SpecSchema::CheckChange(const JsonValue& spec, std::string_view stored) const {
  // Most specs are valid as a whole. Their writes need no comparison, and do not conflict.
  std::vector<SchemaError> errors = Check(spec, stored);
  if (errors.empty() || !has_rules()) {
    return {std::move(errors), has_transition_rules()};
  }
  if (const std::optional<JsonValue> old = OldSelf(stored)) {
    const Shape& root = program_->shapes->root();
    WorkBudget key_steps(kMaxStepsPerSpec);
    const UnchangedValues unchanged = FindUnchanged(root, spec, *old, key_steps);
    errors = CheckAgainst(*program_, spec, "spec", &unchanged);
    if (errors.empty()) {
      WorkBudget rule_steps(kMaxStepsPerSpec);
      errors = CheckRules(root, spec, &*old, "spec", rule_steps, &unchanged);
    }
  }
  return {std::move(errors), true};
}

std::optional<JsonValue> SpecSchema::OldSelf(std::string_view stored) const {
  std::optional<JsonValue> old = ParseJson(stored).value;
  // A stored spec that has no room for its defaults must remain replaceable.
  if (GUARD_AGAINST("schema.old-defaults", old.has_value()) && !ApplyDefaults(*old).ok()) {
    old = ParseJson(stored).value;
  }
  return old;
}

}  // namespace api
