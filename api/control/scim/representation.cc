#include "api/control/scim/representation.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/scim/input.h"
#include "api/dispatch/parameters.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::string ScimLocation(const std::string& base, const char* type, std::string_view id) {
  return base + type + "s/" + QueryEscape(id);
}

// Writes the members of one object that the selection shows. Empty texts are left out.
struct ScimFields {
  bool Shows(std::string_view key) const {
    return parent.empty() ? selection.Shows(key) : selection.Shows(parent, key);
  }
  void Text(std::string_view key, std::string_view text) const {
    WriteIfSet(key, Shows(key) ? text : "", json);
  }
  ScimFields Within(std::string_view key) const { return {selection, json, key}; }

  const ScimSelection& selection;
  JsonWriter& json;
  std::string_view parent = {};
};

void WriteScimReferences(const ScimFields& list, const auto& records, const std::string& base,
                         const char* type) {
  list.json.Key(list.parent).BeginArray();
  for (const auto* record : records) {
    list.json.BeginObject();
    list.Text("value", schemas::Text(record->id()));
    list.Text("$ref", ScimLocation(base, type, schemas::Text(record->id())));
    list.Text("display", schemas::Text(record->name()));
    list.json.EndObject();
  }
  list.json.EndArray();
}

void WriteScimEmails(const ScimFields& list, const projections::DirectoryUser& user) {
  list.json.Key(list.parent).BeginArray();
  for (const auto& email : user.emails) {
    list.json.BeginObject();
    list.Text("value", email.value);
    list.Text("type", email.type);
    if (email.primary && list.Shows("primary")) {
      list.json.Key("primary").Bool(true);
    }
    list.json.EndObject();
  }
  list.json.EndArray();
}

Response ScimResource(const ScimPresenter& presenter, const char* type,
                      const projections::DirectoryResource& resource,
                      const std::function<void(const ScimFields&)>& write_attributes) {
  const std::string location = ScimLocation(presenter.base, type, resource.id);
  const std::string version = ScimVersion(resource.modified_at);
  Response response{200, kScimContentType, {{"ETag", version}}, ""};
  if (presenter.request.method() == Method::kPost) {
    response.With("Location", location).status = 201;
  }
  JsonWriter json(response.body);
  const ScimFields fields{presenter.selection, json};
  json.BeginObject().Key("schemas").BeginArray().String(std::string(kScimCoreUrn) + type);
  json.EndArray().Key("id").String(resource.id);
  fields.Text("externalId", resource.external_id);
  write_attributes(fields);
  if (fields.Shows("meta")) {
    const ScimFields meta = fields.Within("meta");
    json.Key("meta").BeginObject();
    meta.Text("resourceType", type);
    meta.Text("created", FormatTimestamp(resource.created_at));
    meta.Text("lastModified", FormatTimestamp(resource.modified_at));
    meta.Text("location", location);
    meta.Text("version", version);
    json.EndObject();
  }
  json.EndObject();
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

ScimSelection::ScimSelection(const Request& request) {
  const auto path_of = [](std::string_view item) {
    return engine::LowerCase(WithoutCoreUrn(WithoutCoreUrn(item, "User"), "Group"));
  };
  for (const std::string_view item : QueryItems(request, "attributes")) {
    const std::string path = path_of(item);
    wanted_.insert({path, path.substr(0, path.find('.')) + "."});
  }
  for (const std::string_view item : QueryItems(request, "excludedAttributes")) {
    excluded_.insert(path_of(item));
  }
}

bool ScimSelection::Shows(std::string_view attribute, std::string_view part) const {
  if (wanted_.empty() && excluded_.empty()) {
    return true;
  }
  const std::string whole = engine::LowerCase(attribute);
  const std::string path = whole + "." + engine::LowerCase(part);
  return !excluded_.contains(whole) && !excluded_.contains(path) &&
         (wanted_.empty() || wanted_.contains(whole) || wanted_.contains(path));
}

Response ScimPresenter::User(const projections::DirectoryUser& user) const {
  return ScimResource(*this, "User", user, [&](const ScimFields& fields) {
    fields.Text("userName", user.name);
    fields.Text("displayName", user.display_name);
    if (fields.Shows("name") &&
        (!user.formatted_name.empty() || !user.given_name.empty() || !user.family_name.empty())) {
      const ScimFields name = fields.Within("name");
      fields.json.Key("name").BeginObject();
      name.Text("formatted", user.formatted_name);
      name.Text("givenName", user.given_name);
      name.Text("familyName", user.family_name);
      fields.json.EndObject();
    }
    if (fields.Shows("emails") && !user.emails.empty()) {
      WriteScimEmails(fields.Within("emails"), user);
    }
    if (fields.Shows("active")) {
      fields.json.Key("active").Bool(user.active);
    }
    if (const auto groups = directory.GroupsOf(user.id);
        fields.Shows("groups") && !groups.empty()) {
      WriteScimReferences(fields.Within("groups"), groups, base, "Group");
    }
  });
}

Response ScimPresenter::Group(const projections::DirectoryGroup& group,
                              const projections::MemberChanges& changes) const {
  std::vector<std::string_view> ids;
  if (selection.Shows("members")) {
    const std::vector<std::string_view> old = directory.MembersOf(group.id);
    std::set_union(old.begin(), old.end(), changes.added.begin(), changes.added.end(),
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
  return ScimResource(*this, "Group", group, [&](const ScimFields& fields) {
    fields.Text("displayName", group.name);
    // The list is written even if it is empty, because authentik adds nobody to a missing one.
    if (fields.Shows("members")) {
      WriteScimReferences(fields.Within("members"), members, base, "User");
    }
  });
}

}  // namespace api
