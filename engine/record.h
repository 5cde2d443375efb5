// A record is one row of the journal. This header has its numbers, its flags and its limits.
//
// A stream is a named sequence of records, which are numbered without gaps. A transaction appends
// to any streams at once, and transactions are numbered without gaps over the whole journal.

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/clock.h"
#include "engine/base/payload.h"
#include "engine/metadata.h"

namespace engine::inline libhalo {

// The number of a stream. It is part of each row's checksum, so it can never be used for another.
enum class StreamId : std::uint32_t { kInvalid = 0 };
// The place of a record in its stream: 1, 2, 3, ... without gaps.
enum class Position : std::uint64_t { kBeforeFirst = 0 };
// The number of a transaction: 1, 2, 3, ... over the whole journal, without gaps.
enum class Tx : std::uint64_t { kBeforeFirst = 0 };
// A hash of a stream's whole history up to a record (docs/reference/formats/row.md).
enum class Digest : std::uint64_t { kEmpty = 0 };

constexpr std::uint64_t Raw(StreamId id) {
  return static_cast<std::uint64_t>(id);
}
constexpr std::uint64_t Raw(Position position) {
  return static_cast<std::uint64_t>(position);
}
constexpr std::uint64_t Raw(Tx tx) {
  return static_cast<std::uint64_t>(tx);
}
constexpr std::uint64_t Raw(Digest digest) {
  return static_cast<std::uint64_t>(digest);
}
constexpr Position Next(Position position) {
  return Position{Raw(position) + 1};
}
constexpr Tx Next(Tx tx) {
  return Tx{Raw(tx) + 1};
}

// Private to Halo: what a backend knows of a stream.
struct StreamSpec {
  StreamId id = StreamId::kInvalid;
  std::string name;  // [a-z0-9-], unique.
  bool keyed = false;
  // Writers need the last record itself (a hash chain), so `StreamTail::last_payload` is filled.
  bool chained = false;
  // Only commands that act in a term write it.
  bool fenced = false;
  // How long records that were replaced are kept before compaction may remove them. Zero: for
  // ever. Of keyed streams only.
  Duration retention = Duration::zero();
};
using Catalogue = std::vector<StreamSpec>;

// A write that exceeds one of these three limits fails with kInvalidArgument, and writes nothing.
inline constexpr std::size_t kMaxRecordBytes = std::size_t{1} << 20;
inline constexpr std::size_t kMaxKeyBytes = 512;
// This limits the sum of the RowCost of a write's records.
inline constexpr std::size_t kMaxTransactionBytes = std::size_t{4} << 20;
// The results of writes with a retry key are kept for at least this long.
inline constexpr Duration kAnswerLifetime = std::chrono::hours(24);
// Returns the bytes of a record's key and payload, and 128 for its other fields.
constexpr std::size_t RowCost(std::size_t key_bytes, std::size_t payload_bytes) {
  return key_bytes + payload_bytes + 128;
}

// One row of the journal.
struct Record {
  StreamId stream = StreamId::kInvalid;
  Position position = Position::kBeforeFirst;
  Tx tx = Tx::kBeforeFirst;
  std::string key;  // Empty for an unkeyed record.
  // The position of the key's record before this one, which compaction may have removed. It is
  // kBeforeFirst if the key is new, or was removed before.
  Position previous = Position::kBeforeFirst;
  std::uint16_t flags = 0;         // The bits of RecordFlag.
  Timestamp at;                    // The time of the write by the store's clock. It never falls.
  std::uint64_t checksum = 0;      // It covers the fields above and the payload.
  Digest digest = Digest::kEmpty;  // It covers the stream up to this record.
  Payload payload;                 // Your bytes, which Halo does not interpret.
  // It is that of the record's write, and no part of the row. Only subscribers, jobs and History
  // get it.
  Metadata metadata = {};
};

enum RecordFlag : std::uint16_t {
  // The record removes its key: no state is left of it.
  kTombstone = 1,
  // The record was committed without its audit entry, which follows later.
  kAuditOwed = 2,
  // A Store marks each record with its stream's kind (engine/table.h). Events are never compacted.
  kEventRecord = 4,
  kStateRecord = 8,
  // Postgres gave the record its position, its `tx` and its time, and so also computed its hashes.
  kPlaced = 16,
  // The stream Store::MetadataLog has a record with the same `tx`.
  kHasMetadata = 32,
};

// Private to Halo: what compaction has left of a stream. Of the rows at or below `position`, only
// the newest of each key remains, and none of a removed key. Their number and the sum of their
// checksums prove that none is missing and none was put in. The row at `position` always remains.
struct Floor {
  Position position = Position::kBeforeFirst;  // kBeforeFirst: nothing was compacted.
  Digest digest = Digest::kEmpty;              // Of the row at `position`.
  std::uint64_t rows = 0;                      // That remain at or below it.
  std::uint64_t sum = 0;                       // Of their checksums, modulo 2^64.
  friend bool operator==(const Floor&, const Floor&) = default;
};

// Private to Halo: where a stream ends.
struct StreamTail {
  StreamId stream = StreamId::kInvalid;
  Position position = Position::kBeforeFirst;
  Tx tx = Tx::kBeforeFirst;
  Timestamp at;
  Digest digest = Digest::kEmpty;
  Floor floor;
  Payload last_payload;  // Of chained streams only.
};

}  // namespace engine::inline libhalo
