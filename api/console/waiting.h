// Finds the resources that wait for adapters. Thread-safe; never blocks.

#pragma once

#include "api/console/handlers.h"
#include "api/dispatch/kind_catalog.h"
#include "projections/resources/image.h"
#include "projections/statuses/image.h"

namespace api {

struct AdapterWait {
  std::string_view adapter;
  std::string_view state;
  std::string_view message = {};
  bool is_not_yet = false;  // The adapter has said that it waits for something else.
  engine::Timestamp failed_at = {};

  bool has_failed() const { return state == "failed"; }
};

struct WaitingResource {
  const projections::ResourceEntry* resource;
  const projections::StatusEntry* status;  // It is null if there are no conditions yet.
  engine::Timestamp since;
  std::vector<AdapterWait> waits = {};

  bool has_failed() const { return std::ranges::any_of(waits, &AdapterWait::has_failed); }
};

using ResourceEntries = std::vector<const projections::ResourceEntry*>;

// Returns the resources that the caller sees and that match the request's parameter `search`, in no
// order. An empty `kind` means all kinds. A faulty search gives kInvalidArgument.
absl::StatusOr<ResourceEntries> SearchedResources(const ConsoleCall& call,
                                                  std::string_view kind = {});

// Returns those of `resources` that wait. The result points into the call's view and into `kinds`.
// A kind without required adapters never waits.
absl::StatusOr<std::vector<WaitingResource>> WaitingResources(const ConsoleCall& call,
                                                              const KindsPtr& kinds,
                                                              const ResourceEntries& resources);

}  // namespace api
