// What the resource API says about itself: its version and its OpenAPI document.

#pragma once

#include "api/dispatch/host.h"

namespace api {

void InstallOpenApi(Host& host);

}  // namespace api
