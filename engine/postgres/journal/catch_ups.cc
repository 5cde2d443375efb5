#include "engine/postgres/journal/catch_ups.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/routines.h"
#include "engine/postgres/sql/rows.h"

namespace engine::postgres::inline libhalo {
namespace {

// Behind a pooler, a catch-up that no thread waits for gives up on a locked table after this long.
constexpr Duration kPendingLockTime = std::chrono::seconds(5);

StreamId FirstStreamOf(const Cursors& after) {
  return after.empty() ? StreamId::kInvalid : after.front().stream;
}

std::int64_t SessionOf(const Connection& connection) {
  return GUARD("postgres.quiet-connection", connection.pooled()) ? 0 : connection.mark();
}

// The function's snapshot is "PID SNAPSHOT", and a list has a semicolon between two of them.
std::string WithSnapshot(const std::string& list, const std::string& added) {
  constexpr std::size_t kMaxListBytes = 1024;
  if (!list.ends_with(added.substr(added.find(' ') + 1)) || list.size() > kMaxListBytes) {
    return added;
  }
  return list.find(added) == std::string::npos ? list + ";" + added : list;
}

void AddQuiet(const Connection& connection, Timestamp server_start, std::string snapshots,
              Params& params) {
  (connection.pooled() ? params.Time(server_start) : params).Text(std::move(snapshots));
}

News Declined(News news) {
  news.rows.clear();
  news.compacted.clear();
  news.complete = false;
  return news;
}

bool HasGap(const News& news) {
  StreamCursor end;
  return std::ranges::any_of(news.rows, [&](const Record& row) {
    if (row.stream != end.stream) {
      end = *std::ranges::find(news.after, row.stream, &StreamCursor::stream);
    }
    return row.position != Next(std::exchange(end.position, row.position));
  });
}

// A standby, or a server without our table, is not the server that we want.
absl::StatusOr<News> Judged(absl::StatusOr<News> news, const Source& source) {
  RETURN_IF_ERROR(source.connection.CloseOnError(news.status()));
  RETURN_IF_ERROR(CheckIncarnation(source, news->origin));
  news->needs_proof = source.lives.MayHaveStandby(news->origin);
  return news;
}

}  // namespace

class CatchUps::Pending final : public PendingNews {
 public:
  Pending(CatchUps& owner, Cursors after, Pool::Lease lease, bool may_decline)
      : owner_(owner),
        after_(std::move(after)),
        lease_(std::move(lease)),
        may_decline_(may_decline) {}
  ~Pending() override {
    if (!GUARD("postgres.pending-answered", is_answered_)) {
      lease_->Close();  // The next one who asks would get the answer.
    }
  }

  absl::Status Send() {
    if (may_decline_) {
      return lease_->Start(owner_.CallOn(*lease_, after_, Deadline::After(kPendingLockTime)));
    }
    return lease_->Start({owner_.statements_.news, AllNewsParams(after_)});
  }
  int descriptor() const override { return lease_->descriptor(); }

  std::optional<absl::StatusOr<News>> Poll() override {
    const std::optional<RunOutcome> outcome = lease_->Poll();
    if (!outcome) {
      return std::nullopt;
    }
    is_answered_ = true;
    return outcome->status.ok() ? Take(outcome->results[0]) : outcome->status;
  }

 private:
  absl::StatusOr<News> Take(const Result& result) {
    absl::StatusOr<News> news = may_decline_ ? owner_.TakeCall(*lease_, after_, result, sent_)
                                             : owner_.TakePage(after_, result, sent_);
    // Admitting another server behind the pooler would block. The caller's next read does that.
    if (news.ok() && lease_->pooled() && !owner_.lives_.Judge(news->origin).ok()) {
      return Declined(*std::move(news));
    }
    return Judged(std::move(news),
                  {*lease_, owner_.statements_, owner_.lives_, Deadline::After(Duration::zero())});
  }

  CatchUps& owner_;
  const Cursors after_;
  const Pool::Lease lease_;
  const bool may_decline_;
  const Duration sent_ = SystemClock().SinceBoot();
  bool is_answered_ = false;
};

absl::StatusOr<News> CatchUps::Read(const Cursors& after, Deadline deadline) {
  ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kFlight, deadline));
  const Source source{*lease, statements_, lives_, deadline};
  const Duration sent = SystemClock().SinceBoot();
  if (statements_.access == Access::kServing) {
    const RunOutcome outcome = lease->Run({CallOn(*lease, after, deadline)}, deadline);
    RETURN_IF_ERROR(outcome.status);
    ASSIGN_OR_RETURN(News news, Judged(TakeCall(*lease, after, outcome.results[0], sent), source));
    if (news.complete) {
      return news;
    }
  }
  ASSIGN_OR_RETURN(const Result page,
                   AskOn(*lease, statements_, {statements_.news, AllNewsParams(after)}, deadline));
  return Judged(TakePage(after, page, sent), source);
}

std::unique_ptr<PendingNews> CatchUps::Ask(const Cursors& after, bool may_decline) {
  may_decline = may_decline && statements_.access == Access::kServing;
  std::optional<Pool::Lease> lease = pool_.TryAcquire(Lane::kFlight);
  // Behind a pooler `news` needs a transaction with our settings.
  if (!lease || ((*lease)->pooled() && !may_decline)) {
    return nullptr;
  }
  auto pending = std::make_unique<Pending>(*this, after, *std::move(lease), may_decline);
  // A failed send closes the connection, and ReadAfter then gets another one.
  return pending->Send().ok() ? std::move(pending) : nullptr;
}

Step CatchUps::CallOn(const Connection& connection, const Cursors& after, Deadline deadline) const {
  // The next write has to continue the audit, which its reader may not have read yet.
  Cursors asked = after;
  const std::optional<StreamCursor> chain = guesser_.ChainBeside(after);
  if (chain) {
    asked.push_back(*chain);
  }
  Params params = CursorParams(asked);
  params.Int32(Signed(chain ? chain->stream : StreamId::kInvalid));
  {
    MutexLock lock(mutex_);
    const auto quiet = quiet_.find(FirstStreamOf(after));
    if (quiet != quiet_.end() && quiet->second.session == SessionOf(connection) &&
        GUARD("postgres.quiet-cursors", quiet->second.after == after)) {
      AddQuiet(connection, quiet->second.server_start, quiet->second.snapshots, params);
    } else {
      AddQuiet(connection, {}, "", params);
    }
  }
  if (!connection.pooled()) {
    return {statements_.catch_up, std::move(params)};
  }
  AddRoutineSettings(connection, statements_, LimitsFor(deadline).lock_ms, params);
  return {statements_.catch_up_with_settings, std::move(params)};
}

absl::StatusOr<News> CatchUps::TakeCall(const Connection& connection, const Cursors& after,
                                        const Result& result, Duration sent) {
  const Duration replied = SystemClock().SinceBoot();
  std::vector<Record> chain_ends;
  ASSIGN_OR_RETURN(News news, CaughtUpOf(after, result, &chain_ends));
  guesser_.SawClock(news.origin, {sent, *news.clock, replied});
  if (!news.complete) {
    return news;
  }
  guesser_.SawRows(news.origin, news.rows);
  guesser_.SawRows(news.origin, chain_ends);
  Quiet quiet{after, result.Time(0, kServerStart), SessionOf(connection),
              std::string(result.Bytes(0, kCatchUpSnapshot))};
  for (const Record& row : news.rows) {
    *std::ranges::find(quiet.after, row.stream, &StreamCursor::stream) = {row.stream, row.position,
                                                                          row.digest};
  }
  MutexLock lock(mutex_);
  Quiet& known = quiet_[FirstStreamOf(after)];
  if (connection.pooled() && known.session == quiet.session &&
      known.server_start == quiet.server_start && known.after == quiet.after) {
    quiet.snapshots = WithSnapshot(known.snapshots, quiet.snapshots);
  }
  known = std::move(quiet);
  return news;
}

absl::StatusOr<News> CatchUps::TakePage(const Cursors& after, const Result& result, Duration sent) {
  const Duration replied = SystemClock().SinceBoot();
  ASSIGN_OR_RETURN(News news, NewsOf(after, result));
  guesser_.SawClock(news.origin, {sent, *news.clock, replied});
  guesser_.SawRows(news.origin, news.rows);
  return news;
}

Step CatchUpInTransaction(const Connection& connection, const Statements& statements,
                          const Cursors& after) {
  Params params = CursorParams(after);
  params.Int32(Signed(StreamId::kInvalid));
  AddQuiet(connection, {}, "", params);
  return {connection.pooled() ? statements.catch_up_by_routine : statements.catch_up,
          std::move(params)};
}

absl::StatusOr<News> CaughtUpOf(const Cursors& after, const Result& result,
                                std::vector<Record>* others) {
  ASSIGN_OR_RETURN(Origin origin, OriginOf(result, kServerStart));
  News news{
      .after = after, .rows = {}, .origin = std::move(origin), .clock = result.Time(0, kNewsClock)};
  if (LacksRecords(result)) {
    return Declined(std::move(news));
  }
  news.rows = NewsRows(result);
  const auto unasked = std::ranges::stable_partition(news.rows, [&after](const Record& row) {
    return std::ranges::find(after, row.stream, &StreamCursor::stream) != after.end();
  });
  if (others != nullptr) {
    others->assign(unasked.begin(), unasked.end());
  }
  news.rows.erase(unasked.begin(), unasked.end());
  const bool is_page = GUARD("postgres.page-declined", CostOf(news.rows) <= kNewsPageBytes);
  return is_page && GUARD("postgres.gap-declined", !HasGap(news)) ? std::move(news)
                                                                  : Declined(std::move(news));
}

}  // namespace engine::postgres::inline libhalo
