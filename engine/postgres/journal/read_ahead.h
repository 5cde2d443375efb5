// ReadAhead lets one core receive a backlog while another folds it.

#pragma once

#include <functional>

#include "engine/backend/journal.h"

namespace engine::postgres::inline libhalo {

// Runs `read` on a thread of its own and hands its pages to `sink` on this one, in their order.
// `read` is at most two pages ahead, and its next page fails once `sink` has failed. Blocks until
// both are done, and returns the error of `sink`, or else that of `read`.
absl::Status ReadAhead(const std::function<absl::Status(const NewsSink&)>& read,
                       const NewsSink& sink);

}  // namespace engine::postgres::inline libhalo
