#include "engine/tables/release_table.h"

#include <sstream>

#include <absl/strings/str_format.h>

namespace engine::inline libhalo {
namespace {

std::string TextOfReleases(const Releases& releases) {
  return absl::StrFormat("%d %d %s %d", releases.oldest, releases.candidate,
                         FormatTimestamp(releases.since), releases.newest);
}

}  // namespace

absl::StatusOr<Releases> ParseReleases(std::string_view text) {
  Releases releases;
  std::string time;
  std::istringstream words{std::string(text)};
  words >> releases.oldest >> releases.candidate >> time >> releases.newest;
  const std::optional<Timestamp> since = ParseTimestamp(time);
  if (words.fail() || !since) {
    return absl::DataLossError("the row of the releases cannot be read");
  }
  releases.since = *since;
  return releases;
}

// It is never destroyed, because a store in a static variable uses it until it is.
const StateTable<Releases>& ReleaseTable() {
  static const auto* const table = new StateTable<Releases>(
      Raw(kReleaseStream), "halo-releases", ParseReleases, Duration::zero(),
      {.save = TextOfReleases, .load = ParseReleases, .reuse_across_builds = true});
  return *table;
}

Change ChangeOfReleases(const Releases& releases) {
  return ReleaseTable().Put(std::string(kReleasesKey), TextOfReleases(releases));
}

}  // namespace engine::inline libhalo
