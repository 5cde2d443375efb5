// PostgresTransaction: a transaction of the journal that holds the lock while its writer decides.
//
//   1. BEGIN, settings, the lock, the wait until all placed rows are marked
//   2. tails, the time, news, answers, fences; part of 1 if the question is known by then
//   3. all rows in one INSERT, the answers in another, a COMMIT that checks the deadline
//
// See engine/journal.h for what it promises.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/backend/journal.h"
#include "engine/postgres/journal/guesser.h"
#include "engine/postgres/journal/last_commit.h"
#include "engine/postgres/journal/notifier.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/placed_rows.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// The transactions of one journal share this context, which must outlive them.
struct WriteContext {
  const Catalogue& catalogue;
  const Statements& statements;
  Lives& lives;
  Guesser& guesser;
  LastCommit& last_commit;
  Notifier* notifier;  // Null: commits wake nobody.
  Duration request_timeout;
  CallIds call_ids = {};

  Deadline Patience() const { return Deadline::After(request_timeout); }
  // Notes that `origin` acknowledged a commit of `rows`, which can be none, on top of `last_tx`.
  // `sent` is a boot time from before the commit.
  void NoteCommit(const Origin& origin, Tx last_tx, std::span<const Record> rows,
                  bool waited_for_standby, Duration sent) const;
  // Announces a commit of rows, unless it has failed. An unknown outcome names no transaction.
  // Notifier::Request explains `gap`.
  void WakeOthers(const CommitOutcome& outcome, const WakeUp& commit,
                  Duration gap = Duration::max()) const;
};

CommitOutcome UnknownOutcome(std::string_view why);

class PostgresTransaction final : public Transaction {
 public:
  // Opens a transaction on `lease` and waits for the lock. Fails with kDeadlineExceeded when it
  // is held too long, and as a connection fails; the lease is given back then. With `question`, it
  // reads the answer too.
  static absl::StatusOr<std::unique_ptr<PostgresTransaction>> Begin(const WriteContext& context,
                                                                    Pool::Lease lease,
                                                                    const Question* question,
                                                                    Deadline deadline);
  ~PostgresTransaction() override;

  absl::StatusOr<LockedState> Read(const Question& question) override;
  absl::Status Append(std::vector<Record> rows, std::vector<KeptAnswer> answers) override;
  void NoteChanges(const Dependencies& dependencies) override { changes_ = &dependencies; }
  CommitOutcome Commit(Deadline deadline) override;

  // Runs a statement that only reads, under the lock.
  absl::StatusOr<Result> Query(Step step);

 private:
  PostgresTransaction(const WriteContext& context, Pool::Lease lease, Deadline deadline)
      : context_(context), lease_(std::move(lease)), deadline_(deadline) {}

  absl::Status TakeLock(const Question* question = nullptr);
  // Returns false if it has had to mark the last rows itself, which has ended the transaction.
  absl::StatusOr<bool> TryLock(const Question* question, std::int32_t patience_ms);
  absl::Status TakeEnds(const Result& tails, Duration sent);
  bool HasEarlyStateFor(const Question& question) const;
  absl::StatusOr<LockedState> Ask(const Question& question);
  // `with_lock`: the steps travel with the request for the lock, and their catch-up may decline.
  void AddSteps(const Question& question, bool with_lock, std::vector<Step>& steps) const;
  // Takes the results of those steps, which begin at `first`.
  absl::StatusOr<LockedState> TakeAnswer(const Question& question, bool with_lock,
                                         const std::vector<Result>& results, std::size_t first,
                                         Duration sent);
  void AddInserts(std::vector<Step>& steps) const;
  // Behind a pooler any other statement is planned anew, while other writers wait for the lock.
  bool HasOnlyRoutinesPlanned() const { return lease_->pooled(); }
  // The deadline on the server's clock; never later, however long an answer took.
  std::optional<Timestamp> OnServer(Deadline deadline) const;
  bool MayLackStandby() const;
  void RollBack();
  bool RefusesOnlyTheAudit();

  const WriteContext& context_;
  const Catalogue& catalogue_ = context_.catalogue;
  const Statements& statements_ = context_.statements;
  Pool::Lease lease_;
  const Deadline deadline_;
  std::uint32_t locked_oid_ = 0;
  std::string standby_names_;
  bool open_ = false;  // The server has a transaction that must be ended.
  AllTails ends_;      // Filled by the first read, like the sample.
  ClockSample clock_;
  bool read_ = false;
  // These were asked and answered with the lock.
  Question early_question_;
  std::optional<LockedState> early_state_;
  const Duration began_ = SystemClock().SinceBoot();
  const Tx guessed_tx_ = context_.guesser.last_tx();
  std::vector<Record> rows_;
  std::vector<KeptAnswer> answers_;
  const Dependencies* changes_ = nullptr;
};

}  // namespace engine::postgres::inline libhalo
