#include "api/openapi/schemas.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include "api/http/problem.h"
#include "api/openapi/schema_builders.h"
#include "api/openapi/spec_types.h"
#include "api/resources/bodies.h"
#include "engine/base/guard.h"
#include "projections/statuses/keys.h"

namespace api {
namespace {

using schema_builders::AnyObject, schema_builders::Choice, schema_builders::Integer,
    schema_builders::ListOf, schema_builders::ObjectOf, schema_builders::Text,
    schema_builders::TextMap, schema_builders::Time;

// What every document has, whatever the registry.
constexpr std::array<std::string_view, 25> kShared = {
    "AdapterCondition",    "AdapterMetadata",   "AdapterStatus",         "AdapterStatusList",
    "AdapterStatusReport", "ApiMetadata",       "ForceDeleteRequest",    "ObjectReference",
    "OpenApiDocument",     "ProblemDetails",    "ReferenceTarget",       "ReportedCondition",
    "ResourceChange",      "ResourceCondition", "ResourceConditionPart", "ResourceHistory",
    "ResourcePart",        "ResourceSnapshot",  "ResourceStatus",        "ResourceStatusPart",
    "ValidationError",     "RemovedResources",  "RestoredResource",      "RevertRequest",
    "ResourcePause"};

// `halo` downloads the document for each command.
constexpr std::size_t kMaxSpecTypeBytes = std::size_t{1} << 20;

constexpr std::string_view kNamePattern = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

JsonObject Labels() {
  JsonObject labels = TextMap("For filtering and grouping.");
  labels["additionalProperties"].as_object()["maxLength"] = 63;
  return labels;
}

JsonObject SpecProperty(const KindSchemas& names) {
  return names.spec.empty() ? AnyObject("The desired state. Its schema depends on the kind.")
                            : Ref("schemas", names.spec);
}

JsonObject StoredSpecProperty(const KindSchemas& names) {
  if (names.schema == nullptr) {
    return SpecProperty(names);
  }
  return {{"anyOf", JsonArray{SpecProperty(names), AnyObject("A spec that predates the schema.")}}};
}

// Gives the specs their types, while there is room for them.
void AddSpecTypes(const projections::Registry& registry, const SchemaNames& names,
                  JsonObject& schemas) {
  UniqueNames taken;
  for (const auto& schema : schemas) {
    taken.Take(schema.key());
  }
  std::set<std::string> done;
  std::size_t total = 0;
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    const KindSchemas& of = names.Of(&kind);
    if (of.schema == nullptr || !done.insert(of.spec).second) {
      continue;
    }
    JsonValue components = SpecComponents(*of.schema, of.spec, taken);
    const std::size_t bytes = CanonicalJson(components).size();
    if (!GUARD("openapi.spec-bytes", total + bytes <= kMaxSpecTypeBytes)) {
      schemas[of.spec] = AnyObject("The desired state. This document has no room for its schema.");
      continue;
    }
    total += bytes;
    for (auto& component : components.as_object()) {
      schemas[component.key()] = std::move(component.value());
    }
  }
}

JsonObject KindSchema(const projections::EntityDescriptor* kind) {
  return kind == nullptr ? Text("Which kind of resource this is.")
                         : Choice({kind->kind}, "Which kind of resource this is.");
}

JsonObject NameSchema(const projections::EntityDescriptor* kind) {
  const int min = kind == nullptr ? 0 : kind->name_min_len;
  const int max = kind == nullptr ? 0 : kind->name_max_len;
  JsonObject name = Text("Unique among active resources of the kind, or of the kind and owner.");
  name["pattern"] = kNamePattern;
  name["minLength"] = min > 0 ? min : 1;
  name["maxLength"] = max > 0 ? static_cast<std::int64_t>(max)
                              : static_cast<std::int64_t>(projections::Registry::kDefaultMaxName);
  return name;
}

JsonObject ResourceSchema(const projections::EntityDescriptor* kind, const KindSchemas& names) {
  JsonObject id = Text("UUID of version 7.");
  id["format"] = "uuid";
  JsonObject generation = Integer(1, "Rises with every change of spec or labels, and on deletion.");
  generation["format"] = "int32";
  JsonObject references{{"type", "object"},
                        {"description", "Non-owning references, by type."},
                        {"additionalProperties", ListOf(Ref("schemas", "ObjectReference"))}};
  JsonObject schema = ObjectOf(
      "A resource.",
      {{"id", std::move(id)},
       {"kind", KindSchema(kind)},
       {"name", Text("The name given at creation.")},
       {"href", Text("The path of this resource.")},
       {"spec", StoredSpecProperty(names)},
       {"labels", Labels()},
       {"tenancy", TextMap("The tenant that owns it; empty if none does.")},
       {"generation", std::move(generation)},
       {"owner_references", Ref("schemas", "ObjectReference")},
       {"references", std::move(references)},
       {"created_time", Time("When it was created.")},
       {"created_by", Text("Who created it.")},
       {"updated_time", Time("When a client last changed it.")},
       {"updated_by", Text("Who last changed it.")},
       {"deleted_time", Time("When its deletion was asked for; absent while it is active.")},
       {"deleted_by", Text("Who asked for its deletion.")},
       {"delete_after", Time("When its scheduled deletion is due. It is active until then.")},
       {"delete_requested_by", Text("Who scheduled its deletion.")},
       {"delete_refusal", Text("Why its scheduled deletion is not carried out.")},
       {"status", Ref("schemas", "ResourceStatus")}},
      {"id", "kind", "name", "href", "spec", "tenancy", "generation", "created_time", "created_by",
       "updated_time", "updated_by", "status"});
  if (kind != nullptr && !kind->is_root()) {
    schema["required"].as_array().emplace_back("owner_references");
  }
  return schema;
}

// A resource as it was: without its status, which has a history of its own.
JsonObject SnapshotSchema(const KindSchemas& names) {
  JsonObject schema = ResourceSchema(nullptr, names);
  schema["description"] = "A resource as it was, without its status.";
  schema["properties"].as_object().erase("status");
  JsonArray& required = schema["required"].as_array();
  required.erase(std::ranges::find(required, JsonValue("status")));
  return schema;
}

JsonObject ChangeSchema() {
  JsonObject removal = ObjectOf(
      "Why the resource is gone.",
      {{"cause",
        Choice(
            {"deleted", "cascaded", "forced", "finalized"},
            "A DELETE of it or of an ancestor, a force-delete, or the end of its finalization.")},
       {"reason", Text("The reason given for the deletion.")}},
      {"cause"});
  return ObjectOf(
      "One change of a resource.",
      {{"position", Integer(1, "The position of the record in the stream `resources`.")},
       {"etag", Text("The version after this change, for `If-Match`.")},
       {"tx", Integer(1, "The transaction that made it.")},
       {"time", Time("When.")},
       {"actor", Text("Who did it.")},
       {"action", Choice({"create", "patch", "delete", "remove"},
                         "`delete` requested the deletion, `remove` completed it.")},
       {"reason", Text("Why, if the request said so.")},
       {"restored", JsonObject{{"type", "boolean"},
                               {"description", "This `create` or `patch` took a deletion back."}}},
       {"deletion", Text("This `patch` has `scheduled`, `cancelled` or `postponed` a deletion.")},
       {"reverted_to", Integer(1, "This `patch` brought back that generation.")},
       {"generation", Integer(1, "The resource's generation after the change.")},
       {"resource", Ref("schemas", "ResourceSnapshot")},
       {"removal", std::move(removal)}},
      {"position", "tx", "time", "actor", "action"});
}

JsonObject HistorySchema() {
  return ObjectOf(
      "A page of the changes of a resource, newest first.",
      {{"items", ListOf(Ref("schemas", "ResourceChange"))},
       {"complete",
        JsonObject{{"type", "boolean"}, {"description", "The last item is its first change."}}},
       {"floor", Integer(1, "Older changes, at or below this position, were compacted.")},
       {"next", Text("The `cursor` of the next page; absent: there is none.")}},
      {"items", "complete"});
}

JsonObject RemovedSchema() {
  return ObjectOf(
      "Removals, newest first. `resource` is the last state of each.",
      {{"items", ListOf(Ref("schemas", "ResourceChange"))},
       {"complete", JsonObject{{"type", "boolean"}, {"description", "No older one matches."}}},
       {"next", Text("The `cursor` of the next page; absent: there is none.")}},
      {"items", "complete"});
}

JsonObject RestoredSchema(const KindSchemas& names) {
  JsonObject child =
      ObjectOf("A resource below it.",
               {{"id", Text("Its id.")}, {"kind", Text("Its kind.")}, {"name", Text("Its name.")}},
               {"id", "kind", "name"});
  JsonObject schema = ResourceSchema(nullptr, names);
  schema["properties"].as_object()["restored_with"] =
      ObjectOf("The resources that return with it. `items` has the first 100.",
               {{"items", ListOf(std::move(child))}, {"total", Integer(0, "How many they are.")}},
               {"items", "total"});
  schema["required"].as_array().emplace_back("restored_with");
  return schema;
}

JsonObject PauseSchema() {
  return ObjectOf(
      "No script runs for a paused resource once `awaited_adapters` is empty.",
      {{"paused", JsonObject{{"type", "boolean"}}},
       {"awaited_adapters", ListOf(Text("An adapter whose runner has yet to confirm the pause."))}},
      {"paused", "awaited_adapters"});
}

JsonObject RevertSchema() {
  JsonObject point{{"description", "A transaction, or a time (RFC 3339)."},
                   {"anyOf", JsonArray{Integer(0, "A transaction."), Text("Either, as text.")}}};
  JsonObject schema = ObjectOf(
      "The earlier state.",
      {{"generation", Integer(1, "A generation of the resource.")}, {"asOf", std::move(point)}},
      {});
  schema["minProperties"] = 1;
  schema["maxProperties"] = 1;
  schema["additionalProperties"] = false;
  return schema;
}

JsonObject ShownSchema(const KindSchemas& names) {
  return {{"description", "All of a resource, or what `fields` selects of it."},
          {"anyOf", JsonArray{Ref("schemas", names.resource), Ref("schemas", "ResourcePart")}}};
}

// Members of conditions may be missing, too.
JsonObject PartSchema(const KindSchemas& names) {
  JsonObject part = ResourceSchema(nullptr, names);
  part["description"] = "Some members of a resource.";
  part["required"] = JsonArray{"id"};
  part["properties"].as_object()["status"] = Ref("schemas", "ResourceStatusPart");
  return part;
}

JsonObject ListSchema(const KindSchemas& names) {
  return ObjectOf("One page of a list.",
                  {{"items", ListOf(Ref("schemas", names.shown))},
                   {"page", Integer(1, "Which page this is.")},
                   {"size", Integer(0, "How many items it has.")},
                   {"total", Integer(0, "How many the whole list has.")},
                   {"next_cursor", Text("Where the next page begins. Only where `cursor` was given "
                                        "and there is more.")}},
                  {"items", "page", "size", "total"});
}

// What a request may name as references: the types of the kind, or of any.
JsonObject RequestedReferences(const projections::EntityDescriptor* kind) {
  const auto targets = [] { return ListOf(Ref("schemas", "ReferenceTarget")); };
  JsonObject schema{{"type", "object"}, {"description", "Non-owning references, by type."}};
  if (kind == nullptr) {
    schema["additionalProperties"] = targets();
    return schema;
  }
  JsonObject properties;
  for (const projections::ReferenceDescriptor& type : kind->references) {
    JsonObject list = targets();
    list["description"] = "To resources of kind " + type.target_kind + ".";
    list["minItems"] = type.min;
    if (type.max > 0) {
      list["maxItems"] = type.max;
    }
    properties[type.ref_type] = std::move(list);
  }
  schema["properties"] = std::move(properties);
  schema["additionalProperties"] = false;
  return schema;
}

JsonObject CreateSchema(const projections::EntityDescriptor* kind, const KindSchemas& names) {
  return ObjectOf(
      "The resource to create. Members that the server sets are ignored, and unknown ones refused.",
      {{"kind", KindSchema(kind)},
       {"name", NameSchema(kind)},
       {"spec", SpecProperty(names)},
       {"labels", Labels()},
       {"tenancy", TextMap("Its tenant; ignored if claims or a gateway name just one.")},
       {"references", RequestedReferences(kind)}},
      {"kind", "name", "spec"});
}

JsonObject PatchSchema(const projections::EntityDescriptor* kind, const KindSchemas& names) {
  JsonObject schema = ObjectOf(
      "Each member replaces that part of the resource whole, unless the content type is "
      "`application/merge-patch+json`. Other members are refused.",
      {{"spec", SpecProperty(names)},
       {"labels", Labels()},
       {"references", RequestedReferences(kind)}},
      {});
  schema["minProperties"] = 1;
  schema["additionalProperties"] = false;
  return schema;
}

JsonObject ConditionSchema() {
  JsonObject generation = Integer(0, "The generation that this is about.");
  generation["format"] = "int32";
  return ObjectOf("One aspect of a resource's status.",
                  {{"type", Text("Which aspect.")},
                   {"status", Choice({"True", "False"}, "Whether it holds.")},
                   {"reason", Text("A one-word reason.")},
                   {"message", Text("A human-readable explanation.")},
                   {"observed_generation", std::move(generation)},
                   {"created_time", Time("When the condition first appeared.")},
                   {"last_updated_time", Time("When it was last reported.")},
                   {"last_transition_time", Time("When its status last changed.")}},
                  {"type", "status", "observed_generation", "created_time", "last_updated_time",
                   "last_transition_time"});
}

JsonObject GenerationSchema(std::int64_t minimum, std::string_view description) {
  JsonObject generation = Integer(minimum, description);
  generation["format"] = "int32";
  return generation;
}

JsonObject ReportedConditionSchema() {
  const auto cut_text = [](const std::string& description, std::size_t max_bytes) {
    return Text(description + " The server cuts it to " + std::to_string(max_bytes) + " bytes.");
  };
  return ObjectOf(
      "A condition that an adapter reports.",
      {{"type", Text("The condition type, unique in a report.")},
       {"status", Choice({"True", "False", "Unknown"}, "Whether it holds.")},
       {"reason", cut_text("A one-word reason.", projections::kMaxReportedReason)},
       {"message", cut_text("A human-readable explanation.", projections::kMaxReportedMessage)}},
      {"type", "status"});
}

JsonObject AdapterConditionSchema() {
  JsonObject schema = ReportedConditionSchema();
  schema["properties"].as_object()["last_transition_time"] = Time("When its status last changed.");
  schema["required"].as_array().emplace_back("last_transition_time");
  return schema;
}

JsonObject AdapterMetadataSchema() {
  JsonObject attempt{
      {"type", "integer"}, {"format", "int32"}, {"description", "The attempt number."}};
  return ObjectOf("The job that the adapter ran.",
                  {{"job_name", Text("Its name.")},
                   {"job_namespace", Text("Where it ran.")},
                   {"attempt", std::move(attempt)},
                   {"started_time", Time("When it began.")},
                   {"completed_time", Time("When it ended.")},
                   {"duration", Text("How long it took.")}},
                  {});
}

JsonObject AdapterStatusSchema() {
  return ObjectOf(
      "The newest report of one adapter.",
      {{"adapter", Text("Who reported.")},
       {"observed_generation", GenerationSchema(1, "The generation that it is about.")},
       {"conditions", ListOf(Ref("schemas", "AdapterCondition"))},
       {"data", AnyObject("Additional data from the adapter.")},
       {"metadata", Ref("schemas", "AdapterMetadata")},
       {"created_time", Time("When it first reported.")},
       {"last_report_time", Time("When it last reported.")}},
      {"adapter", "observed_generation", "conditions", "data", "created_time", "last_report_time"});
}

JsonObject AdapterReportSchema() {
  JsonObject adapter = Text("Who reports.");
  adapter["minLength"] = 1;
  return ObjectOf("An adapter's status report. Unknown members are refused.",
                  {{"adapter", std::move(adapter)},
                   {"observed_generation", GenerationSchema(1, "The generation that it is about.")},
                   {"observed_time", Time("When it was observed: at most 30 minutes ago, at most 5 "
                                          "minutes ahead. Default: now.")},
                   {"conditions", ListOf(Ref("schemas", "ReportedCondition"))},
                   {"data", AnyObject("Additional data from the adapter.")},
                   {"metadata", Ref("schemas", "AdapterMetadata")}},
                  {"adapter", "observed_generation", "conditions"});
}

JsonObject ProblemSchema() {
  JsonArray codes;
  JsonObject meanings;
  for (int i = 0; i <= static_cast<int>(ProblemCode::kTimeout); ++i) {
    const auto problem = static_cast<ProblemCode>(i);
    codes.emplace_back(ProblemCodeName(problem));
    meanings[ProblemCodeName(problem)] =
        std::to_string(ProblemStatus(problem)).append(": ").append(ProblemMeaning(problem));
  }
  JsonObject type = Text("What kind of problem this is.");
  type["format"] = "uri";
  JsonObject code = Text("The specific error code.");
  code["enum"] = std::move(codes);
  code["x-enumDescriptions"] = std::move(meanings);
  return ObjectOf(
      "Why a request was refused (RFC 9457).",
      {{"type", std::move(type)},
       {"title", Text("A human-readable problem title.")},
       {"status", Integer(400, "The HTTP status code.")},
       {"detail", Text("What is wrong with this request.")},
       {"code", std::move(code)},
       {"timestamp", Time("When.")},
       {"instance", Text("The path of the request.")},
       {"trace_id",
        Text("The trace id of the request's `traceparent`, else the `X-Request-ID` of the "
             "answer; empty for an unknown path.")},
       {"errors", ListOf(Ref("schemas", "ValidationError"))},
       {"outcome",
        Choice({"none", "unknown"},
               "For a failed write: whether nothing changed or the commit outcome is unknown.")}},
      {"type", "title", "status", "detail", "code", "timestamp", "instance", "trace_id"});
}

JsonObject ValidationErrorSchema() {
  return ObjectOf("What is wrong with one field.",
                  {{"field", Text("Which one.")},
                   {"message", Text("A human-readable error message.")},
                   {"value", Text("What was sent.")},
                   {"constraint", Choice({"required", "min", "max", "min_length", "max_length",
                                          "pattern", "enum", "format", "unique"},
                                         "The violated constraint.")}},
                  {"field", "message"});
}

JsonObject ForceDeleteSchema() {
  JsonObject reason = Text("For the audit. Not blank.");
  reason["minLength"] = 1;
  reason["maxLength"] = kMaxReasonCharacters;
  return ObjectOf("The reason for removing a resource without waiting for its finalization.",
                  {{"reason", std::move(reason)}}, {"reason"});
}

JsonObject MetadataSchema() {
  return ObjectOf("The API's metadata.",
                  {{"id", Choice({"hyperfleet"}, "Which API.")},
                   {"kind", Choice({"API"}, "The kind of this object.")},
                   {"href", Text("The path of this answer.")},
                   {"version", Text("The server's version.")},
                   {"build_time", Text("When the server was built.")}},
                  {"id", "kind", "href", "version", "build_time"});
}

JsonObject ReferenceSchema() {
  return ObjectOf("Another resource.",
                  {{"id", Text("Its id.")},
                   {"kind", Text("Its kind.")},
                   {"href", Text("Its path, where its kind is known.")}},
                  {"id", "kind"});
}

JsonObject TargetSchema() {
  return ObjectOf(
      "A resource to refer to.",
      {{"id", Text("Its id.")}, {"kind", Text("Its kind, which must match the reference type.")}},
      {"id", "kind"});
}

bool Takes(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '-' || c == '.';
}

}  // namespace

std::string UniqueNames::Take(std::string_view wanted) {
  std::string base(wanted);
  for (char& c : base) {
    c = Takes(c) ? c : '_';
  }
  std::string name = base;
  for (int number = 2; !taken_.insert(name).second; ++number) {
    name = base + "_" + std::to_string(number);
  }
  return name;
}

SchemaNames::SchemaNames(const projections::Registry& registry, const SpecSchemas& specs) {
  UniqueNames names;
  for (const std::string_view shared : kShared) {
    names.Take(shared);
  }
  const auto add = [&](const projections::EntityDescriptor* kind, const std::string& name) {
    of_[kind] = {.resource = names.Take(name),
                 .shown = names.Take(name + "Shown"),
                 .list = names.Take(name + "List"),
                 .create = names.Take(name + "CreateRequest"),
                 .patch = names.Take(name + "PatchRequest"),
                 .spec = {}};
  };
  add(nullptr, "Resource");
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    add(&kind, kind.kind);
  }
  // Kinds may share the schema of their specs.
  std::map<std::string, const KindSchemas*> first_user;
  const auto same = [](const auto& a, const auto& b) {
    return a == nullptr || b == nullptr
               ? a == b
               : a->has_rules() == b->has_rules() && a->source() == b->source();
  };
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    KindSchemas& of = of_[&kind];
    of.schema = specs.Find(kind.kind);
    if (of.schema == nullptr && kind.spec_schema_name.empty()) {
      continue;
    }
    const std::string wanted =
        kind.spec_schema_name.empty() ? kind.kind + "Spec" : kind.spec_schema_name.substr(0, 200);
    const KindSchemas* first = first_user.emplace(wanted, &of).first->second;
    of.spec = first != &of && same(first->schema, of.schema) ? first->spec : names.Take(wanted);
  }
}

JsonObject Ref(std::string_view section, std::string_view name) {
  return {{"$ref", "#/components/" + std::string(section) + "/" + std::string(name)}};
}

JsonObject ComponentSchemas(const projections::Registry& registry, const SchemaNames& names) {
  JsonObject schemas{
      {"AdapterCondition", AdapterConditionSchema()},
      {"AdapterMetadata", AdapterMetadataSchema()},
      {"AdapterStatus", AdapterStatusSchema()},
      {"AdapterStatusList", ObjectOf("One page of a list.",
                                     {{"items", ListOf(Ref("schemas", "AdapterStatus"))},
                                      {"page", Integer(1, "Which page this is.")},
                                      {"size", Integer(0, "How many items it has.")},
                                      {"total", Integer(0, "How many the whole list has.")}},
                                     {"items", "page", "size", "total"})},
      {"AdapterStatusReport", AdapterReportSchema()},
      {"ReportedCondition", ReportedConditionSchema()},
      {"ApiMetadata", MetadataSchema()},
      {"ForceDeleteRequest", ForceDeleteSchema()},
      {"ObjectReference", ReferenceSchema()},
      {"OpenApiDocument", AnyObject("An OpenAPI 3.0 document.")},
      {"ProblemDetails", ProblemSchema()},
      {"ReferenceTarget", TargetSchema()},
      {"RemovedResources", RemovedSchema()},
      {"RestoredResource", RestoredSchema(names.Of(nullptr))},
      {"RevertRequest", RevertSchema()},
      {"ResourceChange", ChangeSchema()},
      {"ResourceCondition", ConditionSchema()},
      {"ResourceHistory", HistorySchema()},
      {"ResourcePause", PauseSchema()},
      {"ResourceSnapshot", SnapshotSchema(names.Of(nullptr))},
      {"ResourceStatus",
       ObjectOf("The observed status of a resource.",
                {{"conditions", ListOf(Ref("schemas", "ResourceCondition"))}}, {"conditions"})},
      {"ValidationError", ValidationErrorSchema()}};
  JsonObject condition = ConditionSchema();
  condition.erase("required");
  schemas["ResourceConditionPart"] = std::move(condition);
  schemas["ResourceStatusPart"] =
      ObjectOf("Some members of conditions.",
               {{"conditions", ListOf(Ref("schemas", "ResourceConditionPart"))}}, {"conditions"});
  schemas["ResourcePart"] = PartSchema(names.Of(nullptr));
  const auto add = [&](const projections::EntityDescriptor* kind) {
    const KindSchemas& of = names.Of(kind);
    schemas[of.resource] = ResourceSchema(kind, of);
    schemas[of.shown] = ShownSchema(of);
    schemas[of.list] = ListSchema(of);
    schemas[of.create] = CreateSchema(kind, of);
    schemas[of.patch] = PatchSchema(kind, of);
    if (!of.spec.empty()) {
      schemas[of.spec] = AnyObject("The desired state. Any object.");
    }
  };
  add(nullptr);
  for (const projections::EntityDescriptor& kind : registry.entities()) {
    add(&kind);
  }
  AddSpecTypes(registry, names, schemas);
  return schemas;
}

}  // namespace api
