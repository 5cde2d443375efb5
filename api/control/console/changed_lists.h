// Says which lists have changed for a caller. Thread-safe; never blocks.

#pragma once

#include <map>
#include <string>

#include "api/dispatch/caller.h"
#include "engine/view.h"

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

}  // namespace api
