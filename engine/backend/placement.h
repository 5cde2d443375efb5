// A placed transaction lets the database number and date its rows. It commits in one round trip if
// nothing that it has read has changed, whatever else other processes have written
// (docs/internals/placed-writes.md).

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// What a batch has read and changed, in terms that a database can compare.
struct Dependencies {
  // Each begins with the four bytes of its stream's number, the highest first. A key that has
  // only those stands for the whole stream.
  std::set<std::string> read_keys = {};
  std::set<std::string> read_prefixes = {};

  // A database cannot tell which keys a row has in an index or a derived table. So each writer
  // stores hashes of those that it changes, which are called facts.
  std::set<StreamId> model_streams = {};  // The batch has read such a model of these streams.
  std::set<std::int32_t> read_facts = {};
  std::set<std::int32_t> changed_facts = {};
  // Only writers with the same number compute the same facts. It is zero if there are no models.
  std::uint64_t declarations = 0;
};

// The rows and answers are numbered as if they followed the view that `assumed.after` ends.
struct Placing {
  std::span<const Record> rows;
  std::span<const KeptAnswer> answers;
  const Question& assumed;  // None of its answers may be kept. It has no fences.
  Tx view_tx;
  const Dependencies& dependencies;
};

struct PlacedOutcome {
  CommitOutcome commit;
  // The journal's last `tx`, the news up to it, and the answers that are kept. All of that is
  // durable. It is set with kCommitted, and with kFailed if a try on the news may succeed.
  std::optional<LockedState> found = {};
  // With kFailed, it says that the call expired while it waited for its turn. That shows no
  // conflict, and no fault of the store.
  bool is_late = false;
};

// One thread. Dropping it before Commit leaves no trace.
class PlacedTransaction {
 public:
  virtual ~PlacedTransaction() = default;

  // Only this incarnation of the store commits the transaction.
  virtual const Origin& origin() const = 0;

  // Blocks at most until the deadline. Without rows, kCommitted says that the reads were current.
  virtual PlacedOutcome Commit(const Placing& placing, Deadline deadline) = 0;

  // After the outcome kUnknown, it returns the last `tx` of the rows once they are durable, or
  // nothing if they never will be. Fails with kOutOfRange if that can no longer be told. After any
  // other error, ask again. It takes the journal's lock, and blocks at most until the deadline.
  virtual absl::StatusOr<std::optional<Tx>> Resolve(Deadline deadline) = 0;
};

}  // namespace engine::inline libhalo
