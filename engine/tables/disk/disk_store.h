// DiskStore is the sorted store of keys and values in which a stream's rows lie on the local disk.
// engine/rocksdb implements it. It is only a cache of the journal.

#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

namespace engine::inline libhalo {

enum class DiskFault {
  kOutage,  // The files are whole, so opening them again may help.
  kDamage,  // Only emptying the folder helps.
  kClosed,  // The store has been closed since the snapshot was taken.
};

// Returns kUnavailable with a mark, so that nobody takes it for the error of a table's function.
// All calls in this file fail with such errors.
absl::Status DiskFaultError(DiskFault fault, std::string_view why);
std::optional<DiskFault> DiskFaultOf(const absl::Status& status);
inline bool IsDiskFault(const absl::Status& status) {
  return DiskFaultOf(status).has_value();
}

// The keys from `begin` on that come before `end`.
struct KeyInterval {
  bool empty() const { return begin >= end; }

  std::string begin;
  std::string end;
};

struct DiskScan {
  bool descending = false;
  bool has_one_filter_key = false;  // All its keys have the same FilterKeyOf, which is not empty.
  bool fills_cache = true;
  // Optional. Whenever the scan has passed kLongGap removed keys in a row, it adds how many keys it
  // had visited before them.
  std::vector<std::size_t>* long_gaps = nullptr;
};
inline constexpr std::size_t kLongGap = 32;

// Immutable and thread-safe. Its calls block.
class DiskSnapshot {
 public:
  // It must not block, because closing the store waits for it. It returns whether the scan goes on.
  using Visit = absl::FunctionRef<bool(std::string_view key, std::string_view value)>;

  virtual ~DiskSnapshot() = default;
  virtual absl::StatusOr<std::optional<std::string>> Get(std::string_view key) const = 0;
  virtual absl::Status Scan(const KeyInterval& keys, DiskScan how, Visit visit) const = 0;
};

struct DiskChange {
  // kRemoveOnce is for a key that has been put only once since it was last missing.
  enum class Kind { kPut, kRemove, kRemoveOnce };

  Kind kind;
  std::string key;
  std::string value = {};
};
// It grows without a copy, and shrinks while it is written.
using DiskBatch = std::deque<DiskChange>;

// One thread at a time. Its calls block. Destruction closes it without waiting for its snapshots,
// whose calls then fail.
class DiskStore {
 public:
  virtual ~DiskStore() = default;

  virtual std::shared_ptr<const DiskSnapshot> Snapshot() = 0;
  // Makes all changes or none, and they outlast the process. After an error, close the store.
  virtual absl::Status Write(DiskBatch batch) = 0;
  virtual std::uint64_t file_bytes() const = 0;
};

}  // namespace engine::inline libhalo
