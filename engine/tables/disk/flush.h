// A flush writes a frozen layer to the disk, in one batch with its place in the journal.

#pragma once

#include "engine/tables/disk/disk_values.h"
#include "engine/tables/disk/table_base.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {

// Returns the base that has all rows of `frozen`, whose layer lies directly on `base`. Blocks.
// Fails as the store does, and with UnsavedStateError. REQUIRES: `base` is the store's newest.
absl::StatusOr<std::shared_ptr<const TableBase>> FlushLayer(const TableImage& frozen,
                                                            const SavedPlace& place,
                                                            const TableBase& base,
                                                            DiskStore& store);

}  // namespace engine::inline libhalo
