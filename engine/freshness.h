// Freshness says how new the state must be that a read sees.

#pragma once

namespace engine::inline libhalo {

// The weakest comes first.
enum class Freshness {
  kCached,  // The read sees this process's last state, and does not ask the database.
  // The read sees every write that was acknowledged before it began. With a synchronous standby, it
  // is also proven.
  kLatest,
  // The read is kLatest, from a database server that has just acknowledged a commit of this
  // process, and so is still the primary.
  kProven,
};

}  // namespace engine::inline libhalo
