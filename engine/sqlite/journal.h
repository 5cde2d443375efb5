// SqliteJournal implements engine/backend/journal.h on `halo.db`.
//
// Memory holds only the tails, so a catch-up with nothing new runs no SQL. The journal's lock is in
// this process; SQLite's is taken only for the commit, so that the other seams do not wait for it.

#pragma once

#include "engine/backend/append_check.h"
#include "engine/memory/leases.h"
#include "engine/sqlite/database.h"

namespace engine::sqlite::inline libhalo {

class SqliteJournal final : public Journal {
 public:
  using Cut = std::shared_ptr<const std::vector<StreamTail>>;
  using OnTails = std::function<void(std::span<const StreamTail>)>;

  // `on_tails` is told of each durable change. Call Refresh before anything else.
  SqliteJournal(Database& database, Catalogue catalogue, const Clock& clock,
                memory::RowLeases& leases, OnTails on_tails)
      : database_(database),
        catalogue_(std::move(catalogue)),
        clock_(clock),
        leases_(leases),
        on_tails_(std::move(on_tails)) {}

  // Reads the tails again if another program has written to the file.
  absl::Status Refresh(Deadline deadline);

  const Catalogue& catalogue() const override { return catalogue_; }
  absl::StatusOr<std::unique_ptr<Transaction>> Begin(Deadline deadline) override;
  absl::StatusOr<News> ReadAfter(const Cursors& after, Deadline deadline) override;
  absl::StatusOr<std::vector<Record>> ReadStream(StreamId stream, Position from, int limit,
                                                 Deadline deadline) override;
  absl::StatusOr<std::vector<StreamTail>> Tails(Deadline deadline) override;
  absl::Status Scan(const ScanOptions& options, const RowSink& sink, Deadline deadline) override;
  absl::StatusOr<int> PruneAnswers(Duration age, int limit, Deadline deadline) override;
  absl::StatusOr<std::vector<Timestamp>> ReplaceAnswers(Timestamp from, Timestamp until,
                                                        const std::string& answer, int limit,
                                                        Deadline deadline) override;
  absl::StatusOr<Floor> Compact(const CompactionStep& step, Deadline deadline) override;

 private:
  class OpenTransaction;

  Cut cut() const;
  void Publish(std::vector<StreamTail> tails);
  absl::Status RefreshFrom(Connection& writer);
  // Runs `work` on a snapshot in which the streams of `after` have the floors of the cut.
  absl::Status ReadCut(const Cursors& after, Deadline deadline,
                       const std::function<absl::Status(Connection&, const Cut&)>& work);

  Database& database_;
  const Catalogue catalogue_;
  const Clock& clock_;
  memory::RowLeases& leases_;
  const OnTails on_tails_;
  memory::Turn lock_;
  std::int64_t data_version_ = -1;  // Only the holder of the writing connection uses it.
  mutable Mutex mutex_;
  Cut cut_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::sqlite::inline libhalo
