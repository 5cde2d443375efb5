// The bodies of resource requests: what can be judged without the store.
//
// Pure functions; thread-safe, never block.

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "api/http/problem.h"
#include "api/replica/past.h"
#include "api/spec_schema/spec_schemas.h"
#include "projections/registry.h"
#include "projections/resources/names.h"
#include "projections/resources/references.h"
#include "projections/resources/rules.h"

namespace api {

// Of the reason of a force-delete: Unicode code points.
inline constexpr std::size_t kMaxReasonCharacters = 1024;

struct CreateBody {
  const projections::EntityDescriptor* kind = nullptr;
  std::string name;
  std::string spec;  // Canonical JSON.
  projections::Labels labels;
  projections::RequestedReferences references;
  JsonValue tenancy;  // It is not checked, because that of some callers is ignored.
};

// A create request for `kind`. Checked in this order: JSON, unknown members, the spec if there is
// one against its schema, kind, name, spec, labels, size, references.
std::variant<Problem, CreateBody> ParseTypedCreate(std::string_view body,
                                                   const projections::EntityDescriptor& kind,
                                                   const SpecSchemas& schemas);

// A create request that names its kind. Checked in this order: JSON, unknown members, spec, labels,
// that the kind is known and not a child's, the spec against its schema, name, size, references.
std::variant<Problem, CreateBody> ParseRootCreate(std::string_view body,
                                                  const projections::Registry& registry,
                                                  const SpecSchemas& schemas);

struct PatchBody {
  std::optional<std::string> spec;  // Canonical JSON.
  std::optional<projections::Labels> labels;
  std::optional<projections::RequestedReferences> references;
  // On a route without a kind this counts only once the resource is found.
  std::optional<projections::Refusal> invalid_spec;
  bool rests_on_stored = false;  // As AdmitSpec sets it.
};
// `kind` is what the route is about; null: any. Whether the references suit the resource's kind is
// then left to the rule. `target` is the resource, if the replica knows it.
std::variant<Problem, PatchBody> ParsePatch(std::string_view body,
                                            const projections::EntityDescriptor* kind,
                                            const SpecSchemas& schemas,
                                            const projections::ResourceEntry* target = nullptr);

// Reads a merge patch as the replacement that it means for `target`. Without a target the result
// changes nothing. The verdicts on the spec and the references are left to the rule.
std::variant<Problem, PatchBody> ParseMergePatch(std::string_view body, const SpecSchemas& schemas,
                                                 const projections::ResourceEntry* target);

// The reason of a force-delete.
std::variant<Problem, std::string> ParseForceDelete(std::string_view body);

// It has either a generation, from 1 on, or a point.
struct RevertBody {
  std::int64_t generation = 0;
  std::optional<PastPoint> as_of;
};
std::variant<Problem, RevertBody> ParseRevert(std::string_view body);

// A restore has no body, or an empty object.
std::optional<Problem> CheckRestoreBody(std::string_view body);

// Reads a transaction, as a number or as text, or an RFC 3339 time.
std::optional<PastPoint> PastPointIn(const JsonValue& value);

// 422: a child cannot be made without its parent's path.
Problem ChildNeedsParent(const projections::EntityDescriptor& kind,
                         const projections::Registry& registry);

}  // namespace api
