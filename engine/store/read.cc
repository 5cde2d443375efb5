// Store::Read answers from memory, and Store::History follows a key's records through the journal.

#include "engine/base/guard.h"
#include "engine/row_damage.h"
#include "engine/store/user_code.h"
#include "engine/store/view_reader.h"

namespace engine {
namespace {

constexpr std::size_t kHistoryPageRows = 1000;

// Returns the newest first. Each page begins with a known record, whose digest proves its history.
absl::StatusOr<std::vector<Record>> ReadHistory(Journal& journal, StreamId stream,
                                                const TableRow& row, std::size_t limit,
                                                Deadline deadline) {
  std::vector<Record> records;
  for (Checkpoint known(row.position, row.digest);; records.pop_back()) {
    const auto wanted = static_cast<int>(std::min(limit - records.size(), kHistoryPageRows));
    ASSIGN_OR_RETURN(std::vector<Record> page,
                     journal.ReadKeyHistory(stream, known.position(), wanted, deadline));
    if (page.empty() || !GUARD("library.one-history", Checkpoint::After(page.front()) == known)) {
      return absl::UnavailableError("the key's records changed while they were read");
    }
    for (Record& record : page) {
      if (!GUARD("library.history-checksum", record.checksum == RowChecksum(record))) {
        return Damage(record, "the checksum does not match the row");
      }
      records.push_back(std::move(record));
    }
    if (records.size() == limit || page.size() == 1 ||
        records.back().previous == Position::kBeforeFirst) {
      return records;
    }
    known = Checkpoint::After(records.back());
  }
}

}  // namespace

absl::Status Store::Read(const std::function<void(const Reader&)>& read, Freshness freshness) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  const Deadline deadline = core_->NewDeadline();
  absl::StatusOr<ViewPtr> view;
  RETURN_IF_ERROR(RetryUntil(deadline, [&] {
    view = HealthyView(runtime().main(), freshness, deadline);
    return view.status();
  }));
  const ViewReader state(*core_, **view);
  return RunUserCode(AllowedCalls::kReads, [&] {
    read(state);
    return state.error();
  });
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   std::size_t limit) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  if (!table.definition().spec.keyed) {
    return absl::InvalidArgumentError("stream " + table.name() + " has no keys; use Subscribe");
  }
  RETURN_IF_ERROR(core_->CheckOpened(table));
  const Deadline deadline = core_->NewDeadline();
  std::vector<Record> records;
  const auto attempt = [&]() -> absl::Status {
    records.clear();
    ASSIGN_OR_RETURN(const auto view, HealthyView(runtime().main(), Freshness::kLatest, deadline));
    const TableRow* row = TableImage::In(*view, table).Find(key);
    if (row == nullptr || limit == 0) {
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(records, ReadHistory(runtime().journal(), table.id(), *row, limit, deadline));
    const bool is_whole = records.size() == std::min<std::uint64_t>(limit, row->records);
    if (table.definition().holds_events && !GUARD("library.whole-history", is_whole)) {
      return Damage(records.back(), "`previous` does not lead to the key's earlier events");
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(RetryUntil(deadline, attempt));
  std::ranges::reverse(records);
  return records;
}

}  // namespace engine
