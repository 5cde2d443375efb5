#include "engine/write/commit_resolution.h"

#include <algorithm>
#include <map>
#include <memory>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

// Between two attempts to reach the store while an outcome is unknown.
constexpr Duration kSettleInterval = std::chrono::milliseconds(50);

using LastRows = std::map<StreamId, const Record*>;

// Another replica can write the very same first rows: same command, same position, and the same
// time while the store's clock is behind. A stream's last digest covers all rows before it.
LastRows LastRowsOf(std::span<const Record> rows) {
  LastRows last;
  for (const Record& row : rows) {
    last[row.stream] = &row;
  }
  return last;
}

Question QuestionAbout(const LastRows& last, std::span<const KeptAnswer> answers) {
  Question question;
  for (const auto& [stream, row] : last) {
    question.after.push_back({stream, Position{Raw(row->position) - 1}, Digest::kEmpty});
  }
  for (const KeptAnswer& answer : answers) {
    question.answers.push_back(answer.key);
  }
  return question;
}

bool IsMissing(const Record& row, const News& news) {
  const auto found = std::ranges::find(news.rows, row.stream, &Record::stream);
  return std::ranges::count(news.compacted, row.stream) == 0 &&
         (found == news.rows.end() || found->digest != row.digest);
}

}  // namespace

// A transaction of ours that still runs holds the lock, so it has ended once the lock is granted.
// Only an optimistic one may still be on its way to the lock, until it expires.
absl::StatusOr<bool> HasCommitted(Journal& journal, const Appending& sent,
                                  std::optional<Timestamp> expires, Deadline deadline) {
  const LastRows last = LastRowsOf(sent.rows);
  ASSIGN_OR_RETURN(const std::unique_ptr<Transaction> lock, journal.Begin(deadline));
  // Read through the transaction: another connection could be to another server.
  ASSIGN_OR_RETURN(const LockedState state, lock->Read(QuestionAbout(last, sent.answers)));
  if (state.last_tx < sent.rows.front().tx &&
      GUARD_AGAINST("committer.settle-after-expiry",
                    expires && *expires >= state.clock.value_or(state.now))) {
    return absl::UnavailableError("the transaction may still arrive");
  }
  const auto is_missing = [&state](const auto& entry) {
    return IsMissing(*entry.second, state.news);
  };
  if (GUARD("committer.settle",
            std::ranges::any_of(last, is_missing) || state.answers.size() < sent.answers.size())) {
    return false;
  }
  if (!GUARD("committer.settle-compacted", state.news.compacted.empty())) {
    return absl::OutOfRangeError("the transaction's rows were compacted meanwhile");
  }
  if (GUARD_AGAINST("committer.settle-awaits-standby", state.may_lack_standby)) {
    if (const absl::Status confirmed = lock->Commit(deadline).why; !confirmed.ok()) {
      return absl::UnavailableError("no standby confirmed the commit: " + MessageOf(confirmed));
    }
  }
  return true;
}

std::optional<bool> AskUntilResolved(
    CommitContext& context, Batch& batch,
    absl::FunctionRef<absl::StatusOr<bool>(Deadline)> has_committed) {
  {
    MutexLock lock(context.mutex);
    ++context.counters.unknown;
  }
  const absl::Status unknown = absl::UnknownError("the store did not answer the commit in time");
  Log(Severity::kWarning, "commit outcome unknown, resolving", {{"rows", batch.rows().size()}});
  for (batch.FinishLate(unknown); !batch.empty(); batch.FinishLate(unknown)) {
    const Deadline deadline = batch.EarliestDeadline();
    const absl::StatusOr<bool> present = has_committed(deadline);
    if (present.ok()) {
      Log(Severity::kInfo, "commit outcome resolved", {{"committed", *present}});
      return *present;
    }
    if (absl::IsOutOfRange(present.status()) ||
        context.queue.WaitForStop(Deadline::After(kSettleInterval).EarlierOf(deadline))) {
      break;
    }
  }
  batch.Finish(CommandOutcome::Kind::kUnknown, unknown);
  return std::nullopt;
}

}  // namespace engine::inline libhalo
