#include "projections/scim/drafts.h"

#include <map>
#include <set>
#include <utility>

#include "engine/base/guard.h"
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

void DraftMemberShard(DirectoryDrafts& drafts, std::string_view group, std::string_view shard,
                      const std::set<std::string_view>& users) {
  flatbuffers::FlatBufferBuilder body;
  const auto ids = body.CreateVectorOfStrings(std::vector<std::string>(users.begin(), users.end()));
  const auto record =
      schemas::CreateGroupMembers(body, body.CreateString(group), body.CreateString(shard), ids);
  DraftDirectoryKey<GroupMembersTable>(drafts, GroupMembersTable::KeyFor(group, shard),
                                       users.empty() ? "" : schemas::Encode(body, record));
}

// Without a holder, the name is forgotten.
void DraftFormerName(DirectoryDrafts& drafts, std::string_view name,
                     const std::set<std::string_view>& holder) {
  drafts.footprint.Write(UserNameFact(name));
  DraftMemberShard(drafts, std::string(kFormerNameGroup).append(name), "", holder);
}

void DraftDeletedName(DirectoryDrafts& drafts, const std::string& shard) {
  DraftMemberShard(drafts, kFormerNameGroup, shard, {std::string_view(shard)});
}

void DraftGroupRecord(DirectoryDrafts& drafts, const DirectoryGroup& group) {
  drafts.footprint.Write(GroupNameFact(group.canonical_name));
  if (const auto* old = drafts.directory.FindGroup(group.id)) {
    drafts.footprint.Write(GroupNameFact(schemas::Text(old->canonical_name())));
  }
  flatbuffers::FlatBufferBuilder body;
  const auto record = schemas::CreateDirectoryGroup(
      body, body.CreateString(group.id), TextUnlessEmpty(body, group.external_id),
      body.CreateSharedString(group.name), body.CreateSharedString(group.canonical_name),
      group.created_at.micros, group.modified_at.micros);
  DraftDirectoryKey<DirectoryGroupTable>(drafts, DirectoryGroupTable::KeyFor(group.id),
                                         schemas::Encode(body, record));
}

// Collects the shards of one group that `changes` rewrite. It points into their ids.
class MemberShardEdits {
 public:
  MemberShardEdits(const Directory& directory, const std::string& group,
                   const MemberChanges& changes)
      : directory_(directory), group_(group) {
    constexpr std::size_t kCoarseShards = 257;
    constexpr std::size_t kMostCoarseMembers = 20'000;
    is_fine_ =
        GUARD_AGAINST("directory.fine-shards",
                      directory.CountShards(GroupMembersTable::KeyFor(group, "")) > kCoarseShards ||
                          directory.CountMembers(group) + changes.added.size() >
                              kMostCoarseMembers + changes.removed.size());
  }

  void Add(std::string_view user) {
    DissolveShardOf(user);
    Place(user);
  }

  void Remove(std::string_view user) {
    DissolveShardOf(user);
    for (const std::string& shard : {std::string(MemberShardOf(user)), FineMemberShardOf(user)}) {
      if (shards_.contains(shard) || Stored(shard) != nullptr) {
        Open(shard).erase(user);
      }
    }
  }

  // The rest of a transaction is for the last change, which may dissolve a shard.
  bool IsFull() const {
    return GUARD_AGAINST("directory.parts", is_fine_ && bytes_ > engine::kMaxTransactionBytes / 4);
  }

  // A member has one key in the index, so the shard that it leaves must be folded first.
  void Draft(DirectoryDrafts& drafts) const {
    for (const auto& [shard, users] : shards_) {
      if (!users.empty() || Stored(shard) != nullptr) {
        DraftMemberShard(drafts, group_, shard, users);
      }
    }
  }

 private:
  static constexpr std::size_t kBytesBesideId = 12;

  const GroupMembersTable::Entry* Stored(std::string_view shard) const {
    return directory_.Lookup<GroupMembersTable>(GroupMembersTable::KeyFor(group_, shard));
  }

  std::set<std::string_view>& Open(const std::string& shard) {
    const auto [place, is_new] = shards_.try_emplace(shard);
    bytes_ += is_new ? engine::RowCost(group_.size() + 16, group_.size() + 96) : 0;
    if (const auto* old = is_new ? Stored(shard) : nullptr) {
      for (const flatbuffers::String* user : *old->table().users()) {
        place->second.insert(schemas::Text(user));
        bytes_ += user->size() + kBytesBesideId;
      }
    }
    return place->second;
  }

  void Place(std::string_view user) {
    Open(is_fine_ ? FineMemberShardOf(user) : std::string(MemberShardOf(user))).insert(user);
    bytes_ += user.size() + kBytesBesideId;
  }

  void DissolveShardOf(std::string_view user) {
    const std::string coarse(MemberShardOf(user));
    if (is_fine_ && !shards_.contains(coarse) && Stored(coarse) != nullptr) {
      for (const std::string_view member : std::exchange(Open(coarse), {})) {
        Place(member);
      }
    }
  }

  const Directory& directory_;
  const std::string& group_;
  bool is_fine_;
  std::map<std::string, std::set<std::string_view>> shards_;
  std::size_t bytes_ = 0;  // It estimates what the shards cost a transaction.
};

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
  if (!user.active) {
    user.deactivated_at = {record.deactivated_at().value_or(record.modified_at())};
  }
  return user;
}

DirectoryGroup DirectoryGroup::From(const schemas::DirectoryGroup& record) {
  return {DirectoryResourceOf(record)};
}

void DirectoryDrafts::PutUser(const DirectoryUser& user) {
  footprint.Write(UserNameFact(user.canonical_name));
  for (const std::string_view name : directory.FormerNamesOf(user.id)) {
    footprint.Write(UserNameFact(name));
  }
  if (directory.FormerHolderOf(user.canonical_name) != nullptr) {
    DraftFormerName(*this, user.canonical_name, {});
  }
  if (directory.WasUserDeleted(user.canonical_name)) {
    DraftMemberShard(*this, kFormerNameGroup, DeletedUserShard(user.canonical_name), {});
  }
  if (const auto* old = directory.FindUser(user.id);
      old != nullptr && schemas::Text(old->canonical_name()) != user.canonical_name) {
    DraftFormerName(*this, schemas::Text(old->canonical_name()), {std::string_view(user.id)});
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
      body.CreateVector(emails),
      user.deactivated_at ? std::optional(user.deactivated_at->micros) : std::nullopt);
  DraftDirectoryKey<DirectoryUserTable>(*this, DirectoryUserTable::KeyFor(user.id),
                                        schemas::Encode(body, record));
}

void DirectoryDrafts::PutGroup(const DirectoryGroup& group, const MemberChanges& members) {
  MemberShardEdits shards(directory, group.id, members);
  for (const std::string& user : members.removed) {
    shards.Remove(user);
  }
  for (const std::string& user : members.added) {
    shards.Add(user);
  }
  DraftGroupRecord(*this, group);
  shards.Draft(*this);
}

MemberChanges DirectoryDrafts::PutGroupInPart(const DirectoryGroup& group,
                                              const MemberChanges& members) {
  MemberShardEdits shards(directory, group.id, members);
  MemberChanges part;
  for (auto user = members.removed.begin(); user != members.removed.end() && !shards.IsFull();
       ++user) {
    shards.Remove(*user);
    part.removed.push_back(*user);
  }
  for (auto user = members.added.begin(); user != members.added.end() && !shards.IsFull(); ++user) {
    // Since an earlier part, another request may have deleted or added the user.
    if (GUARD("scim.member", directory.FindUser(*user) != nullptr) &&
        !directory.IsMember(group.id, *user)) {
      shards.Add(*user);
    }
    part.added.push_back(*user);
  }
  DraftGroupRecord(*this, group);
  shards.Draft(*this);
  return part;
}

void DirectoryDrafts::RemoveUser(const DirectoryUser& user, engine::Timestamp now,
                                 bool may_come_back) {
  footprint.Write(UserNameFact(user.canonical_name));
  footprint.ReadPrefix(GroupNameFact(""));
  for (const schemas::DirectoryGroup* record : directory.GroupsOf(user.id)) {
    DirectoryGroup group = DirectoryGroup::From(*record);
    group.Touch(now);
    PutGroup(group, {.removed = {user.id}});
  }
  std::set<std::string_view> names = {std::string_view(user.canonical_name)};
  for (const std::string_view name : directory.FormerNamesOf(user.id)) {
    DraftFormerName(*this, name, {});
    names.insert(name);
  }
  for (const std::string_view name : names) {
    if (!may_come_back) {
      DraftDeletedName(*this, DeletedUserShard(name));
    }
  }
  DraftDirectoryKey<DirectoryUserTable>(*this, DirectoryUserTable::KeyFor(user.id));
}

bool DirectoryDrafts::RemoveGroup(const DirectoryGroup& group) {
  constexpr std::size_t kMostShards = 4000;
  footprint.Write(GroupNameFact(group.canonical_name));
  const std::vector<const schemas::GroupMembers*> shards = directory.ShardsOf(group.id);
  for (std::size_t i = 0; i < std::min(shards.size(), kMostShards); ++i) {
    DraftMemberShard(*this, group.id, schemas::Text(shards[i]->shard()), {});
  }
  if (shards.size() > kMostShards) {
    return false;
  }
  for (const std::string& name : std::set{group.name, group.external_id}) {
    if (!name.empty()) {
      DraftDeletedName(*this, DeletedGroupShard(name));
    }
  }
  DraftDirectoryKey<DirectoryGroupTable>(*this, DirectoryGroupTable::KeyFor(group.id));
  return true;
}

}  // namespace projections
