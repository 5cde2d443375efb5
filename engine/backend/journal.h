// Journal is the seam for the one ordered history that everything else is folded from.
//
// A stream is a named, densely numbered sequence of records. A transaction appends to any streams
// at once; transactions are numbered densely over the whole journal (`tx`), and at most one of
// them is open in the world at any time: `Begin` takes the journal's lock. So there is one commit
// order, and a number that names a point of it.
//
// Implementations: engine/memory, engine/sqlite, engine/postgres; tests/conformance holds for all.
// What a row is hashed over: docs/formats/row.md. Why the order holds: docs/journal.md.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "engine/backend/fence.h"
#include "engine/base/clock.h"
#include "engine/base/deadline.h"
#include "engine/base/payload.h"
#include "engine/record.h"

namespace engine::inline libhalo {

// A page of news; larger than any transaction, so that a page always makes progress.
inline constexpr std::size_t kNewsPageBytes = std::size_t{8} << 20;
// The sum of their RowCost.
std::size_t CostOf(std::span<const Record> rows);

// The bytes that a row's checksum is taken over, all integers little-endian:
//   stream u32, position u64, tx u64, key length u32, key, previous u64, flags u16,
//   at i64 (microseconds), payload length u32, payload.
// The audit's cover hash is SHA-256 over the same bytes, row after row.
std::string RowBytes(const Record& record);
// Both hashes depend on the flag kPlaced (docs/reference/formats/row.md).
std::uint64_t RowChecksum(const Record& record);
// Returns the digest of `row`, from its stored checksum and the digest of the row before it.
Digest ChainDigest(Digest before, const Record& row);
// Returns the checksum that a process computes of a row which the database will place. It leaves
// out the position, `previous`, `tx` and the time, and counts the flag kPlaced as set.
std::uint64_t ContentChecksum(const Record& record);
// Returns the XXH3 of both numbers.
Digest CombineHashes(Digest first, std::uint64_t second);

// What a request that came with an idempotency key was answered, kept so that its retry gets the
// same instead of doing it again. Written in the transaction that did it, and pruned by age.
// Only ReplaceAnswers changes it.
struct KeptAnswer {
  std::string key;           // SHA-256: who asked, for what, under which key.
  std::string request;       // SHA-256 of the rest of the request.
  std::string answer;        // Opaque to the engine.
  Tx tx = Tx::kBeforeFirst;  // The transaction that did it.
  Timestamp at;              // Of its rows.
  friend bool operator==(const KeptAnswer&, const KeptAnswer&) = default;
};
inline constexpr std::size_t kAnswerHashBytes = 32;
// What an answer counts for in its transaction.
constexpr std::size_t AnswerCost(std::size_t answer_bytes) {
  return answer_bytes + 128;
}

// How far a reader is in one stream.
struct StreamCursor {
  StreamId stream = StreamId::kInvalid;
  Position position = Position::kBeforeFirst;
  Digest digest = Digest::kEmpty;
  friend bool operator==(const StreamCursor&, const StreamCursor&) = default;
};
// One cursor a stream: a single cursor over all streams would be wrong wherever streams are read
// apart (the audit is). Ascending by stream.
using Cursors = std::vector<StreamCursor>;

// Both ends are included.
struct PositionRange {
  Position first = Position::kBeforeFirst;
  Position last = Position::kBeforeFirst;
  friend bool operator==(const PositionRange&, const PositionRange&) = default;
};

// A floor that deletes nothing: it names the rows that a replay needs (docs/checkpoints.md).
struct StreamCheckpoint {
  StreamId stream = StreamId::kInvalid;
  Floor floor = {};
  std::vector<PositionRange> rows = {};  // Ascending; the last one ends at the floor.
  // The other rows are not replaced ones, so they have to be folded later (Follower::Backfill).
  bool is_partial = false;
  friend bool operator==(const StreamCheckpoint&, const StreamCheckpoint&) = default;
};

// Which life of which store answered. A reply is judged against what was known when it was sent;
// another origin means: compare the digests at all cursors before believing anything.
struct Origin {
  // Postgres: server start, oid of the journal table. Constant in process and on files.
  std::string id;
  friend bool operator==(const Origin&, const Origin&) = default;
};

// What happened in some streams after some cursors: one consistent cut.
struct News {
  Cursors after;             // As asked.
  std::vector<Record> rows;  // Ascending by stream, then position.
  // False: the page was full. Then `rows` holds whole transactions only: all rows of the asked
  // streams up to some transaction. Ask again from there.
  bool complete = true;
  Origin origin;
  // The asked streams whose floor lies above the row that follows the cursor: what is left there is
  // not the whole history, so none of their rows are here. A reader of such a stream has to forget
  // it and read it anew, with Scan.
  std::vector<StreamId> compacted = {};
  // The store's clock after the question was sent and before the cut was taken. A backend inside
  // this process may leave it empty.
  std::optional<Timestamp> clock = {};
  // The server's commits wait for a standby, which may have been promoted in its place. The cut is
  // then known to be the newest only if the server still acknowledges commits (engine/proof.h).
  bool needs_proof = false;
};

// A commit that was sent longer ago than this no longer shows that its server is the primary.
inline constexpr Duration kProofLifetime = std::chrono::seconds(1);

using NewsSink = std::function<absl::Status(const News& news)>;

// What a writer wants to know under the lock.
struct Question {
  Cursors after = {};                     // News of these streams.
  std::vector<std::string> answers = {};  // Keys of answers.
  std::vector<Fence> fences = {};         // Terms that want to write in this transaction.
  // A backend may leave out the last so many of `answers` to save a round trip. If one of those is
  // kept after all, a commit under that key fails with kAborted.
  std::size_t optional_answers = 0;
};

// What a writer sees under the lock.
struct LockedState {
  News news;
  std::vector<StreamTail> tails;         // Every stream of the catalogue, ascending.
  Tx last_tx = Tx::kBeforeFirst;         // The greatest of the journal.
  Timestamp now;                         // Order time: `clock`, or the last row's time if later.
  std::vector<KeptAnswer> answers = {};  // Those that are kept, in no order.
  // One for each fence, in their order: Ok, or FencedError. Where it is Ok nobody else can get
  // that lease before the transaction has ended.
  std::vector<absl::Status> fences = {};
  // The store's clock, read under the lock. If a backend leaves it empty, `now` is used instead.
  std::optional<Timestamp> clock = {};
  // Set if `clock` was read before Read was called: it was read after this time (Clock::SinceBoot).
  std::optional<Duration> read_after = {};
  // The journal may end with a commit that no synchronous standby has. An answer that rests on this
  // state survives a failover only once this transaction has committed, with or without rows.
  bool may_lack_standby = false;
  // The keys of Question::optional_answers may not have been looked up.
  bool lacks_optional_answers = false;
};

// The end of a transaction is never a bool.
struct CommitOutcome {
  enum class Kind {
    kCommitted,  // Durable, and visible to whoever asks from now on.
    kFailed,     // Nothing was written, now or later.
    kUnknown,    // The answer got lost: it may be durable, now or in a moment. Settle it under
                 // the lock (engine/write/batch_end.h); never try again blindly.
  };
  Kind kind = Kind::kFailed;
  absl::Status why;  // Ok exactly when kCommitted.
};

// These two are in engine/backend/placement.h.
struct Dependencies;
class PlacedTransaction;

// An open transaction: it holds the journal's lock from `Begin` until it commits or is dropped.
// Dropping it rolls it back and leaves no trace.
//
// One thread. Every call may block on the store, at most until the deadline given to `Begin`, and
// Commit until its own if that is earlier.
class Transaction {
 public:
  virtual ~Transaction() = default;

  // News, all tails, the time, answers and fences, as one cut under the lock. Called at most once.
  // If `news.complete` is false the delta was larger than a page: drop the transaction, catch up
  // without the lock and begin again.
  //
  // A fence is judged after its lease was locked for the rest of the transaction, on the clock as
  // it is then.
  virtual absl::StatusOr<LockedState> Read(const Question& question) = 0;

  // Hands over the rows of the transaction, finished: positions follow the tails, one new `tx`
  // (or several in a row, for Proposal::shares_commit), checksums and digests set; and the answers
  // to keep with them, under keys that Read was asked about and did not find. Called at most once.
  // A backend may send them only with `Commit`, so errors of the store can come from there.
  // REQUIRES: Read was called.
  //
  // Fails as CheckAppend (engine/append_check.h) does: kInvalidArgument over a limit, kAborted for
  // rows that do not follow the tails that Read showed. Nothing was written then.
  virtual absl::Status Append(std::vector<Record> rows, std::vector<KeptAnswer> answers) = 0;

  // Lets the commit store what its rows change, so that placed transactions need not conflict with
  // them. `dependencies` must outlive the commit.
  virtual void NoteChanges(const Dependencies& /*dependencies*/) {}

  // Ends the transaction, whatever the outcome. Call nothing after it. What the store has not begun
  // to write by `deadline` is not written, also when the request for it is still on its way then:
  // kFailed with kDeadlineExceeded, or kUnknown when the answer was waited for until then.
  virtual CommitOutcome Commit(Deadline deadline) = 0;
};

struct OptimisticOutcome {
  CommitOutcome commit;
  // Set with kFailed if another optimistic transaction may succeed: what was true under the lock.
  // All fences held then.
  std::optional<LockedState> found = {};
};

// A transaction that is decided before it has the lock, on the guess that the journal still ends
// where this process last saw it end. That saves waiting for Begin and Read. Dropping it leaves no
// trace. One thread.
class OptimisticTransaction {
 public:
  virtual ~OptimisticTransaction() = default;

  // Returns the state that the guess assumes, without news, answers or fences. `clock` is not
  // before the store's clock at the start of this transaction, and not after it at the commit.
  virtual const LockedState& expected() const = 0;
  // The transaction cannot commit if it gets the lock after this time on the store's clock.
  virtual Timestamp expires() const = 0;

  // Takes the lock, and commits `rows` and `answers` if the guess is right, the fences of `assumed`
  // hold and none of its answers is kept. Otherwise the outcome is kFailed, and the cursors of
  // `assumed` say which news to return. Without rows, kCommitted says that all this was true under
  // the lock, and that the synchronous standbys have that state.
  // Calls `meanwhile` before it waits for the store.
  virtual OptimisticOutcome CommitIf(const Question& assumed, std::span<const Record> rows,
                                     std::span<const KeptAnswer> answers, Deadline deadline,
                                     const std::function<void()>& meanwhile) = 0;
};

struct ScanOptions {
  Cursors after;                   // The streams to read, and from where.
  std::optional<Tx> through = {};  // Stop after this transaction.
  // Called once, before the first row, with where all streams end in the cut that is scanned, and
  // their floors: rows at or below a floor have gaps. An error ends the scan with it.
  std::function<absl::Status(std::span<const StreamTail> tails)> on_tails = {};
  // If it is set, a backend may report here that it cannot read the rest of a stream, and go on
  // with the others. The caller then checks the rows' checksums itself.
  std::function<void(StreamId stream, const absl::Status& why)> on_damage = {};
  // If it is set, a backend may call it after `on_tails` and leave out the rows before and between
  // these ranges. They ascend, and lie between the stream's cursor and its tail.
  std::function<std::span<const PositionRange>(StreamId stream)> needed = {};

  // A scan that stops at a transaction leaves nothing out.
  std::span<const PositionRange> NeededOf(StreamId stream) const {
    return needed && !through ? needed(stream) : std::span<const PositionRange>();
  }
};
// Takes the next rows of a scan; an error ends the scan with it.
using RowSink = std::function<absl::Status(std::span<const Record> rows)>;

struct RowKey {
  Position position = Position::kBeforeFirst;
  std::string key;
};
// One step of compaction; engine/compactor.h makes them.
struct CompactionStep {
  StreamId stream = StreamId::kInvalid;
  Floor from;                            // The floor as it is.
  Position to = Position::kBeforeFirst;  // Where it shall be; the stream goes on above.
  Digest digest = Digest::kEmpty;        // Of the row at `to`.
  std::uint64_t rows = 0;                // Behind `from`, up to `to`, and
  std::uint64_t sum = 0;                 // the sum of their checksums.
  std::vector<RowKey> remove;            // Ascending, each once; all below `to`.
};

// News that was asked for while nobody's thread waits (a flight of an event loop). One thread at a
// time; never blocks. Destroy it before the journal; unanswered it leaves nothing behind.
class PendingNews {
 public:
  virtual ~PendingNews() = default;
  // Poll may have more to say whenever it can be read. Stays open as long as this is there.
  virtual int descriptor() const = 0;
  // The answer, as ReadAfter's, or nothing yet. Not called again after an answer.
  virtual std::optional<absl::StatusOr<News>> Poll() = 0;
};

// Thread-safe. Calls block on the store, at most until their deadline.
//
// Unless said otherwise calls fail with
//   kUnavailable       the store could not be asked; nothing is known, nothing was written
//   kDeadlineExceeded  likewise, and the deadline has passed
//   kDataLoss          the store answered with rows that cannot be right; the message names
//                      stream and position
class Journal {
 public:
  virtual ~Journal() = default;

  virtual const Catalogue& catalogue() const = 0;

  // Waits for the journal's lock and opens a transaction.
  virtual absl::StatusOr<std::unique_ptr<Transaction>> Begin(Deadline deadline) = 0;

  // The same for a caller that will probably ask `question`. A backend may then read the answer in
  // the round trip of the lock; LockedState::read_after tells of that.
  virtual absl::StatusOr<std::unique_ptr<Transaction>> BeginAsking(const Question& /*question*/,
                                                                   Deadline deadline) {
    return Begin(deadline);
  }

  // Returns null unless the guess is likely to be right; call Begin in that case. Never blocks.
  virtual std::unique_ptr<OptimisticTransaction> BeginOptimistic() { return nullptr; }

  // Returns null if the backend cannot place rows, or not at this moment. Never blocks.
  virtual std::unique_ptr<PlacedTransaction> BeginPlaced();

  // Removes up to about `limit` rows that placed transactions no longer need, and returns their
  // number, or `limit` if there may be more.
  virtual absl::StatusOr<int> SweepPlacements(int /*limit*/, Deadline /*deadline*/) { return 0; }

  // The news after `after` from a snapshot taken after this call began (a flight).
  virtual absl::StatusOr<News> ReadAfter(const Cursors& after, Deadline deadline) = 0;
  // The same without waiting, if that can be had right now: the question is sent when this returns.
  // Null: it cannot, call ReadAfter.
  virtual std::unique_ptr<PendingNews> AskAfter(const Cursors& after) {
    static_cast<void>(after);
    return nullptr;
  }

  // The same for a caller that goes on with ReadBacklog: if it is far behind, the answer may be an
  // incomplete page without rows.
  virtual std::unique_ptr<PendingNews> AskAfterUnlessFarBehind(const Cursors& after) {
    return AskAfter(after);
  }

  // Hands a long backlog to `sink` while it arrives, as incomplete pages that follow each other.
  // It may end early or hand over nothing, so call ReadAfter next. An error of `sink` ends it.
  virtual absl::Status ReadBacklog(const Cursors& /*after*/, const NewsSink& /*sink*/,
                                   Deadline /*deadline*/) {
    return absl::OkStatus();
  }

  // Up to `limit` rows of one stream from `from` on, oldest first; fewer at the end and when the
  // page is full, but at least one if there is one. At or below the stream's floor there are gaps.
  // REQUIRES: limit > 0.
  virtual absl::StatusOr<std::vector<Record>> ReadStream(StreamId stream, Position from, int limit,
                                                         Deadline deadline) = 0;

  // Returns the row at `newest` and those that `previous` leads to, newest first. It stops after
  // `limit` rows, when the page is full, and at a missing row. REQUIRES: limit > 0.
  virtual absl::StatusOr<std::vector<Record>> ReadKeyHistory(StreamId stream, Position newest,
                                                             int limit, Deadline deadline);

  // Where every stream of the catalogue ends, as one cut.
  virtual absl::StatusOr<std::vector<StreamTail>> Tails(Deadline deadline) = 0;

  // Hands all rows after the cursors to `sink`, from one cut of the journal: each stream in the
  // order of its positions, the streams interleaved or one after another as suits the store.
  virtual absl::Status Scan(const ScanOptions& options, const RowSink& sink, Deadline deadline) = 0;

  // Forgets up to `limit` kept answers that are older than `age` on the store's clock, the oldest
  // first; how many. Takes no lock that a transaction waits for. REQUIRES: limit > 0.
  virtual absl::StatusOr<int> PruneAnswers(Duration age, int limit, Deadline deadline) = 0;

  // Gives up to `limit` kept answers of the times `from` to `until` the bytes of `answer`, the
  // oldest first, and keeps their keys. It skips those that have these bytes already. Returns the
  // times of those that it changed, in any order. REQUIRES: limit > 0.
  virtual absl::StatusOr<std::vector<Timestamp>> ReplaceAnswers(Timestamp from, Timestamp until,
                                                                const std::string& answer,
                                                                int limit, Deadline deadline);

  // Raises a stream's floor and removes rows, all or nothing; returns the new floor. Takes no lock
  // that appends or readers wait for: rows at or below the floor are news to nobody.
  //
  // Fails as CheckCompaction (engine/compaction_check.h) does, and with kDataLoss when a row that
  // is to be removed is not there under its key. Nothing was changed then.
  virtual absl::StatusOr<Floor> Compact(const CompactionStep& step, Deadline deadline) = 0;
};

}  // namespace engine::inline libhalo
