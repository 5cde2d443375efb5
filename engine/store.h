// Store is the whole engine as one object: it commits, catches up, rebuilds after a restore,
// compacts, and elects leaders. engine/examples/ledger.cc is a complete program, and
// docs/library/embedding.md the manual.
//
// Calls block, except those that end in Async. While the database is away or the state is being
// rebuilt, they try again until their timeout. Unless a call says otherwise, it fails with
//   kUnavailable, kDeadlineExceeded  the timeout has passed; nothing was written
//   kCancelled                       the store has been stopped; nothing was written
//   kResourceExhausted               too many calls wait, or memory ran out; nothing was written
//   kDataLoss                        a record is damaged, or a table's function refused it
//   kInvalidArgument                 a stream was not given to Open, or a limit is exceeded
//   kFailedPrecondition              it was called from the function of a write or a table
// An exception from one of your functions becomes kInternal, with its message.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include "engine/audit.h"
#include "engine/base/log_sink.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/call_hook.h"
#include "engine/health.h"
#include "engine/job.h"
#include "engine/outcome.h"
#include "engine/person_keys.h"
#include "engine/postgres/options.h"
#include "engine/read_options.h"
#include "engine/reader.h"
#include "engine/subscription.h"
#include "engine/table.h"
#include "engine/term.h"

namespace engine::inline libhalo {

// These two are private to Halo.
class StoreCore;
struct DiskTables;

struct StoreOptions {
  Duration timeout = std::chrono::seconds(30);  // For each call but Open; at most a day.
  // A dead leader is replaced after this long. It must be the same in all processes.
  Duration lease_ttl = std::chrono::seconds(15);
  Duration compaction_interval = std::chrono::minutes(1);
  // Compaction pauses after downtime or a jump of the clock, unless this is the current time.
  std::optional<Timestamp> confirmed_time = {};
  // A directory of this process alone, whose snapshots shorten the next Open of the same build, and
  // name the store. Every table then needs a StateCodec, and states that can be compared. With
  // `:memory:`, nothing is left in it.
  std::string snapshot_dir = {};
  bool migrate = true;  // Whether Open creates and upgrades the tables in Postgres.
  engine::postgres::Options postgres = {};  // Open sets `url`.
  // A process keeps to one Store::Id: this one, or else the first that it sees in its snapshots or
  // in the store. If the store has another id or none, Open fails with kFailedPrecondition. Later,
  // calls fail with kUnavailable until that store is back.
  std::string expect_store = {};
  // Whether Open skips the replaced records of StateTables, and verifies a long audit log in the
  // background (docs/internals/checkpoints.md).
  bool use_checkpoints = true;
  // This many Async calls can be in flight. One more fails at once with kResourceExhausted.
  std::size_t max_calls = 16'384;
  // If a table's function refuses a stored record, only the calls that use that record's key, or an
  // index or derived table of that table, fail with kDataLoss. Otherwise all calls do. No snapshot
  // is saved while a key is stopped.
  bool stops_only_bad_keys = true;
  // A store has one clock, for its records, Reader::now, AsOf::Ago and its retentions. On Postgres
  // that is the database's. Otherwise it is this one, such as a test's, or else the machine's. It
  // must outlive the store. Leases go by it too. Advance its Now and its SinceBoot together, or
  // compaction takes the step for a jump of the clock, and pauses.
  const Clock* clock = nullptr;
  // The streams whose rows lie in `snapshot_dir`, and not all in memory (engine/on_disk.h).
  std::shared_ptr<const DiskTables> on_disk = {};
  // The number of this release of your program, for Reader::oldest_release. Later releases have
  // higher ones. A program without a number counts as release 0, but is never retired.
  std::uint32_t release = 0;
  // A release is retired once only newer ones have run for so long. It cannot open the store then,
  // and a process of it that still runs fails all calls with kUnavailable.
  Duration rollback_time = std::chrono::hours(24);
  CallHook on_call = {};  // It learns of the start and the end of each call.
};

// A point of the past. It includes the writes that were made up to a time, by the store's clock, or
// up to and with a transaction. A point in the future is the present.
class AsOf {
 public:
  // NOLINTBEGIN(google-explicit-constructor): a caller passes either.
  AsOf(Timestamp time) : time_(time) {}
  AsOf(Tx tx) : tx_(tx) {}
  // NOLINTEND(google-explicit-constructor)
  // The first call that gets this point, or a copy of it, fixes its time. So all see the same past.
  static AsOf Ago(Duration age);

  // These two are private to Halo. The second needs a point that the first has returned.
  AsOf At(Timestamp now) const;
  bool Includes(const Record& record) const { return tx_ ? record.tx <= *tx_ : record.at <= time_; }

 private:
  struct Age;

  Timestamp time_ = {};
  std::optional<Tx> tx_;
  std::shared_ptr<Age> age_;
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
  // The store commits only one write with this key and tenant within kAnswerLifetime. A later one
  // gets its result, or kAlreadyExists if the `request` differs. A refusal leaves the key unused.
  std::string retry_key = {};
  // A retry key needs this. It has all that the caller asked for, such as the request's body or the
  // call's arguments. The store keeps a SHA-256 of it, and one of the key and the tenant.
  std::string request = {};
  // Commits with the records, in the hash chain Store::AuditLog(). No records, no entry.
  std::optional<AuditDraft> audit = {};
  // The write fails as IsFenced once that term has ended. On the thread of a leader's function or
  // an outbox's, the default is that leader's term.
  std::optional<Fence> fence = {};
  std::optional<Duration> timeout = {};  // It replaces StoreOptions::timeout.
  // The waiting writes of different tenants take turns, and each tenant has its own retry keys.
  std::string tenant = {};
  // It is stored once, if the write has records. Store::Open must have got Store::MetadataLog().
  Metadata metadata = {};
};

struct WriteResult {
  // The write's own number. Without changes, it is that of the state which the write has seen.
  Tx tx = Tx::kBeforeFirst;
  bool is_repeated = false;  // An earlier write with the retry key has committed, in `tx`.
  bool has_changes = true;
};

// A function of Execute that has no result gives its caller what Write does.
template <std::convertible_to<Decision> Returned>
struct ResultOfOutcome<Returned> {
  using Type = WriteResult;
};

// Private to Halo: a write without the type of its result.
struct TypelessWrite {
  std::function<Decision(const Reader&)> decide;
  bool has_result = false;
  // These two are empty if the result has no codec. Only an optional result can be missing.
  std::function<std::optional<std::string>()> save_result = {};
  std::function<absl::Status(std::optional<std::string_view>)> load_result = {};
  bool is_result_optional = false;
};

// Thread-safe. Destruction closes the store, unless a subscription or a job keeps it open. Closing
// ends the calls in flight as Stop does.
class Store {
 public:
  // Each Async call runs its callback exactly once, also if it is refused or the store stops. All
  // callbacks run on one thread of the store, so a slow one delays the others. Calls that are in
  // flight together can commit and end in any order. A callback never runs inside the call that
  // began it, and the store logs its exceptions.
  template <class Result>
  using Callback = absl::AnyInvocable<void(Result)>;
  // The type of the result in the Outcome that a function returns, or WriteResult for a Decision.
  template <class Function>
  using ResultOf = typename ResultOfOutcome<std::invoke_result_t<Function&, const Reader&>>::Type;

  // Opens or creates a store, and replays it. `where` is a Postgres URL or connection string, which
  // any number of processes share, or a directory, which one process holds, or `:memory:`.
  // `streams` may include indexes and derived tables (engine/read_models.h).
  //
  // Fails as the backend's Open does, with kInvalidArgument for faulty streams or options, and with
  // kFailedPrecondition if the store has only other streams or this release is retired. Fails with
  // kDataLoss if a stream is damaged, or holds events and is declared with states, or the reverse.
  static absl::StatusOr<std::unique_ptr<Store>> Open(const std::string& where,
                                                     std::vector<Stream> streams,
                                                     const StoreOptions& options = {});

  // Runs `decide` on the newest state and commits its changes, as if no other write ran at that
  // time. Its error is returned unchanged, and writes nothing. It runs on the store's thread and
  // may run several times, so it must not block, call a store, or have side effects.
  //
  // Only kUnknown leaves open whether the write has committed. With a retry key it can be repeated.
  // A write can take a quarter of a second longer than its timeout, to find out whether it has
  // committed.
  using Decide = std::function<Decision(const Reader& state)>;
  [[nodiscard]] absl::StatusOr<WriteResult> Write(const Decide& decide,
                                                  const WriteOptions& options = {});
  void WriteAsync(Decide decide, const WriteOptions& options,
                  Callback<absl::StatusOr<WriteResult>> done);

  // Works as Write, but `decide` returns an Outcome, or a StatusOr of one, and the caller gets its
  // result. A retry gets the result of the call that committed, which needs a ResultCodec. An
  // outcome without changes stores nothing. If that call had no result, the retry fails with
  // kAlreadyExists, unless its result is a std::optional. With a Decision, this is Write.
  template <class Function>
  [[nodiscard]] absl::StatusOr<ResultOf<Function>> Execute(Function decide,
                                                           const WriteOptions& options = {}) {
    if constexpr (std::is_invocable_r_v<Decision, Function&, const Reader&>) {
      return Write(std::move(decide), options);
    } else {
      absl::StatusOr<ResultOf<Function>> result;
      HALO_RETURN_IF_ERROR(Commit(WithoutType(std::move(decide), result), options).status());
      return result;
    }
  }
  template <class Function>
  void ExecuteAsync(Function decide, const WriteOptions& options,
                    Callback<absl::StatusOr<ResultOf<Function>>> done) {
    if constexpr (std::is_invocable_r_v<Decision, Function&, const Reader&>) {
      WriteAsync(std::move(decide), options, std::move(done));
    } else {
      auto result = std::make_unique<absl::StatusOr<ResultOf<Function>>>();
      TypelessWrite write = WithoutType(std::move(decide), *result);
      CommitAsync(std::move(write), options,
                  [result = std::move(result),
                   done = std::move(done)](const absl::StatusOr<WriteResult>& written) mutable {
                    written.ok() ? done(std::move(*result)) : done(written.status());
                  });
    }
  }

  // Runs `read` once, on this thread. By default it sees every write that any process has
  // acknowledged before the call. If the call fails, `read` may have run and seen missing keys, so
  // discard what it has found. If `read` returns an error, so does the call.
  [[nodiscard]] absl::Status Read(const ReadFunction& read, const ReadOptions& options = {});
  // Runs `read` on a thread for reads, where others may run at the same time. So it delays no other
  // call. Once it has begun, `done` waits for its end, also beyond the timeout and after Stop.
  void ReadAsync(ReadFunction read, const ReadOptions& options, Callback<absl::Status> done);

  // Works as Read, but returns what `read` returns, unless the read fails. That is a value that
  // does not point into the state, a StatusOr of one, or a Status.
  template <class Function>
  [[nodiscard]] QueryResult<Function> Query(Function read, const ReadOptions& options = {}) {
    QueryResult<Function> result;
    const auto keep = [&](const Reader& state) -> const auto& { return result = read(state); };
    HALO_RETURN_IF_ERROR(Read(keep, options));
    return result;
  }
  template <class Function>
  void QueryAsync(Function read, const ReadOptions& options, Callback<QueryResult<Function>> done) {
    const auto result = std::make_shared<QueryResult<Function>>();
    ReadAsync([read = std::move(read), result](
                  const Reader& state) mutable -> const auto& { return *result = read(state); },
              options,
              [result, done = std::move(done)](const absl::Status& status) mutable {
                done(status.ok() ? std::move(*result) : QueryResult<Function>(status));
              });
  }

  // Returns one key's state, or State() for a missing key.
  template <class State>
  absl::StatusOr<State> Read(const Table<State>& table, std::string_view key,
                             const ReadOptions& options = {}) {
    State state = State();
    const auto read = [&](const Reader& reader) { state = reader.Get(table, key); };
    HALO_RETURN_IF_ERROR(Read(read, options));
    return state;
  }

  // These four are short forms for a read whose options are only a freshness, and perhaps a
  // timeout.
  [[nodiscard]] absl::Status Read(const ReadFunction& read, Freshness freshness,
                                  std::optional<Duration> timeout = {}) {
    return Read(read, {freshness, timeout});
  }
  void ReadAsync(ReadFunction read, Callback<absl::Status> done,
                 Freshness freshness = Freshness::kLatest, std::optional<Duration> timeout = {},
                 const std::stop_token& stop = {}) {
    ReadAsync(std::move(read), {freshness, timeout, stop}, std::move(done));
  }
  template <class Function>
  [[nodiscard]] QueryResult<Function> Query(Function read, Freshness freshness,
                                            std::optional<Duration> timeout = {}) {
    return Query(std::move(read), {freshness, timeout});
  }
  template <class State>
  absl::StatusOr<State> Read(const Table<State>& table, std::string_view key, Freshness freshness,
                             std::optional<Duration> timeout = {}) {
    return Read(table, key, {freshness, timeout});
  }

  // Returns the state that one key had at `point`, or State() if it had none. It folds the key's
  // records again. For a key of a StateTable that was missing then or is now, it reads the table up
  // to the point, and fails with kOutOfRange if that was compacted past it. PastStore
  // (engine/past.h) has all keys, indexes and derived tables. ReadAsOf cannot read a derived table,
  // but still answers for a compacted table's key that has not changed since the point.
  template <class State>
  absl::StatusOr<State> ReadAsOf(const Table<State>& table, std::string_view key, const AsOf& point,
                                 std::optional<Duration> timeout = {}) {
    HALO_ASSIGN_OR_RETURN(const auto state, FoldAsOf(table, key, point, timeout));
    return CopyOf<State>(state);
  }
  template <class State>
  void ReadAsOfAsync(const Table<State>& table, std::string key, const AsOf& point,
                     std::optional<Duration> timeout,
                     std::type_identity_t<Callback<absl::StatusOr<State>>> done) {
    FoldAsOfAsync(table, std::move(key), point, timeout,
                  [done = std::move(done)](const auto& state) mutable {
                    state.ok() ? done(CopyOf<State>(*state)) : done(state.status());
                  });
  }

  // Returns the key's newest `limit` records, oldest first, and reads no others. For a StateTable
  // they go back only to the key's last removal, and as far as compaction has left them.
  absl::StatusOr<std::vector<Record>> History(const Stream& table, std::string_view key,
                                              std::size_t limit = SIZE_MAX,
                                              std::optional<Duration> timeout = {});
  // Returns a page of those records. Fails with kAborted and IsHistoryChanged if `after` is not one
  // of them, as after a restore.
  absl::StatusOr<std::vector<Record>> History(const Stream& table, std::string_view key,
                                              const HistoryOptions& options);
  void HistoryAsync(const Stream& table, std::string key, const HistoryOptions& options,
                    Callback<absl::StatusOr<std::vector<Record>>> done);

  // Never blocks; Subscription::Next reports errors.
  [[nodiscard]] Subscription Subscribe(const Stream& stream, Checkpoint after = {});
  [[nodiscard]] MergedSubscription Subscribe(std::vector<Stream> streams,
                                             MergedCheckpoint after = {});
  // Gets the records that Subscribe(stream, after).Next(wait) would return, but reports an outage
  // as an error. The next call goes on from Checkpoint::After(records.back()), or from the same
  // checkpoint if there were none. A request to `stop` ends the call with kCancelled.
  void NextAsync(const Stream& stream, Checkpoint after, Duration wait,
                 Callback<absl::StatusOr<std::vector<Record>>> done,
                 const std::stop_token& stop = {});
  // The next call goes on from `after`, once that has passed each record.
  void NextAsync(std::vector<Stream> streams, MergedCheckpoint after, Duration wait,
                 Callback<absl::StatusOr<std::vector<Record>>> done,
                 const std::stop_token& stop = {});

  // Runs `lead` on a thread of its own whenever this process wins the lease. It must return soon
  // after the term has ended. If it returns earlier, the lease is released and contested again.
  // Its writes are fenced, and other threads must pass `term.fence()`. A lease's name is
  // [a-z0-9./-]{1,128}, and not `halo/...`.
  //
  // The calls that start a job fail with kAlreadyExists while this store has another job with the
  // same lease, or with the same name and one of the same streams.
  using Lead = std::function<absl::Status(Term& term)>;
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunAsLeader(const std::string& lease,
                                                                 Lead lead);

  // Passes each event of the stream to `react`, in the process that holds the lease `NAME/STREAM`.
  // Its changes commit with a checkpoint, so each event takes effect exactly once, also across
  // crashes and restores. `react` runs as Write's function does, and sees its changes for all
  // earlier events. An event that it refuses is tried again after a pause, and never skipped.
  using React = std::function<Decision(const Reader& state, const Record& event)>;
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> SubscribeAsLeader(
      const std::string& name, const Stream& events, React react, const JobOptions& options = {});

  // Passes each page of the stream's events to `send`, in the process that holds the lease
  // `NAME/STREAM`, and then commits a checkpoint. So each event is sent at least once, in order.
  // `send` may block and call the store, and must return soon after the term has ended. After a
  // page that it fails, it gets the first half of that page.
  using Send = std::function<absl::Status(const std::vector<Record>& events, Term& term)>;
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunOutbox(const std::string& name,
                                                               const Stream& events, Send send,
                                                               const JobOptions& options = {});

  // Works as the other RunOutbox, but `send` takes one event. After a failure the outbox goes on
  // with that event, and it commits its checkpoint about once a second.
  using SendOne = std::function<absl::Status(const Record& event, Term& term)>;
  template <SendsOneEvent Function>
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunOutbox(const std::string& name,
                                                               const Stream& events, Function send,
                                                               const JobOptions& options = {}) {
    return RunOutboxOfEvents(name, {events}, std::move(send), options);
  }

  // Makes the job of SubscribeAsLeader or RunOutbox go on from `after`, in whichever process it
  // runs. Fails with kNotFound if no process has started that job, and as Subscription::Next does
  // if the stream does not have that checkpoint.
  absl::Status ResetJob(const std::string& name, const Stream& events, Checkpoint after = {});
  void ResetJobAsync(std::string name, const Stream& events, Checkpoint after,
                     Callback<absl::Status> done);

  // Returns how far that job has come in one of its streams. Fails as ResetJob does.
  absl::StatusOr<Checkpoint> JobCheckpoint(const std::string& name, const Stream& events);
  void JobCheckpointAsync(std::string name, const Stream& events,
                          Callback<absl::StatusOr<Checkpoint>> done);
  // Makes that job give up one event: a parked one, or its next one in this stream. Fails as
  // ResetJob does, and with kFailedPrecondition for any other event.
  absl::Status SkipEvent(const std::string& name, const Stream& events, Position event);
  void SkipEventAsync(std::string name, const Stream& events, Position event,
                      Callback<absl::Status> done);

  // Makes that job try each of its parked events once more, in order and before it goes on. One
  // that fails stays parked, with its key's later ones. It returns how many are parked, and does
  // not wait for the job. Fails as ResetJob does.
  absl::StatusOr<std::uint64_t> RetryParked(const std::string& name, std::vector<Stream> events);
  void RetryParkedAsync(std::string name, std::vector<Stream> events,
                        Callback<absl::StatusOr<std::uint64_t>> done);

  // These five work on several streams, whose events come in the order of a MergedSubscription.
  // The lease is `NAME/A.B`, with the streams' names in the order of their numbers. The job keeps
  // its place in each stream if a later release gives it another list.
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> SubscribeAsLeader(
      const std::string& name, std::vector<Stream> events, React react,
      const JobOptions& options = {});
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunOutbox(const std::string& name,
                                                               std::vector<Stream> events,
                                                               Send send,
                                                               const JobOptions& options = {});
  template <SendsOneEvent Function>
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunOutbox(const std::string& name,
                                                               std::vector<Stream> events,
                                                               Function send,
                                                               const JobOptions& options = {}) {
    return RunOutboxOfEvents(name, std::move(events), std::move(send), options);
  }
  absl::Status ResetJob(const std::string& name, std::vector<Stream> events,
                        const MergedCheckpoint& after = {});
  void ResetJobAsync(std::string name, std::vector<Stream> events, MergedCheckpoint after,
                     Callback<absl::Status> done);

  // Calls `decide(const Reader&, std::string_view key, const State&)` for each row whose time has
  // come by the store's clock, in the process that holds the lease `NAME/INDEX`. It runs as Write's
  // function does. Its changes must give the row another time or none, so they take effect exactly
  // once. A row that it refuses is tried again after a pause, and holds up no other.
  using DecideDue = std::function<Decision(const Reader&, std::string_view key, const void* state)>;
  template <class State, class Function>
  [[nodiscard]] absl::StatusOr<std::unique_ptr<Job>> RunWhenDue(const std::string& name,
                                                                const DueIndex<State>& index,
                                                                Function decide,
                                                                const JobOptions& options = {}) {
    auto typeless = [decide = std::move(decide)](const Reader& state, std::string_view key,
                                                 const void* row) mutable -> Decision {
      return decide(state, key, *static_cast<const State*>(row));
    };
    return RunForDueRows(name, index, std::move(typeless), options);
  }

  // Removes the checkpoints and parked events of a job that no process runs any more, so that
  // Health stops listing it. Fails with kNotFound if no process has started that job, and with
  // kFailedPrecondition while it runs. It refuses a paused job too. The former name of a renamed
  // job needs no removal.
  absl::Status RemoveJob(const std::string& name, std::vector<Stream> events);
  void RemoveJobAsync(std::string name, std::vector<Stream> events, Callback<absl::Status> done);

  // Removes all replaced and removed records of a StateTable now, with the keys that they had. That
  // ends the table's history. It also clears the free space of a directory, and each process
  // removes its older snapshots. Each step has the timeout. After any error, repeat the call.
  // Waiting for an earlier purge or erasure is a step too.
  absl::Status Purge(const Stream& table, std::optional<Duration> timeout = {});
  void PurgeAsync(const Stream& table, std::optional<Duration> timeout,
                  Callback<absl::Status> done);

  // Removes and purges the keys of persons, so that nobody can open what was sealed for them. Calls
  // that wait together share one purge. If a restore brings a key back, any process that knew of
  // its removal erases it again. Each step has the timeout. After any error, repeat the call.
  absl::Status Erase(const PersonKeys& keys, const std::string& person,
                     std::optional<Duration> timeout = {});
  absl::Status Erase(const PersonKeys& keys, std::vector<std::string> persons,
                     std::optional<Duration> timeout = {});
  void EraseAsync(const PersonKeys& keys, std::string person, std::optional<Duration> timeout,
                  Callback<absl::Status> done);
  void EraseAsync(const PersonKeys& keys, std::vector<std::string> persons,
                  std::optional<Duration> timeout, Callback<absl::Status> done);

  // Lets the jobs of all processes go on after a restore or a loss (StoreHealth::history). Call it
  // only once a person has checked what the lost writes did. It does nothing in a whole store.
  absl::Status ConfirmRestore();

  // Lets processes that do not declare the unique index `name` write to `table`, even while others
  // declare it. Call it in the release that removes the index. It does nothing without that index.
  absl::Status DropUniqueIndex(const Stream& table, const std::string& name);

  // Neither of these asks the database. They block only to name the clashes and refused states of
  // an index on disk. Metrics returns Prometheus' text format.
  StoreHealth Health() const;
  std::string Metrics() const;

  // Refuses all further calls, and ends the terms of all jobs. Calls under way get a quarter of a
  // second, and then fail with kCancelled, or with kUnknown if they may be committing. It returns
  // when their callbacks have run, unless a callback or a read's function has called it. From then
  // on the store gives up on a database that is silent for half a second, so destroying it and its
  // jobs is quick. An outbox still commits what its function has sent, and destroying the job waits
  // for that.
  void Stop();

  // Returns the id that the store got with its first write, or an empty text before that. Backups
  // and copies have the same id.
  absl::StatusOr<std::string> Id();
  void IdAsync(Callback<absl::StatusOr<std::string>> done);

  // Every store has this stream, for Subscribe. DecodeAuditEntry reads its records.
  static const Stream& AuditLog();
  // Give this stream to Open, in each program that writes or reads metadata.
  static const Stream& MetadataLog();

 private:
  friend class PastStore;
  friend struct StoreInternals;

  explicit Store(std::shared_ptr<StoreCore> core) : core_(std::move(core)) {}

  template <class Function, class Result>
  static TypelessWrite WithoutType(Function decide, absl::StatusOr<Result>& result) {
    TypelessWrite write{
        [decide = std::move(decide), &result](const Reader& state) mutable -> Decision {
          absl::StatusOr<Outcome<Result>> outcome = decide(state);
          if (!outcome.ok()) {
            return outcome.status();
          }
          result.emplace(std::move(outcome->result));
          return std::move(outcome->changes);
        },
        true};
    if constexpr (HasResultCodec<Result>) {
      write.save_result = [&result] { return std::string(ResultCodec<Result>::Save(*result)); };
      write.load_result = [&result](std::optional<std::string_view> bytes) {
        result = ResultCodec<Result>::Load(*bytes);
        return result.status();
      };
    } else if constexpr (IsOptionalResult<Result>) {
      using Codec = ResultCodec<typename Result::value_type>;
      write.save_result = [&result] {
        return *result ? std::optional<std::string>(Codec::Save(**result)) : std::nullopt;
      };
      write.load_result = [&result](std::optional<std::string_view> bytes) {
        result.emplace();
        if (bytes) {
          absl::StatusOr<typename Result::value_type> value = Codec::Load(*bytes);
          HALO_ASSIGN_OR_RETURN(*result, std::move(value));
        }
        return absl::OkStatus();
      };
      write.is_result_optional = true;
    }
    return write;
  }

  template <class State>
  static State CopyOf(const Stream::Definition::State& state) {
    return state == nullptr ? State() : *static_cast<const State*>(state.get());
  }
  void FoldAsOfAsync(const Stream& table, std::string key, const AsOf& point,
                     std::optional<Duration> timeout,
                     Callback<absl::StatusOr<Stream::Definition::State>> done);
  absl::StatusOr<Stream::Definition::State> FoldAsOf(const Stream& table, std::string_view key,
                                                     const AsOf& point,
                                                     std::optional<Duration> timeout);
  absl::StatusOr<std::unique_ptr<Job>> RunOutboxOfEvents(const std::string& name,
                                                         std::vector<Stream> events, SendOne send,
                                                         const JobOptions& options);
  absl::StatusOr<std::unique_ptr<Job>> RunForDueRows(const std::string& name, const Stream& index,
                                                     DecideDue decide, const JobOptions& options);
  absl::StatusOr<WriteResult> Commit(const TypelessWrite& write, const WriteOptions& options);
  void CommitAsync(TypelessWrite write, const WriteOptions& options,
                   Callback<absl::StatusOr<WriteResult>> done);

  const std::shared_ptr<StoreCore> core_;
};

}  // namespace engine::inline libhalo
