// Store::Read answers from memory. History and ReadAsOf follow a key's records through the journal.

#include "engine/base/guard.h"
#include "engine/row_damage.h"
#include "engine/store/fetch.h"
#include "engine/store/past.h"
#include "engine/store/user_code.h"
#include "engine/store/view_reader.h"

namespace engine::inline libhalo {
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

absl::StatusOr<std::vector<Record>> HistoryOf(Journal& journal, const Stream& table,
                                              const std::string& key, std::size_t limit,
                                              Deadline deadline, const View& view) {
  const TableRow* row = TableImage::In(view, table).Find(key);
  if (row == nullptr || limit == 0) {
    return std::vector<Record>();
  }
  ASSIGN_OR_RETURN(auto records, ReadHistory(journal, table.id(), *row, limit, deadline));
  const bool is_whole = records.size() == std::min<std::uint64_t>(limit, row->records);
  if (table.definition().holds_events && !GUARD("library.whole-history", is_whole)) {
    return Damage(records.back(), "`previous` does not lead to the key's earlier events");
  }
  std::ranges::reverse(records);
  return records;
}

absl::Status CheckRead(std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  return CheckTimeout(timeout);
}

absl::Status ReadFetched(const StoreCore& core, const std::function<void(const Reader&)>& read,
                         const absl::StatusOr<Fetched>& fetched) {
  RETURN_IF_ERROR(fetched.status());
  return RunRead(ViewReader(core.declared(), *fetched->view), read);
}

absl::Status CheckHasHistory(const StoreCore& core, const Stream& table) {
  RETURN_IF_ERROR(core.declared().CheckHasRecords(table));
  return table.definition().spec.keyed
             ? absl::OkStatus()
             : absl::InvalidArgumentError("stream " + table.name() + " has no keys; use Subscribe");
}

// Returns the records whose fold is the key's state at `point`.
absl::StatusOr<std::vector<Record>> RecordsAsOf(Journal& journal, const Stream& table,
                                                const std::string& key, AsOf point,
                                                Deadline deadline, const View& view) {
  ASSIGN_OR_RETURN(auto records, HistoryOf(journal, table, key, SIZE_MAX, deadline, view));
  std::erase_if(records, [point](const Record& record) { return !point.Includes(record); });
  if (table.definition().holds_events) {
    return records;
  }
  // The key's history ends at its last removal.
  return records.empty() ? FindPastRecord(journal, table, key, point, deadline)
                         : std::vector{records.back()};
}

}  // namespace

absl::Status Store::Read(const std::function<void(const Reader&)>& read, Freshness freshness,
                         std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  return ReadFetched(
      *core_, read,
      FetchAndWait(*core_, {runtime().main(), core_->NewDeadline(timeout), freshness}));
}

void Store::ReadAsync(std::function<void(const Reader&)> read, Callback<absl::Status> done,
                      Freshness freshness, std::optional<Duration> timeout) {
  core_->callbacks().Run<Fetched>(
      CheckRead(timeout),
      [&core = *core_, read = std::move(read),
       done = std::move(done)](const absl::StatusOr<Fetched>& fetched) mutable {
        done(ReadFetched(core, read, fetched));
      },
      [&](Callback<absl::StatusOr<Fetched>> end) {
        Fetch(*core_, {runtime().main(), core_->NewDeadline(timeout), freshness}, std::move(end));
      });
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   std::size_t limit,
                                                   std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(*core_, table));
  FetchRequest request{runtime().main(), core_->NewDeadline(timeout)};
  request.read_records = std::bind_front(HistoryOf, std::ref(runtime().journal()), table,
                                         std::string(key), limit, request.deadline);
  ASSIGN_OR_RETURN(Fetched fetched, FetchAndWait(*core_, std::move(request)));
  return std::move(fetched.records);
}

absl::StatusOr<Stream::Definition::State> Store::FoldAsOf(const Stream& table, std::string_view key,
                                                          AsOf point,
                                                          std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(*core_, table));
  FetchRequest request{runtime().main(), core_->NewDeadline(timeout)};
  request.read_records = std::bind_front(RecordsAsOf, std::ref(runtime().journal()), table,
                                         std::string(key), point, request.deadline);
  ASSIGN_OR_RETURN(const Fetched fetched, FetchAndWait(*core_, std::move(request)));
  const TableSpec without_indexes{table};
  TableRowPtr row;
  for (const Record& record : fetched.records) {
    const absl::StatusOr<TableRowPtr> next = EvolveRow(without_indexes, row.get(), record, true);
    if (!next.ok()) {
      return RefusalOf(table, record, next.status());
    }
    row = *next;
  }
  return row == nullptr ? nullptr : row->state;
}

}  // namespace engine::inline libhalo
