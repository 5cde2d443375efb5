#include "api/control/scim/representation.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/scim/input.h"
#include "api/dispatch/parameters.h"

namespace api {
namespace {

std::string ScimLocation(const std::string& base, const char* type, std::string_view id) {
  return base + type + "s/" + QueryEscape(id);
}

// Writes the member `key`, unless there are no records.
void WriteScimReferences(const char* key, const auto& records, const std::string& base,
                         const char* type, JsonWriter& json) {
  if (records.empty()) {
    return;
  }
  json.Key(key).BeginArray();
  for (const auto* record : records) {
    json.BeginObject().Key("value").String(schemas::Text(record->id()));
    json.Key("$ref").String(ScimLocation(base, type, schemas::Text(record->id())));
    json.Key("display").String(schemas::Text(record->name())).EndObject();
  }
  json.EndArray();
}

Response ScimResource(const ScimPresenter& presenter, const char* type,
                      const projections::DirectoryResource& resource,
                      const std::function<void(JsonWriter&)>& write_attributes) {
  const std::string location = ScimLocation(presenter.base, type, resource.id);
  const std::string version = ScimVersion(resource.modified_at);
  Response response{200, kScimContentType, {{"ETag", version}}, ""};
  if (presenter.request.method() == Method::kPost) {
    response.With("Location", location).status = 201;
  }
  JsonWriter json(response.body);
  json.BeginObject().Key("schemas").BeginArray().String(std::string(kScimCoreUrn) + type);
  json.EndArray().Key("id").String(resource.id);
  WriteOptionalText("externalId", resource.external_id, json);
  write_attributes(json);
  json.Key("meta").BeginObject().Key("resourceType").String(type);
  json.Key("created").String(FormatTimestamp(resource.created_at));
  json.Key("lastModified").String(FormatTimestamp(resource.modified_at));
  json.Key("location").String(location).Key("version").String(version).EndObject().EndObject();
  return response;
}

}  // namespace

std::string ScimVersion(engine::Timestamp modified_at) {
  return absl::StrFormat(R"(W/"%x")", modified_at.micros);
}

Response ScimList(const std::vector<std::string>& resources, std::size_t total,
                  std::size_t start_index) {
  Response response{200, kScimContentType, {}, ""};
  JsonWriter json(response.body);
  json.BeginObject().Key("schemas").Raw(
      R"(["urn:ietf:params:scim:api:messages:2.0:ListResponse"])");
  json.Key("totalResults").Uint(total).Key("startIndex").Uint(start_index);
  json.Key("itemsPerPage").Uint(resources.size()).Key("Resources").BeginArray();
  for (const std::string& resource : resources) {
    json.Raw(resource);
  }
  json.EndArray().EndObject();
  return response;
}

void WriteOptionalText(std::string_view key, std::string_view text, JsonWriter& json) {
  if (!text.empty()) {
    json.Key(key).String(text);
  }
}

Response ScimPresenter::User(const projections::DirectoryUser& user) const {
  return ScimResource(*this, "User", user, [&](JsonWriter& json) {
    json.Key("userName").String(user.name);
    WriteOptionalText("displayName", user.display_name, json);
    if (!user.formatted_name.empty() || !user.given_name.empty() || !user.family_name.empty()) {
      json.Key("name").BeginObject();
      WriteOptionalText("formatted", user.formatted_name, json);
      WriteOptionalText("givenName", user.given_name, json);
      WriteOptionalText("familyName", user.family_name, json);
      json.EndObject();
    }
    if (!user.emails.empty()) {
      json.Key("emails").BeginArray();
      for (const auto& email : user.emails) {
        json.BeginObject().Key("value").String(email.value);
        WriteOptionalText("type", email.type, json);
        if (email.primary) {
          json.Key("primary").Bool(true);
        }
        json.EndObject();
      }
      json.EndArray();
    }
    json.Key("active").Bool(user.active);
    WriteScimReferences("groups", directory.GroupsOf(user.id), base, "Group", json);
  });
}

Response ScimPresenter::Group(const projections::DirectoryGroup& group,
                              const projections::MemberChanges& changes) const {
  std::vector<std::string_view> ids;
  if (ShowsMembers()) {
    const std::vector<std::string_view> old = directory.MembersOf(group.id);
    std::merge(old.begin(), old.end(), changes.added.begin(), changes.added.end(),
               std::back_inserter(ids));
  }
  std::vector<const schemas::DirectoryUser*> members;
  for (const std::string_view id : ids) {
    const auto* user = directory.FindUser(id);
    if (user != nullptr &&
        !std::binary_search(changes.removed.begin(), changes.removed.end(), id)) {
      members.push_back(user);
    }
  }
  return ScimResource(*this, "Group", group, [&](JsonWriter& json) {
    json.Key("displayName").String(group.name);
    WriteScimReferences("members", members, base, "User", json);
  });
}

bool ScimPresenter::ShowsMembers() const {
  return std::ranges::none_of(QueryItems(request, "excludedAttributes"), [](std::string_view path) {
    return EqualsIgnoreCase(WithoutCoreUrn(path, "Group"), "members");
  });
}

}  // namespace api
