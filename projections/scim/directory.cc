#include "projections/scim/directory.h"

#include <algorithm>

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"

namespace projections {
namespace {

template <class State>
const State* FindInDirectory(const Directory& directory, const DirectoryTerm& term) {
  const auto* key = directory.tree<DirectoryIndex<State>>().Find(term);
  return key == nullptr ? nullptr : key->state;
}

template <class State>
DirectoryPage<State> PageOfDirectory(const Directory& directory, const DirectoryQuery& query) {
  const auto& index = directory.tree<DirectoryIndex<State>>();
  // The index starts with the names of all entries.
  std::size_t first = 0;
  DirectoryPage<State> page{directory.tree<ByRecordKey<KeyedEntry<State>>>().size()};
  if (query.field) {
    const DirectoryTerm term = DirectoryTerm::Of(*query.field, query.text);
    first = index.CountBefore(term);
    page.total = index.CountThrough(term) - first;
  }
  for (auto key = index.Select(first + std::min(query.offset, page.total));
       key.rank() < first + page.total && page.items.size() < query.limit; ++key) {
    page.items.push_back(key->state);
  }
  return page;
}

std::vector<std::string_view> GroupIdsOfMember(const Directory& directory, std::string_view id) {
  const auto& index = directory.tree<DirectoryIndex<schemas::GroupMembers>>();
  const DirectoryTerm term = DirectoryTerm::Of(DirectoryField::kMember, id);
  std::vector<std::string_view> groups;
  for (auto key = index.LowerBound(term); key != index.end() && key->term == term; ++key) {
    groups.push_back(schemas::Text(key->state->group()));
  }
  return groups;
}

bool StartsWithHexDigits(std::string_view id, std::size_t count) {
  return id.size() >= count &&
         id.substr(0, count).find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool HasDeletedName(const Directory& directory, const std::string& shard) {
  return directory.Lookup<GroupMembersTable>(GroupMembersTable::KeyFor(kFormerNameGroup, shard)) !=
         nullptr;
}

}  // namespace

const schemas::DirectoryUser* Directory::FindUser(std::string_view text,
                                                  DirectoryField field) const {
  return FindInDirectory<schemas::DirectoryUser>(*this, DirectoryTerm::Of(field, text));
}

const schemas::DirectoryGroup* Directory::FindGroup(std::string_view text,
                                                    DirectoryField field) const {
  return FindInDirectory<schemas::DirectoryGroup>(*this, DirectoryTerm::Of(field, text));
}

DirectoryPage<schemas::DirectoryUser> Directory::Users(const DirectoryQuery& query) const {
  return PageOfDirectory<schemas::DirectoryUser>(*this, query);
}

DirectoryPage<schemas::DirectoryGroup> Directory::Groups(const DirectoryQuery& query) const {
  return PageOfDirectory<schemas::DirectoryGroup>(*this, query);
}

std::vector<const schemas::DirectoryGroup*> Directory::GroupsOf(std::string_view user_id) const {
  std::vector<const schemas::DirectoryGroup*> groups;
  for (const std::string_view id : GroupIdsOfMember(*this, user_id)) {
    if (const auto* group = FindGroup(id)) {
      groups.push_back(group);
    }
  }
  std::sort(groups.begin(), groups.end(),
            [](const auto* a, const auto* b) { return *a->name() < *b->name(); });
  return groups;
}

std::vector<std::string> Directory::GroupNamesOf(std::string_view user_id) const {
  std::vector<std::string> names;
  for (const schemas::DirectoryGroup* group : GroupsOf(user_id)) {
    names.push_back(group->name()->str());
  }
  return names;
}

std::vector<std::string_view> Directory::MembersOf(std::string_view group_id) const {
  std::vector<std::string_view> ids;
  for (const schemas::GroupMembers* shard : ShardsOf(group_id)) {
    for (const flatbuffers::String* id : *shard->users()) {
      ids.push_back(schemas::Text(id));
    }
  }
  if (!std::is_sorted(ids.begin(), ids.end())) {
    std::sort(ids.begin(), ids.end());
  }
  // Stored records may have a member both in a coarse shard and in a fine one.
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

std::size_t Directory::CountMembers(std::string_view group_id, std::size_t at_most) const {
  std::size_t count = 0;
  for (const schemas::GroupMembers* shard : ShardsOf(group_id, at_most)) {
    count += shard->users()->size();
  }
  return std::min(count, at_most);
}

bool Directory::IsMember(std::string_view group_id, std::string_view user_id) const {
  using Index = DirectoryIndex<schemas::GroupMembers>;
  // The index tells only groups apart, so any shard of the group serves as the probe.
  const auto* shard =
      Lookup<GroupMembersTable>(GroupMembersTable::KeyFor(group_id, MemberShardOf(user_id)));
  if (shard == nullptr) {
    shard =
        Lookup<GroupMembersTable>(GroupMembersTable::KeyFor(group_id, FineMemberShardOf(user_id)));
  }
  const DirectoryTerm term = DirectoryTerm::Of(DirectoryField::kMember, user_id);
  return shard != nullptr && tree<Index>().Find(Index::Key{term, &shard->table()}) != nullptr;
}

std::vector<const schemas::GroupMembers*> Directory::ShardsOf(std::string_view group_id,
                                                              std::size_t members) const {
  const auto& rows = tree<ByRecordKey<GroupMembersTable::Entry>>();
  const std::string prefix = GroupMembersTable::KeyFor(group_id, "");
  std::vector<const schemas::GroupMembers*> shards;
  std::size_t count = 0;
  for (auto row = rows.LowerBound(std::string_view(prefix));
       count < members && row != rows.end() && row->key.starts_with(prefix); ++row) {
    // An imported id may contain a slash.
    if (schemas::Text(row->entry->table().group()) == group_id) {
      shards.push_back(&row->entry->table());
      count += shards.back()->users()->size();
    }
  }
  return shards;
}

std::size_t Directory::CountShards(std::string prefix) const {
  const auto& rows = tree<ByRecordKey<GroupMembersTable::Entry>>();
  const std::size_t first = rows.CountBefore(std::string_view(prefix));
  ++prefix.back();
  return rows.CountBefore(std::string_view(prefix)) - first;
}

const schemas::DirectoryUser* Directory::FormerHolderOf(std::string_view canonical_name) const {
  const auto* row = Lookup<GroupMembersTable>(
      GroupMembersTable::KeyFor(std::string(kFormerNameGroup).append(canonical_name), ""));
  return row == nullptr || row->table().users()->size() != 1
             ? nullptr
             : FindUser(schemas::Text(row->table().users()->Get(0)));
}

std::vector<std::string_view> Directory::FormerNamesOf(std::string_view user_id) const {
  constexpr std::string_view kPrefix = kFormerNameGroup;
  std::vector<std::string_view> names;
  for (const std::string_view group : GroupIdsOfMember(*this, user_id)) {
    if (group.starts_with(kPrefix)) {
      names.push_back(group.substr(kPrefix.size()));
    }
  }
  return names;
}

bool Directory::WasUserDeleted(std::string_view canonical_name) const {
  return HasDeletedName(*this, DeletedUserShard(canonical_name));
}

bool Directory::WasGroupDeleted(std::string_view name_or_external_id) const {
  return HasDeletedName(*this, DeletedGroupShard(name_or_external_id));
}

std::size_t Directory::CountMemberships() const {
  return tree<DirectoryIndex<schemas::GroupMembers>>().size() -
         CountShards(std::string("members/") + kFormerNameGroup);
}

std::string DeletedUserShard(std::string_view canonical_name) {
  return "user-" + engine::ToHex(engine::Sha256Of(canonical_name));
}

std::string DeletedGroupShard(std::string_view name_or_external_id) {
  return "group-" + engine::ToHex(engine::Sha256Of(name_or_external_id));
}

std::string_view MemberShardOf(std::string_view user_id) {
  return StartsWithHexDigits(user_id, 2) ? user_id.substr(0, 2) : "-";
}

std::string FineMemberShardOf(std::string_view user_id) {
  if (StartsWithHexDigits(user_id, 4)) {
    return std::string(user_id.substr(0, 4));
  }
  // One transaction must hold all the shards into which `-` dissolves.
  return std::string(MemberShardOf(user_id)) + "." +
         std::to_string(engine::Checksum64(user_id) % 4096);
}

std::string UserNameFact(std::string_view canonical_name) {
  return FactOf(Directory::kStream, "user-name/").append(canonical_name);
}

std::string GroupNameFact(std::string_view canonical_name) {
  return FactOf(Directory::kStream, "group-name/").append(canonical_name);
}

}  // namespace projections
