// Reads grants and tenants from a server's answers. Thread-safe; never blocks.

#pragma once

#include "api/identity/grant.h"
#include "api/identity/options.h"

namespace api::cli {

projections::Tenancy TenancyAt(const JsonValue& value, std::string_view path);

// Reads a grant or a token's row. Unlike Grant::Parse, it takes any role and further members.
Grant GrantIn(const JsonValue& value);

// These two read the answer of /api/v1/me.
std::vector<Grant> GrantsOfCaller(const JsonValue& me);
TenantOptions TenantOptionsIn(const JsonValue& me);

}  // namespace api::cli
