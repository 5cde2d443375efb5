// CatchUps reads the news of the Postgres journal in one round trip.
//
// It runs the statement `catch_up`, or calls halo_catch_up behind a pooler and before schema 7.
// Both decline a long backlog and a stream that was compacted. The statement `news` reads those in
// pages, and does all the work where there are no routines.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "engine/backend/journal.h"
#include "engine/base/mutex.h"
#include "engine/postgres/journal/guesser.h"
#include "engine/postgres/pool/lives.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/sql/statements.h"

namespace engine::postgres::inline libhalo {

// Thread-safe.
class CatchUps {
 public:
  // All must outlive it.
  CatchUps(const Statements& statements, Pool& pool, Lives& lives, Guesser& guesser)
      : statements_(statements), pool_(pool), lives_(lives), guesser_(guesser) {}

  // Journal::ReadAfter. Blocks.
  absl::StatusOr<News> Read(const Cursors& after, Deadline deadline);
  // Journal::AskAfterUnlessFarBehind if `may_decline`, else Journal::AskAfter. Never blocks.
  std::unique_ptr<PendingNews> Ask(const Cursors& after, bool may_decline);

 private:
  class Pending;
  // In these snapshots, each of one session of this server, there was nothing after these cursors.
  struct Quiet {
    Cursors after;
    Timestamp server_start;
    // This is the connection's mark, or 0 for the function, whose snapshots name their session.
    std::int64_t session = 0;
    std::string snapshots = {};
  };

  Step CallOn(const Connection& connection, const Cursors& after, Deadline deadline) const;
  // Both take an answer to a request that was sent at `sent`, and note what it shows.
  absl::StatusOr<News> TakeCall(const Connection& connection, const Cursors& after,
                                const Result& result, Duration sent);
  absl::StatusOr<News> TakePage(const Cursors& after, const Result& result, Duration sent);

  const Statements& statements_;
  Pool& pool_;
  Lives& lives_;
  Guesser& guesser_;
  mutable Mutex mutex_;
  // The key is a reader's first stream, so that two followers do not replace each other's entry.
  std::map<StreamId, Quiet> quiet_ ABSL_GUARDED_BY(mutex_);
};

// Returns a catch-up for a transaction that has our settings.
Step CatchUpInTransaction(const Connection& connection, const Statements& statements,
                          const Cursors& after);
// Parses the function's answer. If it has declined, the news is incomplete and has no rows. Rows of
// streams that `after` leaves out go to `others`.
absl::StatusOr<News> CaughtUpOf(const Cursors& after, const Result& result,
                                std::vector<Record>* others = nullptr);

}  // namespace engine::postgres::inline libhalo
