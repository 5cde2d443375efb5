// Finds the resources that a command line names, and names resources for people. One thread.

#pragma once

#include <optional>
#include <ostream>

#include "api/cli/core/flags.h"
#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

struct TargetFlags : ClientFlags {
  std::string kind;  // It may be KIND/NAME.
  std::vector<std::string> names;
  std::optional<std::string> owner;
  std::optional<std::string> selector;
  std::optional<std::string> search;
};

struct Lookup {
  // Without this, only an id may be shortened, and to no less than 8 characters.
  bool takes_prefix = true;
  // Among several resources of one name, those that match this search win.
  std::string preferred = "deleted_time is null";
  bool skips_missing = false;
  Query query = {.is_brief = true};  // Its search is not used.
};

struct Targets {
  const Kind* kind = nullptr;
  std::vector<std::string> names;  // Each is NAME or OWNER/NAME.
  std::string owner;               // It is set only if there are no names.
  std::string search;
};

// Checks the flags. Fails with kInvalidArgument, or as FindKind does.
absl::StatusOr<Targets> ReadTargets(const ResourceClient& client, const TargetFlags& flags);

// Returns the search for targets without names. Fails with kNotFound if the owner is missing.
absl::StatusOr<std::string> SearchOf(ResourceClient& client, const Targets& targets,
                                     const Lookup& lookup);

// Returns the targets after AddNames. Fails with kNotFound for a name that nothing has, and with
// kFailedPrecondition and the candidates for one that several have.
absl::StatusOr<JsonArray> FindTargets(ResourceClient& client, const Targets& targets,
                                      const Lookup& lookup);

// A grant for a child kind works below an owner that it cannot read. These two return only the
// `id` of such an owner, and fail with kFailedPrecondition if they get a name for it.
absl::StatusOr<JsonValue> UnreadableResource(const Kind& kind, const std::string& id);
absl::StatusOr<JsonValue> FindOwner(ResourceClient& client, const Kind& owner_kind,
                                    const std::string& typed, const Lookup& lookup);

// Adds `name` to the owners of the items and to the targets of their references, and to those
// their own `owner_references`. Another server, which has other ids, can then find them.
absl::Status AddNames(ResourceClient& client, const std::string& as_of, JsonArray& items);

// These return `prod/workers` and `nodepool/prod/workers` of a resource after AddNames.
std::string FullName(const JsonValue& resource);
std::string LabelOf(const JsonValue& resource);
// Returns ` (team=pay)` to follow a label on a terminal. Scripts get the label alone.
std::string TenantNote(const projections::Tenancy& tenant, const std::ostream& out);
// Returns a line for each of the first ten, with all that tells them apart.
std::string CandidateLines(const JsonArray& candidates, std::size_t total);

// Says who asked for the deletion of a waiting resource, and what it waits for.
std::string WaitingNote(const JsonValue& resource);
void WarnOfRefusedDeletion(const JsonValue& resource);
// Returns the options, each after a blank, that take another command to the same server and tenant.
std::string ConnectionOptions(const ClientFlags& flags);
std::string RestoreCommand(const JsonValue& resource, const ClientFlags& flags);

// Prints and flushes a line about what happened to a resource, with the end of its deletion's
// delay.
absl::Status PrintOutcome(const std::string& label, const JsonValue& resource,
                          std::string_view result, Format format, std::ostream& out);
absl::Status Flush(std::ostream& out);

bool AreOfSeveralTenants(const JsonArray& items);

}  // namespace api::cli::resources
