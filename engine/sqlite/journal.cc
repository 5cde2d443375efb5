#include "engine/sqlite/journal.h"

#include <algorithm>

#include "engine/backend/compaction_check.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/memory/answer_table.h"
#include "engine/sqlite/journal_tables.h"

namespace engine::sqlite::inline libhalo {

class SqliteJournal::OpenTransaction final : public Transaction {
 public:
  OpenTransaction(SqliteJournal& journal, memory::Turn::Held lock, Deadline deadline)
      : journal_(journal), lock_(std::move(lock)), deadline_(deadline), cut_(journal.cut()) {}

  absl::StatusOr<LockedState> Read(const Question& question) override {
    LockedState state;
    ASSIGN_OR_RETURN(state.news, journal_.ReadAfter(question.after, deadline_));
    state.tails = *cut_;
    state.last_tx = LastTx(cut_);
    state.clock = state.now = journal_.clock_.Now();
    for (const StreamTail& tail : state.tails) {
      state.now = std::max(state.now, tail.at);
    }
    ASSIGN_OR_RETURN(state.answers, FindAnswers(question.answers));
    ASSIGN_OR_RETURN(state.fences, terms_.Judge(journal_.leases_, question.fences, deadline_));
    return state;
  }

  absl::Status Append(std::vector<Record> rows, std::vector<KeptAnswer> answers) override {
    std::vector<std::string> keys(answers.size());
    std::ranges::transform(answers, keys.begin(), &KeptAnswer::key);
    ASSIGN_OR_RETURN(const std::vector<KeptAnswer> kept, FindAnswers(keys));
    if (!kept.empty()) {
      return absl::AbortedError("the key has an answer already");
    }
    RETURN_IF_ERROR(CheckAppend(journal_.catalogue_, *cut_, LastTx(cut_), {rows, answers}));
    rows_ = std::move(rows);
    answers_ = std::move(answers);
    return absl::OkStatus();
  }

  CommitOutcome Commit(Deadline deadline) override {
    deadline_ = deadline_.EarlierOf(deadline);
    const absl::Status status = journal_.database_.Write(
        [this](Connection& writer) { return Write(writer); }, deadline_,
        [this] { journal_.Publish(TailsAfter(journal_.catalogue_, *journal_.cut(), rows_)); });
    terms_.Leave();
    lock_.reset();
    using enum CommitOutcome::Kind;
    return {status.ok() ? kCommitted : absl::IsUnknown(status) ? kUnknown : kFailed, status};
  }

 private:
  static Tx LastTx(const Cut& cut) {
    return cut->empty() ? Tx() : std::ranges::max_element(*cut, {}, &StreamTail::tx)->tx;
  }

  absl::StatusOr<std::vector<KeptAnswer>> FindAnswers(std::span<const std::string> keys) {
    absl::StatusOr<std::vector<KeptAnswer>> answers = std::vector<KeptAnswer>();
    if (!keys.empty()) {
      RETURN_IF_ERROR(journal_.database_.Read([&](Connection& reader) {
        answers = ReadAnswers(reader, keys);
        return answers.status();
      }));
    }
    return answers;
  }

  absl::Status Write(Connection& writer) {
    if (rows_.empty()) {
      return absl::InvalidArgumentError("nothing was appended");
    }
    if (GUARD_AGAINST("sqlite.commit-deadline", deadline_.HasPassed())) {
      return absl::DeadlineExceededError("the deadline passed before the commit");
    }
    RETURN_IF_ERROR(journal_.RefreshFrom(writer));
    constexpr auto kDigest = &StreamTail::digest;
    if (!GUARD("sqlite.same-tails",
               std::ranges::equal(*cut_, *journal_.cut(), {}, kDigest, kDigest))) {
      return absl::UnavailableError("another program has changed the journal");
    }
    return Insert(writer, {rows_, answers_});
  }

  SqliteJournal& journal_;
  memory::Turn::Held lock_;
  Deadline deadline_;
  const Cut cut_;
  memory::LockedTerms terms_;
  std::vector<Record> rows_;
  std::vector<KeptAnswer> answers_;
};

SqliteJournal::Cut SqliteJournal::cut() const {
  const MutexLock lock(mutex_);
  return cut_;
}

void SqliteJournal::Publish(std::vector<StreamTail> tails) {
  on_tails_(tails);
  Cut next = std::make_shared<const std::vector<StreamTail>>(std::move(tails));
  const MutexLock lock(mutex_);
  cut_.swap(next);
}

absl::Status SqliteJournal::Refresh(Deadline deadline) {
  return database_.BetweenWrites([this](Connection& writer) { return RefreshFrom(writer); },
                                 deadline);
}

absl::Status SqliteJournal::RefreshFrom(Connection& writer) {
  ASSIGN_OR_RETURN(const std::int64_t version, writer.Number("pragma data_version"));
  if (version != data_version_) {
    ASSIGN_OR_RETURN(std::vector<StreamTail> tails, ReadTails(writer, catalogue_));
    Publish(std::move(tails));
    data_version_ = version;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Transaction>> SqliteJournal::Begin(Deadline deadline) {
  memory::Turn::Held lock = lock_.Take(deadline);
  if (lock == nullptr) {
    return WithReason(Reason::kLockBusy,
                      absl::DeadlineExceededError("waiting for the journal's lock"));
  }
  RETURN_IF_ERROR(database_.CheckWritable());
  return std::make_unique<OpenTransaction>(*this, std::move(lock), deadline);
}

absl::StatusOr<int> SqliteJournal::PruneAnswers(Duration age, int limit, Deadline deadline) {
  return database_.Change(
      "delete from halo_idempotency where rowid in "
      "(select rowid from halo_idempotency where at < ? order by at limit ?)",
      {AnswersBefore(clock_.Now(), age).micros, limit}, deadline);
}

absl::StatusOr<std::vector<Timestamp>> SqliteJournal::ReplaceAnswers(Timestamp from,
                                                                     Timestamp until,
                                                                     const std::string& answer,
                                                                     int limit, Deadline deadline) {
  std::vector<Timestamp> times;
  const auto replace = [&](Connection& writer) {
    return writer.Run(
        "update halo_idempotency set answer = ?1 where rowid in (select rowid from "
        "halo_idempotency "
        "where at between ?2 and ?3 and answer != ?1 order by at limit ?4) returning at",
        {answer, from.micros, until.micros, limit},
        [&times](ResultRow& row) { times.push_back({row.Number(0)}); });
  };
  RETURN_IF_ERROR(database_.Write(replace, deadline));
  return times;
}

absl::StatusOr<Floor> SqliteJournal::Compact(const CompactionStep& step, Deadline deadline) {
  std::vector<StreamTail> tails;
  Floor floor;
  const auto compact = [&](Connection& writer) {
    RETURN_IF_ERROR(RefreshFrom(writer));
    tails = *cut();
    const auto tail = std::ranges::find(tails, step.stream, &StreamTail::stream);
    RETURN_IF_ERROR(CheckCompaction(catalogue_, tail == tails.end() ? StreamTail() : *tail, step));
    ASSIGN_OR_RETURN(floor, ApplyCompaction(writer, step));
    tail->floor = floor;
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(database_.Write(compact, deadline, [&] { Publish(std::move(tails)); }));
  return floor;
}

}  // namespace engine::sqlite::inline libhalo
