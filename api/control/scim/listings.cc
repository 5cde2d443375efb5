// Shows the directory to people with the permission `read`.

#include "api/control/scim/group_name.h"
#include "api/control/scim/representation.h"
#include "api/control/scim/routes.h"
#include "api/dispatch/listing.h"
#include "api/identity/user_id.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// Each public function writes one answer, or fails with kInvalidArgument or kNotFound.
class DirectoryListings {
 public:
  using Show = absl::Status (DirectoryListings::*)();

  DirectoryListings(const Request& request, Provisioning mode, const engine::StreamView& stream,
                    const projections::Directory& directory, std::string& body)
      : request_(request), mode_(mode), stream_(stream), directory_(directory), json_(body) {}

  absl::Status Counts() {
    json_.BeginObject().Key("enabled").Bool(mode_.is_enabled);
    json_.Key("authoritative").Bool(mode_.is_authoritative == true);
    json_.Key("users").Uint(directory_.Users({.limit = 0}).total);
    json_.Key("activeUsers").Uint(directory_.CountActiveUsers());
    json_.Key("groups").Uint(directory_.Groups({.limit = 0}).total);
    json_.Key("memberships").Uint(directory_.CountMemberships());
    if (stream_.position != engine::Position::kBeforeFirst) {
      json_.Key("lastChange").String(FormatTimestamp(stream_.at));
    }
    json_.EndObject();
    return absl::OkStatus();
  }

  absl::Status Users() { return ListUsers(directory_.Users({}).items); }

  absl::Status User() {
    const std::string_view id = request_.PathParameter("id");
    const auto* user = directory_.FindUser(id);
    user = user != nullptr ? user : directory_.FindUser(CanonicalUser(id), kByName);
    if (user == nullptr) {
      return absl::NotFoundError("user not found");
    }
    Write(*user);
    return absl::OkStatus();
  }

  absl::Status Groups() {
    using schemas::Text;
    Listing listing(request_, {"displayName", "members", "lastModified"});
    RETURN_IF_ERROR(listing.status());
    const auto groups = directory_.Groups({}).items;
    for (std::size_t i = 0; i < groups.size(); ++i) {
      const schemas::DirectoryGroup& group = *groups[i];
      if (listing.Matches({Text(group.name())}) || HasSearchedId(group)) {
        Listing::Row row = RowOf(listing, group, i);
        if (listing.sort() == "members") {
          row.number = static_cast<std::int64_t>(directory_.CountMembers(row.id));
        }
        listing.Add(row);
      }
    }
    WritePage("groups", listing, groups);
    return absl::OkStatus();
  }

  absl::Status Group() {
    ASSIGN_OR_RETURN(const auto* group, NamedGroup());
    Write(*group);
    return absl::OkStatus();
  }

  absl::Status Members() {
    ASSIGN_OR_RETURN(const auto* group, NamedGroup());
    std::vector<const schemas::DirectoryUser*> users;
    for (const std::string_view id : directory_.MembersOf(schemas::Text(group->id()))) {
      if (const auto* user = directory_.FindUser(id)) {
        users.push_back(user);
      }
    }
    return ListUsers(users);
  }

 private:
  static constexpr auto kByName = projections::DirectoryField::kCanonicalName;

  absl::StatusOr<const schemas::DirectoryGroup*> NamedGroup() const {
    const std::string_view id = request_.PathParameter("id");
    const auto* group = directory_.FindGroup(id);
    group = group != nullptr ? group : directory_.FindGroup(CanonicalGroup(id), kByName);
    if (group == nullptr) {
      return absl::NotFoundError("group not found");
    }
    return group;
  }

  absl::Status ListUsers(const std::vector<const schemas::DirectoryUser*>& users) {
    using schemas::Text;
    Listing listing(request_, {"userName", "lastModified"});
    const std::optional<bool> active = listing.Flag("active");
    RETURN_IF_ERROR(listing.status());
    std::string emails;
    for (std::size_t i = 0; i < users.size(); ++i) {
      const schemas::DirectoryUser& user = *users[i];
      emails.clear();
      for (const schemas::DirectoryEmail* email : *user.emails()) {
        emails.append(Text(email->value())).append(" ");
      }
      if (active.value_or(user.active()) == user.active() &&
          (listing.Matches({Text(user.name()), Text(user.display_name()), emails}) ||
           HasSearchedId(user))) {
        listing.Add(RowOf(listing, user, i));
      }
    }
    WritePage("users", listing, users);
    return absl::OkStatus();
  }

  // Ids must match whole, because short names such as `ada` occur in many of them.
  bool HasSearchedId(const auto& record) const {
    return query_ == schemas::Text(record.id()) || query_ == schemas::Text(record.external_id());
  }

  static Listing::Row RowOf(const Listing& listing, const auto& record, std::size_t index) {
    return {listing.sort() == "lastModified" ? record.modified_at() : 0,
            schemas::Text(record.canonical_name()), schemas::Text(record.id()), index};
  }

  void WritePage(const char* key, Listing& listing, const auto& records) {
    json_.BeginObject().Key(key).BeginArray();
    for (const Listing::Row& row : listing.TakePage()) {
      Write(*records[row.index]);
    }
    listing.WritePlace(json_.EndArray().Key("total").Uint(records.size()));
    json_.EndObject();
  }

  void BeginRecord(const char* name, const auto& record) {
    json_.BeginObject().Key("id").String(schemas::Text(record.id()));
    WriteIfSet("externalId", schemas::Text(record.external_id()), json_);
    json_.Key(name).String(schemas::Text(record.name()));
    json_.Key("created").String(engine::FormatTimestamp({record.created_at()}));
    json_.Key("lastModified").String(engine::FormatTimestamp({record.modified_at()}));
  }

  void Write(const schemas::DirectoryUser& user) {
    BeginRecord("userName", user);
    WriteIfSet("displayName", schemas::Text(user.display_name()), json_);
    json_.Key("active").Bool(user.active()).Key("emails").BeginArray();
    for (const schemas::DirectoryEmail* email : *user.emails()) {
      json_.String(schemas::Text(email->value()));
    }
    json_.EndArray().Key("groups");
    json_.Value(JsonTexts(directory_.GroupNamesOf(schemas::Text(user.id())))).EndObject();
  }

  void Write(const schemas::DirectoryGroup& group) {
    BeginRecord("displayName", group);
    json_.Key("members").Uint(directory_.CountMembers(schemas::Text(group.id()))).EndObject();
  }

  const Request& request_;
  const std::optional<std::string_view> query_ = QueryValue(request_, "q");
  const Provisioning mode_;
  const engine::StreamView& stream_;
  const projections::Directory& directory_;
  JsonWriter json_;
};

ReadAnswer ReadDirectoryListing(Provisioning mode, DirectoryListings::Show show, const Call& call,
                                const LatestView& view) {
  return LongRead([=](const std::function<bool()>& /*gone*/) {
    const auto directory = view.Get<projections::Directory>();
    if (!directory.ok()) {
      return StoreFailure(*call.request, directory.status());
    }
    std::string body;
    Provisioning in_force = mode;
    in_force.is_authoritative = mode.IsAuthoritative(*view.ptr()).value_or(false);
    DirectoryListings listings(*call.request, in_force,
                               *view.ptr()->Find(schemas::kDirectoryStream), **directory, body);
    const absl::Status status = (listings.*show)();
    return status.ok()
               ? JsonResponse(200, std::move(body))
               : ControlError(absl::IsNotFound(status) ? 404 : 400, engine::MessageOf(status));
  });
}

}  // namespace

void AddDirectoryListings(Host& host, Provisioning provisioning) {
  const auto add = [&](const std::string& path, DirectoryListings::Show show,
                       const KnownParameters& parameters) {
    const Read read{std::bind_front(ReadDirectoryListing, provisioning, show)};
    host.routes.Add({{Method::kGet, "/api/v1/directory" + path, Access::kRead, read, parameters}});
  };
  add("", &DirectoryListings::Counts, {});
  add("/users", &DirectoryListings::Users, Listing::Parameters({"active"}));
  add("/users/{id}", &DirectoryListings::User, {});
  add("/groups", &DirectoryListings::Groups, Listing::Parameters({}));
  add("/groups/{id}", &DirectoryListings::Group, {});
  add("/groups/{id}/members", &DirectoryListings::Members, Listing::Parameters({"active"}));
}

}  // namespace api
