// The routes of SCIM and of the directory. `base` is the URL of `/scim/v2/`.

#pragma once

#include <string>

#include "api/control/shared/provisioning.h"
#include "api/dispatch/host.h"
#include "api/http/scim_error.h"

namespace api {

// discovery.cc
void AddScimDiscovery(Host& host, const std::string& base);
// reads.cc
void AddScimReads(Host& host, const std::string& base);
// writes.cc
void AddScimWrites(Host& host, const std::string& base);
// listings.cc: /api/v1/directory, for the console and the command line.
void AddDirectoryListings(Host& host, Provisioning provisioning);

}  // namespace api
