// What a user has and may ask for.

#pragma once

#include "api/control/shared/parts.h"

namespace api {

void AddSelfServiceRoutes(Host& host, const SharedParts& shared, bool is_login_off);

}  // namespace api
