#include "projections/scim/directory.h"

#include <algorithm>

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

std::vector<const schemas::GroupMembers*> ShardsOfGroup(const Directory& directory,
                                                        std::string_view id) {
  const auto& rows = directory.tree<ByRecordKey<GroupMembersTable::Entry>>();
  const std::string prefix = GroupMembersTable::KeyFor(id, "");
  std::vector<const schemas::GroupMembers*> shards;
  for (auto row = rows.LowerBound(std::string_view(prefix));
       row != rows.end() && row->key.starts_with(prefix); ++row) {
    // An imported id may contain a slash.
    if (schemas::Text(row->entry->table().group()) == id) {
      shards.push_back(&row->entry->table());
    }
  }
  return shards;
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
  const auto& index = tree<DirectoryIndex<schemas::GroupMembers>>();
  const DirectoryTerm term = DirectoryTerm::Of(DirectoryField::kMember, user_id);
  std::vector<const schemas::DirectoryGroup*> groups;
  for (auto key = index.LowerBound(term); key != index.end() && key->term == term; ++key) {
    if (const auto* group = FindGroup(schemas::Text(key->state->group()))) {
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
  for (const schemas::GroupMembers* shard : ShardsOfGroup(*this, group_id)) {
    for (const flatbuffers::String* id : *shard->users()) {
      ids.push_back(schemas::Text(id));
    }
  }
  // Only imported ids can be out of order.
  if (!std::is_sorted(ids.begin(), ids.end())) {
    std::sort(ids.begin(), ids.end());
  }
  return ids;
}

std::size_t Directory::CountMembers(std::string_view group_id) const {
  std::size_t count = 0;
  for (const schemas::GroupMembers* shard : ShardsOfGroup(*this, group_id)) {
    count += shard->users()->size();
  }
  return count;
}

bool Directory::IsMember(std::string_view group_id, std::string_view user_id) const {
  using Index = DirectoryIndex<schemas::GroupMembers>;
  const auto* shard =
      Lookup<GroupMembersTable>(GroupMembersTable::KeyFor(group_id, MemberShardOf(user_id)));
  const DirectoryTerm term = DirectoryTerm::Of(DirectoryField::kMember, user_id);
  return shard != nullptr && tree<Index>().Find(Index::Key{term, &shard->table()}) != nullptr;
}

std::size_t Directory::CountMemberships() const {
  return tree<DirectoryIndex<schemas::GroupMembers>>().size();
}

std::string_view MemberShardOf(std::string_view user_id) {
  const std::string_view start = user_id.substr(0, 2);
  const bool is_hex = start.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  return start.size() == 2 && is_hex ? start : "-";
}

std::string UserNameFact(std::string_view canonical_name) {
  return FactOf(Directory::kStream, "user-name/").append(canonical_name);
}

std::string GroupNameFact(std::string_view canonical_name) {
  return FactOf(Directory::kStream, "group-name/").append(canonical_name);
}

}  // namespace projections
