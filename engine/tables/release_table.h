// The store keeps one row about the releases of its program. A write reads it like any other row,
// so it sees a retirement that has committed just before it.

#pragma once

#include "engine/reader.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {

// Each catch-up costs a little for each stream. So a store has this one only once a program with a
// release's number has opened it.
inline constexpr StreamId kReleaseStream{kFirstOwnStream + 5};
inline constexpr std::string_view kReleasesKey = "releases";

struct Releases {
  friend bool operator==(const Releases&, const Releases&) = default;

  std::uint32_t oldest = 0;  // No older release may run.
  // It becomes the oldest release in time. It equals `oldest` while there is no candidate.
  std::uint32_t candidate = 0;
  Timestamp since = {};      // Only the candidate or newer releases have run since then.
  std::uint32_t newest = 0;  // No newer release has ever opened the store.
};

// The payload has the members in their order, with blanks between them, and the time in RFC 3339.
const StateTable<Releases>& ReleaseTable();
// Fails with kDataLoss.
absl::StatusOr<Releases> ParseReleases(std::string_view text);
Change ChangeOfReleases(const Releases& releases);

}  // namespace engine::inline libhalo
