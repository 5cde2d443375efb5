// The documents in which a SCIM server describes itself (RFC 7643, 5 to 7).

#include <map>

#include <absl/strings/str_format.h>

#include "api/control/scim/input.h"
#include "api/control/scim/representation.h"
#include "api/control/scim/routes.h"

namespace api {
namespace {

// Halo has no bulk route, but authentik cuts its PATCH requests to `bulk.maxOperations`.
constexpr char kScimFeatures[] = R"({
  "patch": {"supported": true},
  "bulk": {"supported": false, "maxOperations": %d, "maxPayloadSize": %d},
  "filter": {"supported": true, "maxResults": 1000},
  "changePassword": {"supported": false},
  "sort": {"supported": false},
  "etag": {"supported": true},
  "authenticationSchemes": [{"type": "oauthbearertoken", "name": "Bearer token", "primary": true,
                             "description": "A token whose SHA-256 the server knows."}]})";

constexpr char kScimAttributeDefaults[] = R"({
  "type": "string", "multiValued": false, "required": false, "caseExact": false,
  "mutability": "readWrite", "returned": "default", "uniqueness": "none"})";

constexpr char kScimAttributes[] = R"({
  "User": [
    {"name": "userName", "required": true, "uniqueness": "server"},
    {"name": "externalId", "caseExact": true},
    {"name": "displayName"},
    {"name": "name", "type": "complex",
     "subAttributes": [{"name": "formatted"}, {"name": "givenName"}, {"name": "familyName"}]},
    {"name": "emails", "type": "complex", "multiValued": true, "subAttributes": [
      {"name": "value"}, {"name": "type"}, {"name": "primary", "type": "boolean"}]},
    {"name": "active", "type": "boolean"},
    {"name": "groups", "type": "complex", "multiValued": true, "mutability": "readOnly",
     "subAttributes": [
      {"name": "value", "caseExact": true, "mutability": "readOnly"},
      {"name": "$ref", "type": "reference", "referenceTypes": ["Group"], "mutability": "readOnly"},
      {"name": "display", "mutability": "readOnly"}]}],
  "Group": [
    {"name": "displayName", "required": true, "uniqueness": "server"},
    {"name": "externalId", "caseExact": true},
    {"name": "members", "type": "complex", "multiValued": true, "subAttributes": [
      {"name": "value", "caseExact": true, "mutability": "immutable"},
      {"name": "$ref", "type": "reference", "referenceTypes": ["User"], "mutability": "readOnly"},
      {"name": "display", "mutability": "readOnly"}]}]})";

JsonObject ScimLiteral(std::string_view text) {
  return ParseJson(text).value.value().as_object();
}

JsonValue WithAttributeDefaults(JsonValue attributes) {
  for (JsonValue& attribute : attributes.as_array()) {
    JsonObject& object = attribute.as_object();
    for (const auto& standard : ScimLiteral(kScimAttributeDefaults)) {
      object.emplace(standard.key(), standard.value());
    }
    if (JsonValue* parts = object.if_contains("subAttributes")) {
      *parts = WithAttributeDefaults(*parts);
    }
  }
  return attributes;
}

// Returns the bodies by their paths below `base`.
std::map<std::string, std::string> ScimDiscoveryDocuments(const std::string& base) {
  std::map<std::string, std::string> documents;
  const auto add = [&](const std::string& type, const std::string& path, JsonObject document) {
    document["schemas"] = JsonTexts({kScimCoreUrn + type});
    document["meta"] = JsonObject{{"resourceType", type}, {"location", base + path}};
    return documents[path] = CanonicalJson(document);
  };
  add("ServiceProviderConfig", "ServiceProviderConfig",
      ScimLiteral(absl::StrFormat(kScimFeatures, kMaxScimOperations, kMaxScimUserBytes)));
  std::vector<std::string> types;
  std::vector<std::string> schemas;
  for (const auto& resource : ScimLiteral(kScimAttributes)) {
    const std::string name(resource.key());
    const std::string urn = kScimCoreUrn + name;
    types.push_back(add("ResourceType", "ResourceTypes/" + name,
                        {{"id", name},
                         {"name", name},
                         {"endpoint", absl::StrFormat("/%ss", name)},
                         {"schema", urn}}));
    schemas.push_back(add(
        "Schema", "Schemas/" + urn,
        {{"id", urn}, {"name", name}, {"attributes", WithAttributeDefaults(resource.value())}}));
  }
  documents["ResourceTypes"] = ScimList(types, types.size()).body;
  documents["Schemas"] = ScimList(schemas, schemas.size()).body;
  return documents;
}

}  // namespace

void AddScimDiscovery(Host& host, const std::string& base) {
  for (const auto& [path, body] : ScimDiscoveryDocuments(base)) {
    Response response{200, kScimContentType, {}, body};
    host.routes.Add({{Method::kGet, kScimPrefix + path, Access::kScim,
                      Immediate{[response](const Call&) { return response; }}, KnownParameters(),
                      AsScimError}});
  }
}

}  // namespace api
