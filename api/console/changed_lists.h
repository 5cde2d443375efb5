// Says which lists have changed for a caller. Thread-safe; never blocks.

#pragma once

#include <map>
#include <string>

#include "api/access/caller.h"
#include "api/replica/recent.h"
#include "engine/state/view.h"

namespace api {

// Everything that the console's lists are made from.
struct ListSources {
  engine::ViewPtr view;
  std::uint64_t audit = 0;  // These three change when their source does.
  std::uint64_t policy = 0;
  std::uint64_t releases = 0;
};

// Each list has a number that changes when the list does.
using ListVersions = std::map<std::string_view, std::uint64_t>;

// Returns the versions of the lists that the caller may read.
ListVersions VersionsFor(const Caller& caller, const ListSources& sources);

// Whether a resource that the caller sees has changed between `seen` and `view`. It moves `seen`
// on. A caller with the permission `read` has a version for that instead.
bool HaveOwnResourcesChanged(const Caller& caller, const Recent& recent, const engine::View& view,
                             engine::Cursors& seen);

}  // namespace api
