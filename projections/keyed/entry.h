// KeyedEntry: the newest record of one key, as a projection keeps it. Nothing is unpacked: table()
// reads the verified bytes of the record.

#pragma once

#include <cstdint>

#include "engine/backend/journal.h"
#include "projections/digest_term.h"

namespace projections {

// Immutable, so thread-safe. An entry lives as long as the image that it was found in.
template <class State>
class KeyedEntry {
 public:
  // REQUIRES: `table` points into the record's payload.
  KeyedEntry(const engine::Record& record, const State& table)
      : payload_(record.payload),
        table_(&table),
        position_(record.position),
        digest_(DigestTerm(record.key, record.payload.view())) {}

  const State& table() const { return *table_; }
  const engine::Payload& payload() const { return payload_; }
  // The record's position, which is `previous` of the key's next record.
  engine::Position position() const { return position_; }
  // The entry's share of the state digest.
  std::uint64_t digest() const { return digest_; }

 private:
  engine::Payload payload_;
  const State* table_;
  engine::Position position_;
  std::uint64_t digest_;
};

}  // namespace projections
