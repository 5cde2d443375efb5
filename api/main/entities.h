// The kinds of resources in a configuration file: the list `entities`. Its keys are in
// docs/reference/kind-definition.md.
//
// Pure; never blocks.

#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "api/common/yaml.h"
#include "projections/registry.h"

namespace api {

// Fails with kInvalidArgument, naming the line and the key. Whether the kinds make a registry is
// left to Registry::Create.
absl::StatusOr<std::vector<projections::EntityDescriptor>> ReadEntities(const YamlValue& node);

}  // namespace api
