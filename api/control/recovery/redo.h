// Makes a lost write again, as a new change that today's rules judge.

#pragma once

#include <string>

#include "api/admin/kinds/change.h"
#include "api/control/shared/provisioning.h"
#include "projections/recovery.h"
#include "projections/resources/state.h"
#include "schemas/document_generated.h"
#include "schemas/resource_generated.h"

namespace api::recovery {

inline constexpr char kRecoveryActor[] = "halo-recovery";
inline constexpr char kOriginalTime[] = "originalTime";  // A detail of the audit entries.

// The references must outlive it.
struct RedoRules {
  KindCatalog& catalog;
  Provisioning provisioning;
  bool is_chosen_by_id = false;  // A person has named the write, and not asked for all.

  // PrepareRedo sets these for the write of a resource or a kind.
  KindsPtr kinds = {};
  absl::Status spec_verdict = PrepareAgainError();
  std::string assumed_spec = {};
  absl::StatusOr<KindChange> kind_change = PrepareAgainError();
};

// Does the slow part of ProposeAgain, which then fails with PrepareAgainError if the state has
// changed since `view`. A denial does not need it. Blocks while schemas are compiled.
RedoRules PrepareRedo(RedoRules rules, const projections::LostWrite& write,
                      const engine::View& view);

// Returns the records, and an audit entry by `actor` that names the original. The proposal is empty
// if the store has the write's effect already, or if that has lapsed. Fails with
// kFailedPrecondition, whose message is for a person, if the write conflicts with the state.
absl::StatusOr<engine::Proposal> ProposeAgain(const projections::LostWrite& write,
                                              const RedoRules& rules, const std::string& actor,
                                              const engine::DecideContext& context);

// Says what a person does about a write that has no payload.
std::string AdviceFor(std::string_view action);

// These are for the files of this folder.
absl::StatusOr<engine::Proposal> ProposeResourceAgain(const projections::LostWrite& write,
                                                      const RedoRules& rules,
                                                      const std::string& actor,
                                                      const engine::DecideContext& context);
absl::StatusOr<engine::Proposal> ProposeKindAgain(const projections::LostWrite& write,
                                                  const RedoRules& rules, const std::string& actor,
                                                  const engine::DecideContext& context);
using projections::HaveSameContent;
// Returns when a resource's deletion was scheduled or began, or 0 if it has none.
inline std::int64_t DeletedAt(const schemas::Resource& resource) {
  if (resource.deletion() != nullptr) {
    return resource.deletion()->time();
  }
  const schemas::ScheduledDeletion* schedule = resource.scheduled_deletion();
  return schedule == nullptr ? 0 : schedule->requested_time();
}
// Says how far a lost deletion of a resource had come. A removal has the store's record as its
// payload, and a request has its own record and time.
enum class LostDeletion : std::uint8_t { kNone, kRequested, kBegun, kRemoved };
LostDeletion LostDeletionOf(const projections::LostWrite& write);
inline std::string_view BodyOfDocument(const schemas::Document& document) {
  return {reinterpret_cast<const char*>(document.body()->data()), document.body()->size()};
}

}  // namespace api::recovery
