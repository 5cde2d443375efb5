// Store is the whole engine as one object: it commits, catches up, rebuilds after a restore,
// compacts, and elects leaders. engine/examples/ledger.cc is a complete program, and
// docs/embedding.md the manual.
//
// Calls block. While the database is away or the state is being rebuilt, they try again until
// StoreOptions::timeout. Unless a call says otherwise, it fails with
//   kUnavailable, kDeadlineExceeded  the timeout has passed; nothing was written
//   kResourceExhausted               too many calls wait; nothing was written
//   kDataLoss                        a record is damaged, or a table's function refused it
//   kInvalidArgument                 a stream was not given to Open, or a limit is exceeded
//   kFailedPrecondition              it was called from the function of a write or a table
// An exception from one of your functions becomes kInternal, with its message.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/audit_chain.h"
#include "engine/base/log_sink.h"
#include "engine/base/status_macros.h"
#include "engine/elector.h"
#include "engine/postgres/postgres.h"
#include "engine/table.h"
#include "engine/view.h"

namespace engine {

// These three are private to Halo.
class Runtime;
struct RuntimeSetup;
class StoreCore;

struct StoreOptions {
  Duration timeout = std::chrono::seconds(30);  // For each call but Open; at most a day.
  // A dead leader is replaced after this long. It must be the same in all processes.
  Duration lease_ttl = std::chrono::seconds(15);
  Duration compaction_interval = std::chrono::minutes(1);
  // Compaction pauses after downtime or a jump of the clock, unless this is the current time.
  std::optional<Timestamp> confirmed_time = {};
  // A directory of this process alone, whose snapshots shorten the next Open. Every table then
  // needs a StateCodec.
  std::string snapshot_dir = {};
  bool migrate = true;  // Whether Open creates and upgrades the tables in Postgres.
  engine::postgres::Options postgres = {};  // Open sets `url`.
  // If it is set and the store has another Store::Id, or none, Open fails with kFailedPrecondition.
  // Later, reads and writes of tables fail with kUnavailable until that store is back.
  std::string expect_store = {};
  // Whether Open skips the replaced records of StateTables, and verifies a long audit log in the
  // background (docs/checkpoints.md).
  bool use_checkpoints = true;
};

// A place in one stream's history. The default one lies before the first record.
class Checkpoint {
 public:
  Checkpoint() = default;
  static Checkpoint After(const Record& record) { return {record.position, record.digest}; }
  Checkpoint(Position position, Digest digest) : position_(position), digest_(digest) {}

  // Parse reads what ToString returned, also as a line of a file. It fails with kInvalidArgument.
  std::string ToString() const;
  static absl::StatusOr<Checkpoint> Parse(std::string_view text);

  Position position() const { return position_; }
  Digest digest() const { return digest_; }
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;

 private:
  Position position_ = Position::kBeforeFirst;
  Digest digest_ = Digest::kEmpty;
};

// The state of all tables at one transaction. A write depends on everything that it reads here,
// also on keys that it finds missing. One thread; never blocks. The reader and its pointers are
// valid until the function that got it returns.
class Reader {
 public:
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  virtual ~Reader() = default;

  // Returns null for a missing key.
  template <class State>
  const State* Find(const Table<State>& table, std::string_view key) const {
    return static_cast<const State*>(FindState(table, key));
  }
  // Returns State() for a missing key.
  template <class State>
  State Get(const Table<State>& table, std::string_view key) const {
    const State* state = Find(table, key);
    return state == nullptr ? State() : *state;
  }
  // Calls `visit(std::string_view key, const State&)` for each key with the prefix, in byte order.
  template <class State, class Visit>
  void ForEach(const Table<State>& table, std::string_view prefix, Visit visit) const {
    VisitStates(table, prefix, [&visit](std::string_view key, const void* state) {
      visit(key, *static_cast<const State*>(state));
    });
  }

  // Returns an opaque number that differs after each change of the key, also across a restore, or
  // 0 for a missing key. Compare it in a later write to make that depend on this read.
  virtual std::uint64_t Version(const Stream& table, std::string_view key) const = 0;
  // A subscription from this checkpoint gets exactly the records that this state lacks.
  virtual Checkpoint End(const Stream& stream) const = 0;
  // Returns the store's clock in a write, and this machine's in a read.
  virtual Timestamp now() const = 0;

 protected:
  using StateVisitor = std::function<void(std::string_view key, const void* state)>;
  Reader() = default;

 private:
  virtual const void* FindState(const Stream& table, std::string_view key) const = 0;
  virtual void VisitStates(const Stream& table, std::string_view prefix,
                           const StateVisitor& visit) const = 0;
};

// The records to commit together, or why the write is refused. An OK status means no changes.
struct Decision : absl::StatusOr<Changes> {
  // NOLINTBEGIN(google-explicit-constructor): The function of a write returns any of these.
  Decision(Changes changes = {}) : StatusOr(std::move(changes)) {}
  Decision(StatusOr changes) : StatusOr(std::move(changes)) {}
  Decision(const absl::Status& status)
      : StatusOr(status.ok() ? StatusOr(Changes()) : StatusOr(status)) {}
  // NOLINTEND(google-explicit-constructor)
};

struct WriteOptions {
  // Of the writes with one key, at most one commits within kAnswerLifetime. The later ones get its
  // result, or kAlreadyExists if their `request` differs. A refusal does not use the key up.
  std::string retry_key = {};
  std::string request = {};
  // Commits with the records, in the hash chain Store::AuditLog(). No records, no entry.
  std::optional<AuditDraft> audit = {};
  // The write fails as IsFenced once that term has ended.
  std::optional<Fence> fence = {};
};

struct WriteResult {
  Tx tx = Tx::kBeforeFirst;  // It stays so if there was nothing to write.
  bool is_repeated = false;  // An earlier write with the retry key has committed, in `tx`.
};

// Whether a subscription has failed because the store no longer has the history that it delivered.
bool IsHistoryChanged(const absl::Status& status);

// Delivers one stream's records in order, without gaps. One thread. It keeps its store open.
class Subscription {
 public:
  // Returns the next records, at most 1,000. It returns none if none commits within `wait`.
  //
  // Fails with kAborted and IsHistoryChanged if the checkpoint is not in the store's history, as
  // after a restore, and with kOutOfRange if compaction has passed it. Subscribe anew then. No
  // failure moves the checkpoint, so call it again after any other.
  absl::StatusOr<std::vector<Record>> Next(Duration wait = Duration::zero());

  // Lies after the last record that Next returned.
  const Checkpoint& checkpoint() const { return checkpoint_; }

 private:
  friend class Store;
  Subscription(std::shared_ptr<StoreCore> core, Stream stream, Checkpoint after)
      : core_(std::move(core)), stream_(std::move(stream)), checkpoint_(after) {}

  std::shared_ptr<StoreCore> core_;
  Stream stream_;
  Checkpoint checkpoint_;
};

// Work that one process at a time does, under a lease. Thread-safe. It keeps its store open.
// Destruction ends the term, waits for the work, and releases the lease.
class Job {
 public:
  virtual ~Job() = default;
  virtual bool is_leading() const = 0;
  // Returns how the last attempt in this process ended. Failures are logged too.
  virtual absl::Status status() const = 0;
};

// Thread-safe.
class Store {
 public:
  // Opens or creates a store, and replays it. `where` is a Postgres URL or connection string, which
  // any number of processes share, or a directory, which one process holds, or `:memory:`.
  //
  // Fails as the backend's Open does, with kInvalidArgument for faulty streams or options, and with
  // kFailedPrecondition if the store has only other streams. Fails with kDataLoss if a stream is
  // damaged, or holds events and is declared with states, or the reverse.
  static absl::StatusOr<std::unique_ptr<Store>> Open(const std::string& where,
                                                     std::vector<Stream> streams,
                                                     const StoreOptions& options = {});
  // The same on a backend of your own.
  using OpenBackend = std::function<absl::StatusOr<std::shared_ptr<Engine>>(const Catalogue&)>;
  static absl::StatusOr<std::unique_ptr<Store>> Open(const OpenBackend& open,
                                                     std::vector<Stream> streams,
                                                     const StoreOptions& options = {});

  // Runs `decide` on the newest state and commits its changes, as if no other write ran at that
  // time. Its error is returned unchanged, and writes nothing. It runs on the store's thread and
  // may run several times, so it must not block, call a store, or have side effects.
  //
  // Only kUnknown leaves open whether the write has committed. With a retry key it can be repeated.
  using Decide = std::function<Decision(const Reader& state)>;
  [[nodiscard]] absl::StatusOr<WriteResult> Write(const Decide& decide,
                                                  const WriteOptions& options = {});

  // Runs `read` once, on this thread. By default it sees every write that any process has
  // acknowledged before the call.
  [[nodiscard]] absl::Status Read(const std::function<void(const Reader& state)>& read,
                                  Freshness freshness = Freshness::kLatest);
  // Returns one key's state, or State() for a missing key.
  template <class State>
  absl::StatusOr<State> Read(const Table<State>& table, std::string_view key,
                             Freshness freshness = Freshness::kLatest) {
    State state = State();
    RETURN_IF_ERROR(Read([&](const Reader& reader) { state = reader.Get(table, key); }, freshness));
    return state;
  }

  // Returns the key's newest `limit` records, oldest first, and reads no others. For a StateTable
  // they go back only to the key's last removal, and as far as compaction has left them.
  absl::StatusOr<std::vector<Record>> History(const Stream& table, std::string_view key,
                                              std::size_t limit = SIZE_MAX);

  // Never blocks; Subscription::Next reports errors.
  [[nodiscard]] Subscription Subscribe(const Stream& stream, Checkpoint after = {});

  // Runs `lead` on a thread of its own whenever this process wins the lease. It must write with
  // `term.fence()`, and return soon after the term has ended. If it returns earlier, the lease is
  // released and contested again. A lease's name is [a-z0-9./-]{1,128}, and not `halo/...`.
  using Lead = std::function<absl::Status(Term& term)>;
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunAsLeader(const std::string& lease,
                                                                 Lead lead);

  // Passes each event of the stream to `react`, in the process that holds the lease `NAME/STREAM`.
  // Its changes commit with a checkpoint, so each event takes effect exactly once, also across
  // crashes and restores. `react` runs as Write's function does, and sees its changes for all
  // earlier events. An event that it refuses is tried again every second, and never skipped.
  using React = std::function<Decision(const Reader& state, const Record& event)>;
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> SubscribeAsLeader(const std::string& name,
                                                                       const Stream& events,
                                                                       React react);

  // Returns the id that the store got with its first write, or an empty text before that. Backups
  // and copies have the same id.
  absl::StatusOr<std::string> Id();

  // Every store has this stream, for Subscribe. DecodeAuditEntry reads its records.
  static const Stream& AuditLog();

  // Halo's server uses these two, with projections of its own. `engine` must outlive the store.
  static absl::StatusOr<std::unique_ptr<Store>> Open(Engine& engine, RuntimeSetup setup);
  Runtime& runtime() const;

 private:
  explicit Store(std::shared_ptr<StoreCore> core) : core_(std::move(core)) {}

  const std::shared_ptr<StoreCore> core_;
};

}  // namespace engine
