// `GET /api/v1/streams` shows where each stream ends, in the store and on this replica.

#pragma once

#include "api/dispatch/host.h"

namespace api {

void InstallStreamList(Host& host);

}  // namespace api
