// KindChange is the write or the deletion of one kind in the journal (docs/fleet/kinds.md).
//
// Its functions fail with kInvalidArgument for a faulty definition and with kFailedPrecondition for
// a conflict. Both messages are for the client. Other errors are the store's.

#pragma once

#include "api/dispatch/kind_catalog.h"
#include "api/spec_schema/kind_definition.h"

namespace api {

inline constexpr std::size_t kMaxKindBytes = std::size_t{1000} << 10;

struct KindChange {
  // Without a definition the kind is deleted. Blocks while the view's kinds are compiled.
  static absl::StatusOr<KindChange> Prepare(KindCatalog& catalog, const engine::View& view,
                                            const std::string& kind,
                                            const KindDefinition* definition);

  // Runs under the journal's lock. The proposal is empty if the kind is already so. Fails with
  // PrepareAgainError if any kind has changed since Prepare.
  absl::StatusOr<engine::Proposal> Propose(const std::string& actor,
                                           const engine::DecideContext& context) const;

  std::string kind;
  std::string plural = {};
  std::string parent_kind = {};
  std::string text = {};  // It is empty for a deletion.
  std::uint64_t prepared_on = 0;
};

}  // namespace api
