// Fills a site through its API, so that every page of the console has much to show.
// Every function blocks, and ends the program on an error.

#pragma once

#include <string>
#include <vector>

#include "bench/console/pages.h"
#include "bench/devices/site.h"

namespace bench {

// Returns the flags that FillSite needs. Their files go into `directory`.
std::vector<std::string> FlagsForFilling(const support::PrivateDirectory& directory);

// Each user is in the directory, has spent something and has two devices that have reported.
// Clusters make up the rest of the records. Prints what the store holds.
ConsoleSubjects FillSite(Site& site, std::size_t devices, std::size_t records);

}  // namespace bench
