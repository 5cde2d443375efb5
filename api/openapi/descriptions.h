// The texts that explain the routes of resources in the OpenAPI document. An empty line separates
// paragraphs. What all routes share is in docs/reference/resource-api.md. Thread-safe.

#pragma once

#include <string_view>

#include "api/resources/operations.h"

namespace api {

std::string_view ActionDescription(ResourceAction action);
std::string_view WatchDescription();

}  // namespace api
