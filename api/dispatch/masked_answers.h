// Tells the console what to hide. If a read or a dry run has the header `X-Halo-Mask: true`, each
// resource, report and kind in its answer gets its mask (schemas/mask.h) as the member `secrets`,
// and the reasons and messages of conditions are masked. Thread-safe; never blocks.

#pragma once

#include "api/dispatch/dispatcher.h"
#include "api/dispatch/kind_catalog.h"
#include "schemas/mask.h"

namespace api {

struct RouteJob;

inline constexpr char kMaskHeader[] = "X-Halo-Mask";

// Returns the words of the server's settings. Turning off the log's masking does not empty them.
schemas::SensitiveWords MaskedWords();

bool WantsMasks(Access access, const Request& request);

// Makes the job's responder add the masks on one of the `workers`, because an answer can be large.
// It takes only answers that are not compressed. `workers` and `kinds` must outlive it.
void AddMasksToAnswer(const std::shared_ptr<RouteJob>& job, Workers& workers,
                      const KindCatalog& kinds, Dispatcher::Post post);

}  // namespace api
