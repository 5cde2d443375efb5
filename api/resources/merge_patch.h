// A PATCH as a JSON Merge Patch (RFC 7396). Thread-safe; never blocks.

#pragma once

#include "api/common/json.h"
#include "api/http/request.h"
#include "projections/resources/entry.h"

namespace api {

enum class PatchType {
  kReplace,
  kMerge,
  kUnsupported,  // The content type names another format of patches.
};

PatchType PatchTypeOf(const Request& request);

// Turns a merge patch into the body that has the same effect on `target` by replacement. It leaves
// faulty members as they are.
void MergeWithStored(const projections::ResourceEntry& target, JsonObject& patch);

}  // namespace api
