// A timed holder is the holder of a lease that a client of Halo takes. Its name begins with the
// term's time to live, because such candidates need not agree on one. Leases::Acquire judges the
// term by that time, and not by the candidate's. This header is private to Halo.
//
// Thread-safe; never blocks.

#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace engine::inline libhalo {

// The SQL of Postgres reads this form too.
std::string TimedHolder(std::chrono::milliseconds ttl, const std::string& id);

// Returns nothing for any other holder.
std::optional<std::chrono::milliseconds> TimeToLiveOf(std::string_view holder);

}  // namespace engine::inline libhalo
