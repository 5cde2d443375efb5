#include "engine/store/padding.h"

#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/own_streams.h"
#include "engine/store/write.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// Each process looks at the store once a second. One that a floor passes must replay the table.
constexpr Duration kTimeForOtherProcesses = std::chrono::milliseconds(1500);
constexpr std::uint64_t kRowsBetweenStopChecks = 5000;
constexpr Duration kPaddingTimeout = std::chrono::seconds(5);

bool IsRemoval(const Record& row) {
  return (row.flags & kTombstone) != 0 && !IsPadding(row);
}

struct Padding {
  Position first;
  Tx tx;
};

// Appends two rows: one for the floor, and one to be the last.
absl::StatusOr<Padding> Pad(StoreCore& core, const Stream& table, std::string_view key,
                            std::optional<Duration> timeout) {
  Position first{};
  const auto pad = [&](ViewReader& state) {
    first = Next(state.End(table).position());
    const StreamView& end = *state.view().Find(table.id());
    const std::string own_key = absl::StrFormat("%s/%d/%d", key, Raw(end.tx), end.at.micros);
    state.AddPadding(table, own_key);
    state.AddPadding(table, own_key);
    return state.error();
  };
  ASSIGN_OR_RETURN(const WriteResult written, CommitWrite(core, pad, {.timeout = timeout}));
  return Padding{first, written.tx};
}

absl::StatusOr<StreamTail> TailOf(Journal& journal, const Stream& table, Duration timeout) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(Deadline::After(timeout)));
  return *std::ranges::find(tails, table.id(), &StreamTail::stream);
}

absl::Status RaiseFloor(StoreCore& core, const Stream& table, Position to, Duration timeout) {
  Journal& journal = core.runtime().journal();
  while (!core.timers().is_stopped()) {
    ASSIGN_OR_RETURN(const StreamTail tail, TailOf(journal, table, timeout));
    if (tail.floor.position >= to) {
      return absl::OkStatus();
    }
    const Position next = std::min(to, Position{Raw(tail.floor.position) + kRowsBetweenStopChecks});
    // Another compactor may move the floor meanwhile.
    const absl::Status raised = Compactor(journal, {}).RaiseTo(table.id(), next, timeout).status();
    RETURN_IF_ERROR(absl::IsAborted(raised) ? absl::OkStatus() : raised);
  }
  return StoppedError();
}

absl::Status FinishTable(StoreCore& core, const Stream& table, const StreamTail& tail,
                         Timestamp old) {
  if (Raw(tail.position) < 2) {
    return absl::OkStatus();
  }
  Journal& journal = core.runtime().journal();
  const Deadline deadline = Deadline::After(kPaddingTimeout);
  ASSIGN_OR_RETURN(const std::vector<Record> first,
                   ReadRowsFrom(journal, table.id(), tail.floor.position, 2, deadline));
  ASSIGN_OR_RETURN(const Record last, ReadRowFrom(journal, table.id(), tail.position, deadline));
  if (first.size() < 2) {
    return absl::OkStatus();
  }
  const bool floor_has_key = first[0].position == tail.floor.position && IsRemoval(first[0]);
  if (tail.position == Next(tail.floor.position)) {
    if (last.at <= old && (floor_has_key || last.previous != Position::kBeforeFirst)) {
      ASSIGN_OR_RETURN(const Padding padding, Pad(core, table, kPaddingKey, kPaddingTimeout));
      // A write may have come first, and its history must stay.
      const bool is_next = GUARD("library.keeps-young", padding.first == Next(tail.position));
      return RaiseFloor(core, table, is_next ? padding.first : tail.position, kPaddingTimeout);
    }
  } else if (floor_has_key && IsPadding(first[1])) {
    RETURN_IF_ERROR(RaiseFloor(core, table, first[1].position, kPaddingTimeout));
  }
  // Otherwise the key would stay at the floor until the next record is old too.
  return IsRemoval(last) ? Pad(core, table, kPaddingKey, kPaddingTimeout).status()
                         : absl::OkStatus();
}

absl::Status ClearFreeSpace(StoreCore& core, Duration timeout) {
  std::uint64_t done = 0;
  do {
    if (core.timers().is_stopped()) {
      return StoppedError();
    }
    ASSIGN_OR_RETURN(done, core.runtime().engine().ClearFreeSpace(done, Deadline::After(timeout)));
  } while (done != 0);
  return absl::OkStatus();
}

}  // namespace

absl::Status Purge(StoreCore& core, const Stream& table, Duration timeout) {
  Runtime& runtime = core.runtime();
  const std::uint64_t history = runtime.history_changes();
  ASSIGN_OR_RETURN(const Padding padding, Pad(core, table, kPurgeKey, timeout));
  if (runtime.heartbeat().counters().speaking > 1) {
    Await<bool>([&](const auto& done) {
      core.timers().Add(core.timers().NewKey(Deadline::After(kTimeForOtherProcesses)),
                        [done] { done(true); });
    }).IgnoreError();
  }
  RETURN_IF_ERROR(RaiseFloor(core, table, padding.first, timeout));
  RETURN_IF_ERROR(FetchAndWait(core, {runtime.main(), Deadline::After(timeout)}).status());
  if (runtime.history_changes() != history) {
    return absl::UnavailableError("the store's history has changed");
  }
  Snapshots* snapshots = runtime.snapshots();
  if (snapshots != nullptr && !table.definition().holds_person_keys) {
    RETURN_IF_ERROR(snapshots->RemoveBefore(padding.tx));
  }
  return ClearFreeSpace(core, timeout);
}

absl::StatusOr<bool> HasRemovalToPurge(StoreCore& core, const Stream& table, Duration timeout) {
  Journal& journal = core.runtime().journal();
  ASSIGN_OR_RETURN(const StreamTail tail, TailOf(journal, table, timeout));
  for (Position from = std::max(tail.floor.position, Position{1}); from <= tail.position;) {
    if (core.timers().is_stopped()) {
      return StoppedError();
    }
    ASSIGN_OR_RETURN(
        const std::vector<Record> rows,
        ReadRowsFrom(journal, table.id(), from, static_cast<int>(kRowsBetweenStopChecks),
                     Deadline::After(timeout)));
    if (std::ranges::any_of(rows, IsRemoval)) {
      return true;
    }
    from = Next(rows.back().position);
  }
  return false;
}

std::optional<Record> RecordBeforePadding(const Record& row) {
  const std::size_t last = row.key.rfind('/');
  if (!IsPadding(row) || std::ranges::count(row.key, '/') != 3) {
    return std::nullopt;
  }
  const char* end = row.key.data() + row.key.size();
  std::int64_t tx = 0;
  Record before;
  std::from_chars(&row.key[row.key.rfind('/', last - 1) + 1], end, tx);
  std::from_chars(&row.key[last + 1], end, before.at.micros);
  before.tx = static_cast<Tx>(tx);
  return before;
}

absl::Status FinishCompaction(StoreCore& core, Timestamp now, const Retentions& retentions) {
  std::vector<StreamTail> tails;
  absl::Status damage;
  for (const Stream& table : core.streams()) {
    if (!retentions.contains(table.id()) || table.id() == CheckpointTable().id()) {
      continue;
    }
    if (tails.empty()) {
      ASSIGN_OR_RETURN(tails, core.runtime().journal().Tails(Deadline::After(kPaddingTimeout)));
    }
    const StreamTail& tail = *std::ranges::find(tails, table.id(), &StreamTail::stream);
    const Timestamp old{now.micros - retentions.at(table.id()) / std::chrono::microseconds(1)};
    const absl::Status status = UnavailableIfHistoryChanged(FinishTable(core, table, tail, old));
    // A damaged table does not hold up the others.
    RETURN_IF_ERROR(absl::IsDataLoss(status) ? absl::OkStatus() : status);
    damage.Update(status);
  }
  return damage;
}

absl::Status Store::Purge(const Stream& table, std::optional<Duration> timeout) {
  return core_->watch().Run("Purge", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    RETURN_IF_ERROR(CheckTimeout(timeout));
    RETURN_IF_ERROR(core_->declared().CheckHasRecords(table));
    if (table.definition().holds_events) {
      return absl::InvalidArgumentError("the events of " + table.name() + " cannot be removed");
    }
    const absl::Status status =
        engine::Purge(*core_, table, timeout.value_or(core_->options().timeout));
    return status.ok() ? status
                       : absl::Status(status.code(), "the purge is not finished, so repeat it: " +
                                                         MessageOf(status));
  });
}

}  // namespace engine::inline libhalo
