// PostgresTransaction: a transaction of the journal, in two or three round trips.
//
//   1. BEGIN, settings, the lock
//   2. tails, the time, news, answers, fences; part of 1 if the cursors are known and enough
//   3. all rows in one INSERT, the answers in another, a COMMIT that checks the deadline
//
// See engine/journal.h for what it promises.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/journal.h"
#include "engine/postgres/last_commit.h"
#include "engine/postgres/lives.h"
#include "engine/postgres/notifier.h"
#include "engine/postgres/pool.h"
#include "engine/postgres/rows.h"
#include "engine/postgres/statements.h"
#include "engine/postgres/streak.h"

namespace engine::postgres {

// The transactions of one journal share this context, which must outlive them.
struct WriteContext {
  const Catalogue& catalogue;
  const Statements& statements;
  Lives& lives;
  Streak& streak;
  LastCommit& last_commit;
  Notifier* notifier;  // Null: commits wake nobody.
  Duration request_timeout;

  Deadline Patience() const { return Deadline::After(request_timeout); }
};

// Adds a COMMIT that fails after `latest` on the server's clock, and returns its index.
std::size_t AddCommit(const Statements& statements, std::optional<Timestamp> latest,
                      std::vector<Step>& steps);
// The outcome of a pipeline whose step `commit_step` is COMMIT.
CommitOutcome JudgeCommit(Connection& connection, const RunOutcome& outcome,
                          std::size_t commit_step);

class PostgresTransaction final : public Transaction {
 public:
  // Opens a transaction on `lease` and waits for the lock. Fails with kDeadlineExceeded when it
  // is held too long, and as a connection fails; the lease is given back then. With `after`, it
  // reads the news too.
  static absl::StatusOr<std::unique_ptr<Transaction>> Begin(const WriteContext& context,
                                                            Pool::Lease lease, const Cursors* after,
                                                            Deadline deadline);
  ~PostgresTransaction() override;

  absl::StatusOr<LockedState> Read(const Question& question) override;
  absl::Status Append(std::vector<Record> rows, std::vector<KeptAnswer> answers) override;
  CommitOutcome Commit(Deadline deadline) override;

 private:
  PostgresTransaction(const WriteContext& context, Pool::Lease lease, Deadline deadline)
      : context_(context), lease_(std::move(lease)), deadline_(deadline) {}

  absl::Status TakeLock(const Cursors* after = nullptr);
  absl::Status TakeEnds(const Result& tails, Duration sent);
  bool HasEarlyNewsFor(const Question& question) const;
  absl::Status Ask(const Question& question, LockedState* state);
  std::size_t AddFenceSteps(const std::vector<engine::Fence>& fences,
                            std::vector<Step>& steps) const;
  // The deadline on the server's clock; never later, however long an answer took.
  std::optional<Timestamp> OnServer(Deadline deadline) const;
  bool MayLackStandby() const;
  void NoteCommitted();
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
  std::optional<News> early_news_;  // What came with the lock.
  std::vector<Record> rows_;
  std::vector<KeptAnswer> answers_;
};

}  // namespace engine::postgres
