#include "api/resources/bodies.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/resources/body_members.h"
#include "api/resources/merge_patch.h"
#include "api/resources/problems.h"
#include "api/resources/spec_check.h"
#include "engine/base/utf8.h"
#include "projections/resources/document.h"
#include "projections/resources/rules.h"

namespace api {
namespace {

std::optional<Problem> ParseObject(std::string_view body, JsonObject& object) {
  JsonParse parsed = ParseJson(body, JsonNumbers::kExact);
  Problem problem;
  if (!parsed.ok()) {
    problem.code = parsed.error.kind == JsonErrorKind::kNul ? ProblemCode::kValidation
                                                            : ProblemCode::kMalformed;
    problem.detail = "the body cannot be read as JSON: " + parsed.error.message;
    return problem;
  }
  JsonObject* found = parsed.value->if_object();
  if (found == nullptr) {
    problem.code = ProblemCode::kMalformed;
    problem.detail = "the body must be a JSON object";
    return problem;
  }
  object = std::move(*found);
  return std::nullopt;
}

Problem NotAnObject() {
  return FieldProblem("spec", "spec field must be an object", "format");
}

std::optional<Problem> CheckRoom(std::string_view spec, const projections::Labels& labels,
                                 const projections::RequestedReferences& references) {
  if (const auto refusal = projections::CheckSize(spec, labels, references)) {
    return ProblemOf(*refusal);
  }
  return std::nullopt;
}

// What a spec may look like before anything else is judged: if it is there at all, an object that
// the schema of its kind allows.
std::optional<Problem> CheckSpec(const JsonObject& object,
                                 const projections::EntityDescriptor& kind,
                                 const SpecSchemas& schemas, std::string& text) {
  const JsonValue* spec = FindInAnyCase(object, "spec");
  if (spec == nullptr) {
    return std::nullopt;
  }
  if (!spec->is_object()) {
    return NotAnObject();
  }
  if (text.empty()) {
    text = CanonicalJson(*spec);
  }
  const auto refusal = AdmitSpec(schemas, kind.kind, *spec, "", text);
  return refusal ? std::optional(ProblemOf(*refusal)) : std::nullopt;
}

std::optional<Problem> ReadSpec(const JsonObject& object, std::string& spec) {
  const JsonValue* value = FindInAnyCase(object, "spec");
  if (value == nullptr) {
    return FieldProblem("spec", "spec is required", "required");
  }
  if (!value->is_object()) {
    return NotAnObject();
  }
  spec = CanonicalJson(*value);
  return std::nullopt;
}

std::optional<Problem> ReadLabels(const JsonObject& object, projections::Labels& labels) {
  const JsonValue* value = PresentInAnyCase(object, "labels");
  if (value == nullptr) {
    return std::nullopt;
  }
  if (!value->is_object()) {
    return FieldProblem("labels", "labels must be an object of strings", "format");
  }
  std::vector<projections::FieldError> errors;
  for (const auto& [key, label] : value->get_object()) {
    if (errors.size() >= projections::kLabelErrorsTold) {
      return FieldProblem(errors);
    }
    if (!label.is_string() && !label.is_null()) {
      errors.push_back({absl::StrFormat("labels[%s]", std::string_view(key)),
                        "the value of a label must be a string", "format"});
      continue;
    }
    labels.emplace(std::string(key), label.is_null() ? "" : ViewOf(label.get_string()));
  }
  for (projections::FieldError& error : projections::CheckLabels(labels)) {
    errors.push_back(std::move(error));
  }
  if (!errors.empty()) {
    return FieldProblem(errors);
  }
  return std::nullopt;
}

// One target: an object with id and kind. Absent ones are empty, which is judged with the rest.
std::optional<Problem> ReadTarget(const JsonValue& value, const std::string& field,
                                  projections::RequestedTarget& target) {
  if (!value.is_object()) {
    return FieldProblem(field, field + ": a target must be an object with id and kind", "format");
  }
  // `halo get` prints a target with its name and its owner.
  if (auto problem = RefuseUnknownMembers(value.get_object(), field + ".",
                                          {"id", "kind", "href", "name", "owner_references"})) {
    return problem;
  }
  const std::pair<std::string_view, std::string*> texts[] = {{"id", &target.id},
                                                             {"kind", &target.kind}};
  for (const auto& [key, text] : texts) {
    const JsonValue* found = PresentInAnyCase(value.get_object(), key);
    if (found != nullptr && !found->is_string()) {
      return FieldProblem(field, absl::StrFormat("%s: %s must be a string", field, key), "format");
    }
    *text = found == nullptr ? "" : ViewOf(found->get_string());
  }
  return std::nullopt;
}

std::optional<Problem> ReadReferences(const JsonObject& object,
                                      projections::RequestedReferences& references) {
  const JsonValue* value = PresentInAnyCase(object, "references");
  if (value == nullptr) {
    return std::nullopt;
  }
  if (!value->is_object()) {
    return FieldProblem("references", "references must be an object", "format");
  }
  for (const auto& [key, targets] : value->get_object()) {
    const std::string type(key);
    const std::string field = "references." + type;
    auto& requested = references[type];
    // Go writes a list that was never filled as null.
    if (targets.is_null()) {
      continue;
    }
    if (!targets.is_array()) {
      return FieldProblem(field, field + " must be a list of targets", "format");
    }
    for (const JsonValue& target : targets.get_array()) {
      if (auto problem = ReadTarget(target, field, requested.emplace_back())) {
        return problem;
      }
    }
  }
  return std::nullopt;
}

std::optional<Problem> JudgeReferences(const projections::RequestedReferences& references,
                                       const projections::EntityDescriptor& kind) {
  if (const auto errors = projections::CheckReferences(references, kind); !errors.empty()) {
    return FieldProblem(errors);
  }
  return std::nullopt;
}

std::optional<Problem> ReadName(const JsonObject& object, CreateBody& create) {
  if (auto problem = ReadText(object, "name", "name", create.name)) {
    return problem;
  }
  if (const auto errors = projections::CheckName(create.name, *create.kind); !errors.empty()) {
    return FieldProblem(errors);
  }
  return std::nullopt;
}

std::optional<Problem> ReadTypedCreate(const JsonObject& object, const SpecSchemas& schemas,
                                       CreateBody& create) {
  if (auto problem = CheckSpec(object, *create.kind, schemas, create.spec)) {
    return problem;
  }
  std::string kind;
  if (auto problem = ReadText(object, "kind", "kind", kind)) {
    return problem;
  }
  if (kind.empty()) {
    return FieldProblem("kind", "kind is required", "required");
  }
  if (kind != create.kind->kind) {
    return FieldProblem("kind", absl::StrFormat("kind must be '%s'", create.kind->kind), "enum");
  }
  if (auto problem = ReadName(object, create)) {
    return problem;
  }
  if (auto problem = create.spec.empty() ? ReadSpec(object, create.spec) : std::nullopt) {
    return problem;
  }
  return ReadLabels(object, create.labels);
}

std::optional<Problem> ReadRootCreate(const JsonObject& object,
                                      const projections::Registry& registry,
                                      const SpecSchemas& schemas, CreateBody& create) {
  if (auto problem = ReadSpec(object, create.spec)) {
    return problem;
  }
  if (auto problem = ReadLabels(object, create.labels)) {
    return problem;
  }
  std::string kind;
  if (auto problem = ReadText(object, "kind", "kind", kind)) {
    return problem;
  }
  create.kind = registry.FindKind(kind);
  if (kind.empty()) {
    return FieldProblem("kind", "kind is required", "required");
  }
  if (create.kind == nullptr) {
    return FieldProblem("kind", absl::StrFormat("unknown kind '%s'", kind), "enum");
  }
  if (!create.kind->is_root()) {
    return ChildNeedsParent(*create.kind, registry);
  }
  if (auto problem = CheckSpec(object, *create.kind, schemas, create.spec)) {
    return problem;
  }
  return ReadName(object, create);
}

template <class Read>
std::variant<Problem, CreateBody> ParseCreate(std::string_view body, CreateBody create,
                                              const Read& read) {
  JsonObject object;
  if (auto problem = ParseObject(body, object)) {
    return *std::move(problem);
  }
  if (auto problem = RefuseUnknownMembers(object, "", projections::kResourceMembers)) {
    return *std::move(problem);
  }
  if (auto problem = read(object, create)) {
    return *std::move(problem);
  }
  if (auto problem = ReadReferences(object, create.references)) {
    return *std::move(problem);
  }
  if (auto problem = CheckRoom(create.spec, create.labels, create.references)) {
    return *std::move(problem);
  }
  if (auto problem = JudgeReferences(create.references, *create.kind)) {
    return *std::move(problem);
  }
  if (const JsonValue* tenancy = FindInAnyCase(object, "tenancy")) {
    create.tenancy = *tenancy;
  }
  return create;
}

std::optional<Problem> CheckPatchKeys(const JsonObject& object) {
  Problem problem;
  bool any = false;
  const std::array known = {FindInAnyCase(object, "spec"), FindInAnyCase(object, "labels"),
                            FindInAnyCase(object, "references")};
  for (const auto& [key, value] : object) {
    if (std::ranges::find(known, &value) == known.end()) {
      problem.code = ProblemCode::kMalformed;
      problem.detail = absl::StrFormat("'%s' cannot be patched", std::string_view(key));
      return problem;
    }
    any = any || !value.is_null();
  }
  if (!any) {
    problem.code = ProblemCode::kBadRequest;
    problem.detail = "a patch needs at least one of spec, labels and references";
    return problem;
  }
  return std::nullopt;
}

std::optional<Problem> ReadPatch(const JsonObject& object,
                                 const projections::EntityDescriptor* kind,
                                 const SpecSchemas& schemas,
                                 const projections::ResourceEntry* target, PatchBody& patch) {
  if (auto problem = CheckPatchKeys(object)) {
    return problem;
  }
  if (const JsonValue* spec = FindInAnyCase(object, "spec")) {
    if (auto problem = ReadSpec(object, patch.spec.emplace())) {
      return problem;
    }
    if (kind != nullptr || target != nullptr) {
      patch.invalid_spec = AdmitSpec(schemas, kind != nullptr ? kind->kind : target->kind(), *spec,
                                     SpecOf(target), *patch.spec, &patch.rests_on_stored);
    }
    if (kind != nullptr && patch.invalid_spec) {
      return ProblemOf(*patch.invalid_spec);
    }
  }
  if (PresentInAnyCase(object, "labels") != nullptr) {
    if (auto problem = ReadLabels(object, patch.labels.emplace())) {
      return problem;
    }
  }
  if (PresentInAnyCase(object, "references") != nullptr) {
    if (auto problem = ReadReferences(object, patch.references.emplace())) {
      return problem;
    }
  }
  if (auto problem =
          CheckRoom(patch.spec.value_or(""), patch.labels.value_or(projections::Labels()),
                    patch.references.value_or(projections::RequestedReferences()))) {
    return problem;
  }
  return kind == nullptr || !patch.references ? std::nullopt
                                              : JudgeReferences(*patch.references, *kind);
}

}  // namespace

std::variant<Problem, CreateBody> ParseTypedCreate(std::string_view body,
                                                   const projections::EntityDescriptor& kind,
                                                   const SpecSchemas& schemas) {
  CreateBody create;
  create.kind = &kind;
  return ParseCreate(body, std::move(create),
                     [&schemas](const JsonObject& object, CreateBody& found) {
                       return ReadTypedCreate(object, schemas, found);
                     });
}

std::variant<Problem, CreateBody> ParseRootCreate(std::string_view body,
                                                  const projections::Registry& registry,
                                                  const SpecSchemas& schemas) {
  return ParseCreate(body, {}, [&](const JsonObject& object, CreateBody& create) {
    return ReadRootCreate(object, registry, schemas, create);
  });
}

std::variant<Problem, PatchBody> ParsePatch(std::string_view body,
                                            const projections::EntityDescriptor* kind,
                                            const SpecSchemas& schemas,
                                            const projections::ResourceEntry* target) {
  JsonObject object;
  if (auto problem = ParseObject(body, object)) {
    return *std::move(problem);
  }
  PatchBody patch;
  if (auto problem = ReadPatch(object, kind, schemas, target, patch)) {
    return *std::move(problem);
  }
  return patch;
}

std::variant<Problem, PatchBody> ParseMergePatch(std::string_view body, const SpecSchemas& schemas,
                                                 const projections::ResourceEntry* target) {
  JsonObject object;
  if (auto problem = ParseObject(body, object)) {
    return *std::move(problem);
  }
  PatchBody patch;
  if (target == nullptr) {
    return patch;
  }
  MergeWithStored(*target, object);
  if (auto problem = ReadPatch(object, nullptr, schemas, target, patch)) {
    return *std::move(problem);
  }
  return patch;
}

std::variant<Problem, std::string> ParseForceDelete(std::string_view body) {
  JsonObject object;
  if (auto problem = ParseObject(body, object)) {
    return *std::move(problem);
  }
  if (auto problem = RefuseUnknownMembers(object, "", {"reason"})) {
    return *std::move(problem);
  }
  std::string reason;
  if (auto problem = ReadText(object, "reason", "reason", reason)) {
    return *std::move(problem);
  }
  if (reason.find_first_not_of(" \t\r\n") == std::string::npos) {
    return FieldProblem("reason", "reason is required", "required");
  }
  if (engine::CountCharacters(reason) > kMaxReasonCharacters) {
    return FieldProblem("reason", "reason is over 1024 characters", "max_length");
  }
  return reason;
}

std::variant<Problem, RevertBody> ParseRevert(std::string_view body) {
  JsonObject object;
  if (auto problem = ParseObject(body, object)) {
    return *std::move(problem);
  }
  const JsonValue* generation = PresentInAnyCase(object, "generation");
  const JsonValue* as_of = PresentInAnyCase(object, "asOf");
  if (object.size() != 1 || (generation == nullptr && as_of == nullptr)) {
    return ProblemWith(ProblemCode::kBadRequest,
                       "a revert needs either generation or asOf, and nothing else");
  }
  if (as_of != nullptr) {
    if (const std::optional<PastPoint> point = PastPointIn(*as_of)) {
      return RevertBody{.as_of = point};
    }
    return FieldProblem("asOf", "asOf must be a transaction or a time (RFC 3339)", "format");
  }
  if (!generation->is_int64() || generation->get_int64() < 1) {
    return FieldProblem("generation", "generation must be a number from 1 on", "format");
  }
  return RevertBody{generation->get_int64(), std::nullopt};
}

std::optional<Problem> CheckRestoreBody(std::string_view body) {
  JsonObject object;
  if (auto problem = body.empty() ? std::nullopt : ParseObject(body, object)) {
    return problem;
  }
  if (!object.empty()) {
    return ProblemWith(ProblemCode::kBadRequest, "the body of a restore must have no members");
  }
  return std::nullopt;
}

std::optional<PastPoint> PastPointIn(const JsonValue& value) {
  return ParsePastPoint(value.is_string() ? std::string(ViewOf(value)) : CanonicalJson(value));
}

Problem ChildNeedsParent(const projections::EntityDescriptor& kind,
                         const projections::Registry& registry) {
  const projections::EntityDescriptor* parent = registry.FindKind(kind.parent_kind);
  Problem problem;
  problem.code = ProblemCode::kValidation;
  problem.status = 422;
  problem.detail = absl::StrFormat("a %s is created under its parent: POST /%s/{id}/%s", kind.kind,
                                   parent->plural, kind.plural);
  return problem;
}

}  // namespace api
