// Drafts the records of the directory. The caller checks that names are unique and members exist.

#pragma once

#include <string>
#include <vector>

#include "projections/scim/directory.h"

namespace projections {

// These are copies of the records of schemas/directory.fbs.
struct DirectoryResource {
  std::string id, external_id, name, canonical_name;
  engine::Timestamp created_at, modified_at;

  // Gives the resource a later `modified_at`, even if the clock was set back.
  void Touch(engine::Timestamp now) { modified_at = std::max(now, {modified_at.micros + 1}); }
};

struct DirectoryUser : DirectoryResource {
  struct Email {
    std::string value, type;
    bool primary = false;
  };
  static DirectoryUser From(const schemas::DirectoryUser& record);

  bool active = true;
  std::string display_name, formatted_name, given_name, family_name;
  std::vector<Email> emails;
  // It is empty if the user is active, or if this version deactivates her.
  std::optional<engine::Timestamp> deactivated_at = {};
};

struct DirectoryGroup : DirectoryResource {
  static DirectoryGroup From(const schemas::DirectoryGroup& record);
};

// Both lists hold ids of users.
struct MemberChanges {
  std::vector<std::string> added = {};
  std::vector<std::string> removed = {};
};

// One thread; never blocks. One object may change each user and each group once.
struct DirectoryDrafts {
  // Also remembers the name that the user gives up.
  void PutUser(const DirectoryUser& user);
  // Rewrites only the shards in which members change.
  void PutGroup(const DirectoryGroup& group, const MemberChanges& members);
  // Does the same for as many changes as one transaction should carry, removals first, and returns
  // them. It takes all if the group has coarse shards. It takes ids of no user, but skips them.
  MemberChanges PutGroupInPart(const DirectoryGroup& group, const MemberChanges& members);
  // Also takes the user out of all groups, which get a new version. The user's names count as
  // deleted from then on, unless she may come back.
  void RemoveUser(const DirectoryUser& user, engine::Timestamp now, bool may_come_back = false);
  // Returns false if it removed only as many members as one transaction should carry. Otherwise the
  // group's name and external id count as deleted from then on.
  bool RemoveGroup(const DirectoryGroup& group);

  const Directory& directory;
  engine::Footprint& footprint;
  std::vector<engine::RecordDraft>& records;  // The drafts are appended here.
};

}  // namespace projections
