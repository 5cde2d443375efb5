// PostgresJournal: the journal's seam in SQL. See engine/journal.h.

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "engine/backend/journal.h"
#include "engine/postgres/journal/catch_ups.h"
#include "engine/postgres/journal/notifier.h"
#include "engine/postgres/journal/transaction.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Thread-safe; its calls block.
class PostgresJournal final : public Journal {
 public:
  // `statements`, `pool`, `lives` and `notifier`, which can be null, must outlive it.
  PostgresJournal(Catalogue catalogue, const Statements& statements, Pool& pool, Lives& lives,
                  Notifier* notifier, Duration request_timeout, Duration guess_lifetime)
      : catalogue_(std::move(catalogue)),
        statements_(statements),
        pool_(pool),
        lives_(lives),
        guesser_(catalogue_, guess_lifetime),
        catch_ups_(statements, pool, lives, guesser_),
        writes_{catalogue_, statements, lives, guesser_, last_commit_, notifier, request_timeout} {}

  Guesser& guesser() { return guesser_; }
  // Removes the hashes of keys that placed writes have stored. Blocks.
  absl::Status ClearFacts(Deadline deadline);
  // Tails returns the catalogue's part of this. Blocks.
  absl::StatusOr<AllTails> ReadAllTails(Deadline deadline);

  const Catalogue& catalogue() const override { return catalogue_; }
  absl::StatusOr<std::unique_ptr<Transaction>> Begin(Deadline deadline) override;
  absl::StatusOr<std::unique_ptr<Transaction>> BeginAsking(const Question& question,
                                                           Deadline deadline) override;
  std::unique_ptr<OptimisticTransaction> BeginOptimistic() override;
  std::unique_ptr<PlacedTransaction> BeginPlaced() override;
  absl::StatusOr<int> SweepPlacements(int limit, Deadline deadline) override;
  absl::StatusOr<News> ReadAfter(const Cursors& after, Deadline deadline) override;
  // Null behind a pooler, too: there a question is a transaction.
  std::unique_ptr<PendingNews> AskAfter(const Cursors& after) override;
  std::unique_ptr<PendingNews> AskAfterUnlessFarBehind(const Cursors& after) override;
  absl::Status ReadBacklog(const Cursors& after, const NewsSink& sink, Deadline deadline) override;
  absl::StatusOr<std::vector<Record>> ReadStream(StreamId stream, Position from, int limit,
                                                 Deadline deadline) override;
  absl::StatusOr<std::vector<Record>> ReadKeyHistory(StreamId stream, Position newest, int limit,
                                                     Deadline deadline) override;
  absl::StatusOr<std::vector<StreamTail>> Tails(Deadline deadline) override;
  absl::Status Scan(const ScanOptions& options, const RowSink& sink, Deadline deadline) override;
  absl::StatusOr<int> PruneAnswers(Duration age, int limit, Deadline deadline) override;
  absl::StatusOr<std::vector<Timestamp>> ReplaceAnswers(Timestamp from, Timestamp until,
                                                        const std::string& answer, int limit,
                                                        Deadline deadline) override;
  absl::StatusOr<Floor> Compact(const CompactionStep& step, Deadline deadline) override;

 private:
  absl::StatusOr<Result> AskForRows(const Statement& statement, StreamCursor cursor, int limit,
                                    Deadline deadline);
  absl::StatusOr<std::unique_ptr<Transaction>> Open(const Question* question, Deadline deadline);
  Deadline Bounded(Deadline deadline) const { return deadline.EarlierOf(writes_.Patience()); }

  const Catalogue catalogue_;
  const Statements& statements_;
  Pool& pool_;
  Lives& lives_;
  Guesser guesser_;
  CatchUps catch_ups_;
  LastCommit last_commit_;
  const WriteContext writes_;
  // An old snapshot keeps removed rows in their index, so each sweep begins where the last one
  // found its first row. Any earlier value is right too.
  std::atomic<std::int64_t> sweeps_marks_from_ = 0;
  std::atomic<std::int64_t> sweeps_calls_from_ = 0;
  std::atomic<Duration> next_full_sweep_ = Duration::zero();
};

}  // namespace engine::postgres::inline libhalo
