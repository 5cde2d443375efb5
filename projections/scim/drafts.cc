#include "projections/scim/drafts.h"

#include <map>
#include <set>

#include "projections/record_fields.h"

namespace projections {
namespace {

DirectoryResource DirectoryResourceOf(const auto& record) {
  return {TextOf(record.id()),   TextOf(record.external_id()),
          TextOf(record.name()), TextOf(record.canonical_name()),
          {record.created_at()}, {record.modified_at()}};
}

flatbuffers::Offset<flatbuffers::String> TextUnlessEmpty(flatbuffers::FlatBufferBuilder& body,
                                                         const std::string& text) {
  return text.empty() ? flatbuffers::Offset<flatbuffers::String>() : body.CreateSharedString(text);
}

// An empty payload removes the key.
template <class Table>
void DraftDirectoryKey(DirectoryDrafts& drafts, const std::string& key, std::string payload = "") {
  const engine::Position previous = PositionOf(drafts.directory.Lookup<Table>(key));
  drafts.records.push_back(
      payload.empty()
          ? DraftRemoval(Directory::kStream, key, previous, drafts.footprint)
          : DraftPut(Directory::kStream, key, previous, std::move(payload), drafts.footprint));
}

void DraftMemberShard(DirectoryDrafts& drafts, const std::string& group, std::string_view shard,
                      const MemberChanges& changes) {
  const std::string key = GroupMembersTable::KeyFor(group, shard);
  std::set<std::string_view> users(changes.added.begin(), changes.added.end());
  if (const auto* old = drafts.directory.Lookup<GroupMembersTable>(key)) {
    for (const flatbuffers::String* user : *old->table().users()) {
      users.insert(schemas::Text(user));
    }
  }
  for (const std::string& user : changes.removed) {
    users.erase(user);
  }
  flatbuffers::FlatBufferBuilder body;
  const auto ids = body.CreateVectorOfStrings(std::vector<std::string>(users.begin(), users.end()));
  const auto record =
      schemas::CreateGroupMembers(body, body.CreateString(group), body.CreateString(shard), ids);
  DraftDirectoryKey<GroupMembersTable>(drafts, key,
                                       users.empty() ? "" : schemas::Encode(body, record));
}

}  // namespace

DirectoryUser DirectoryUser::From(const schemas::DirectoryUser& record) {
  DirectoryUser user{DirectoryResourceOf(record),
                     record.active(),
                     TextOf(record.display_name()),
                     TextOf(record.formatted_name()),
                     TextOf(record.given_name()),
                     TextOf(record.family_name()),
                     {}};
  for (const schemas::DirectoryEmail* email : *record.emails()) {
    user.emails.push_back({TextOf(email->value()), TextOf(email->type()), email->primary()});
  }
  return user;
}

DirectoryGroup DirectoryGroup::From(const schemas::DirectoryGroup& record) {
  return {DirectoryResourceOf(record)};
}

void DirectoryDrafts::PutUser(const DirectoryUser& user) {
  footprint.Write(UserNameFact(user.canonical_name));
  if (const auto* old = directory.FindUser(user.id)) {
    footprint.Write(UserNameFact(schemas::Text(old->canonical_name())));
  }
  flatbuffers::FlatBufferBuilder body;
  const auto optional = [&body](const std::string& text) { return TextUnlessEmpty(body, text); };
  std::vector<flatbuffers::Offset<schemas::DirectoryEmail>> emails;
  emails.reserve(user.emails.size());
  for (const DirectoryUser::Email& email : user.emails) {
    emails.push_back(schemas::CreateDirectoryEmail(body, body.CreateSharedString(email.value),
                                                   optional(email.type), email.primary));
  }
  const auto record = schemas::CreateDirectoryUser(
      body, body.CreateString(user.id), optional(user.external_id),
      body.CreateSharedString(user.name), body.CreateSharedString(user.canonical_name),
      user.created_at.micros, user.modified_at.micros, user.active, optional(user.display_name),
      optional(user.formatted_name), optional(user.given_name), optional(user.family_name),
      body.CreateVector(emails));
  DraftDirectoryKey<DirectoryUserTable>(*this, DirectoryUserTable::KeyFor(user.id),
                                        schemas::Encode(body, record));
}

void DirectoryDrafts::PutGroup(const DirectoryGroup& group, const MemberChanges& members) {
  footprint.Write(GroupNameFact(group.canonical_name));
  if (const auto* old = directory.FindGroup(group.id)) {
    footprint.Write(GroupNameFact(schemas::Text(old->canonical_name())));
  }
  flatbuffers::FlatBufferBuilder body;
  const auto record = schemas::CreateDirectoryGroup(
      body, body.CreateString(group.id), TextUnlessEmpty(body, group.external_id),
      body.CreateSharedString(group.name), body.CreateSharedString(group.canonical_name),
      group.created_at.micros, group.modified_at.micros);
  DraftDirectoryKey<DirectoryGroupTable>(*this, DirectoryGroupTable::KeyFor(group.id),
                                         schemas::Encode(body, record));
  std::map<std::string_view, MemberChanges> shards;
  for (const std::string& user : members.added) {
    shards[MemberShardOf(user)].added.push_back(user);
  }
  for (const std::string& user : members.removed) {
    shards[MemberShardOf(user)].removed.push_back(user);
  }
  for (const auto& [shard, changes] : shards) {
    DraftMemberShard(*this, group.id, shard, changes);
  }
}

void DirectoryDrafts::RemoveUser(const DirectoryUser& user, engine::Timestamp now) {
  footprint.Write(UserNameFact(user.canonical_name));
  footprint.ReadPrefix(GroupNameFact(""));
  for (const schemas::DirectoryGroup* record : directory.GroupsOf(user.id)) {
    DirectoryGroup group = DirectoryGroup::From(*record);
    group.Touch(now);
    PutGroup(group, {.removed = {user.id}});
  }
  DraftDirectoryKey<DirectoryUserTable>(*this, DirectoryUserTable::KeyFor(user.id));
}

void DirectoryDrafts::RemoveGroup(const DirectoryGroup& group) {
  footprint.Write(GroupNameFact(group.canonical_name));
  std::set<std::string_view> shards;
  for (const std::string_view user : directory.MembersOf(group.id)) {
    if (const auto [shard, is_new] = shards.insert(MemberShardOf(user)); is_new) {
      DraftDirectoryKey<GroupMembersTable>(*this, GroupMembersTable::KeyFor(group.id, *shard));
    }
  }
  DraftDirectoryKey<DirectoryGroupTable>(*this, DirectoryGroupTable::KeyFor(group.id));
}

}  // namespace projections
