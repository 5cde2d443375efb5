// OwnProfile: what the policy gives one user, and what the user may ask for.

#pragma once

#include "api/access/caller.h"
#include "api/policy/assign.h"

namespace api {

// Immutable, so thread-safe; never blocks. The policy must outlive it.
class OwnProfile {
 public:
  OwnProfile(const policy::Policy& org, std::string_view user, policy::Groups groups);

  // Returns null if no ring takes the user.
  const policy::Ring* ring() const { return ring_; }
  // Writes the member `profile`, unless the user has none.
  void WriteProfile(JsonWriter& json) const;
  // Writes the members `harnesses` and `items`. `caller` is the user.
  void WriteCatalog(const Caller& caller, JsonWriter& json) const;

 private:
  policy::Names McpServers() const;
  policy::Names ModelsOf(std::string_view harness) const;
  policy::NameSet Lacking(std::string_view kind) const;

  const policy::Policy& org_;
  const policy::Ring* const ring_;
  JsonValue profile_;  // It has the unit's overlays, and is null if it cannot be resolved.
};

}  // namespace api
