// Directory: the users and groups that an identity provider has provisioned.
//
// A group's members are kept in shards. Up to 20,000 members there are 256 coarse ones, which all
// releases can change. A larger group gets 65,536 fine ones, so that one member's change stays
// small. Each coarse shard is dissolved when a change next touches it.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "projections/scim/index.h"
#include "schemas/streams.h"

namespace projections {

template <class Record>
struct DirectoryTable : TableSpec<Record> {
  using Orders = std::tuple<ByRecordKey<KeyedEntry<Record>>, DirectoryIndex<Record>>;
};
struct DirectoryUserTable : DirectoryTable<schemas::DirectoryUser> {
  static std::string KeyFor(std::string_view id) { return "user/" + std::string(id); }
  static std::string KeyOf(const State& state) { return KeyFor(schemas::Text(state.id())); }
  static bool IsCounted(const Entry& entry) { return entry.table().active(); }
};
struct DirectoryGroupTable : DirectoryTable<schemas::DirectoryGroup> {
  static std::string KeyFor(std::string_view id) { return "group/" + std::string(id); }
  static std::string KeyOf(const State& state) { return KeyFor(schemas::Text(state.id())); }
};
struct GroupMembersTable : DirectoryTable<schemas::GroupMembers> {
  static std::string KeyFor(std::string_view group, std::string_view shard) {
    return std::string("members/").append(group).append("/").append(shard);
  }
  static std::string KeyOf(const State& state) {
    return KeyFor(schemas::Text(state.group()), schemas::Text(state.shard()));
  }
};
struct DirectoryStream
    : RemovableStream<DirectoryUserTable, DirectoryGroupTable, GroupMembersTable> {
  static constexpr std::string_view kNoun = "directory entry";
};

struct DirectoryQuery {
  std::optional<DirectoryField> field = {};  // Without one, everything matches.
  std::string text = {};
  std::size_t offset = 0;
  std::size_t limit = SIZE_MAX;
};

template <class State>
struct DirectoryPage {
  std::size_t total = 0;
  std::vector<const State*> items = {};  // They are sorted by name, then by id.
};

// A default-constructed directory is empty. Results point into the image.
struct Directory final : KeyedImage<DirectoryStream> {
  static constexpr engine::StreamId kStream = schemas::kDirectoryStream;
  // Lists may be stale. Authentication and gateways take a proven view.
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  // These return null if nothing matches.
  const schemas::DirectoryUser* FindUser(std::string_view text,
                                         DirectoryField field = DirectoryField::kId) const;
  const schemas::DirectoryGroup* FindGroup(std::string_view text,
                                           DirectoryField field = DirectoryField::kId) const;
  // The cost of a page does not depend on its offset.
  DirectoryPage<schemas::DirectoryUser> Users(const DirectoryQuery& query) const;
  DirectoryPage<schemas::DirectoryGroup> Groups(const DirectoryQuery& query) const;

  // These two sort by name.
  std::vector<const schemas::DirectoryGroup*> GroupsOf(std::string_view user_id) const;
  std::vector<std::string> GroupNamesOf(std::string_view user_id) const;
  // Returns sorted ids, each once.
  std::vector<std::string_view> MembersOf(std::string_view group_id) const;
  // Stops counting at `at_most`.
  std::size_t CountMembers(std::string_view group_id, std::size_t at_most = SIZE_MAX) const;
  bool IsMember(std::string_view group_id, std::string_view user_id) const;
  // Stops after the shard with which it has `members` members.
  std::vector<const schemas::GroupMembers*> ShardsOf(std::string_view group_id,
                                                     std::size_t members = SIZE_MAX) const;
  // Counts the rows of GroupMembersTable whose keys start with `prefix`, without reading them.
  std::size_t CountShards(std::string prefix) const;

  // Returns the user who was renamed away from this name, or null.
  const schemas::DirectoryUser* FormerHolderOf(std::string_view canonical_name) const;
  std::vector<std::string_view> FormerNamesOf(std::string_view user_id) const;

  // These say whether the provider has deleted a user or a group of that name. The answer counts
  // only while nothing else has the name.
  bool WasUserDeleted(std::string_view canonical_name) const;
  bool WasGroupDeleted(std::string_view name_or_external_id) const;

  std::size_t CountActiveUsers() const { return counted(); }
  std::size_t CountMemberships() const;
};

// A former name is kept as the only shard, "", of a group that does not exist. The group's id is
// this and the canonical name, and its member is the user.
inline constexpr char kFormerNameGroup[] = "former-name:";

// A deleted name is kept as a shard of the group whose id is just kFormerNameGroup. These return
// the shard, which is also its only member. It has a hash of the name, so that it names nobody.
std::string DeletedUserShard(std::string_view canonical_name);
std::string DeletedGroupShard(std::string_view name_or_external_id);

// These return the two shards of a group in which the user can be. The coarse one sorts first.
std::string_view MemberShardOf(std::string_view user_id);
std::string FineMemberShardOf(std::string_view user_id);

// These name facts in a footprint. Every change of a user or a group writes that of its name.
std::string UserNameFact(std::string_view canonical_name);
std::string GroupNameFact(std::string_view canonical_name);

}  // namespace projections
