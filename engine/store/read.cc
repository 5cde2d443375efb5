// Store::Read answers from memory. History and ReadAsOf follow a key's records through the journal.

#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/key_history.h"
#include "engine/store/stream_feed.h"
#include "engine/tables/user_code.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {
namespace {

absl::Status CheckRead(std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  return CheckTimeout(timeout);
}

FetchRequest RequestOf(StoreCore& core, const ReadOptions& options) {
  return {.lane = core.runtime().main(),
          .deadline = core.NewDeadline(options.timeout),
          .freshness = options.freshness,
          .stop = options.stop};
}

absl::Status ReadFetched(StoreCore& core, const ReadFunction& read, const std::stop_token& stop,
                         const absl::StatusOr<Fetched>& fetched) {
  RETURN_IF_ERROR(stop.stop_requested() ? CancelledByCallerError() : fetched.status());
  return RunRead(ViewReader(core.declared(), *fetched->view, [&core] { return core.Now(); }), read);
}

absl::Status CheckHasHistory(const StoreCore& core, const Stream& table) {
  RETURN_IF_ERROR(core.declared().CheckHasRecords(table));
  return table.definition().spec.keyed
             ? absl::OkStatus()
             : absl::InvalidArgumentError("stream " + table.name() + " has no keys; use Subscribe");
}

}  // namespace

absl::Status Store::Read(const ReadFunction& read, const ReadOptions& options) {
  RETURN_IF_ERROR(CheckRead(options.timeout));
  return ReadFetched(*core_, read, options.stop, FetchAndWait(*core_, RequestOf(*core_, options)));
}

void Store::ReadAsync(ReadFunction read, const ReadOptions& options, Callback<absl::Status> done) {
  core_->callbacks().Run<Fetched>(
      CheckRead(options.timeout),
      [&core = *core_, read = std::move(read), stop = options.stop,
       done = std::move(done)](const absl::StatusOr<Fetched>& fetched) mutable {
        done(ReadFetched(core, read, stop, fetched));
      },
      [&](Callback<absl::StatusOr<Fetched>> end) {
        Fetch(*core_, RequestOf(*core_, options), std::move(end));
      });
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   const HistoryOptions& options) {
  RETURN_IF_ERROR(CheckRead(options.timeout));
  RETURN_IF_ERROR(CheckHasHistory(*core_, table));
  const Deadline deadline = core_->NewDeadline(options.timeout);
  std::optional<std::vector<Record>> page;
  const auto read = [&, &core = *core_](const View& view, const auto& has_ended) -> absl::Status {
    ASSIGN_OR_RETURN(page,
                     KeyHistory(core, view, table, key, deadline, has_ended).ReadPage(options));
    return page ? core.AddMetadata(view, *page, deadline) : absl::OkStatus();
  };
  RETURN_IF_ERROR(FetchAndRead(*core_, deadline, read));
  if (!page) {
    return MarkedAsHistoryChanged("the history of " + table.name() +
                                  " has changed, or `after` names no record of this key");
  }
  return *std::move(page);
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   std::size_t limit,
                                                   std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(*core_, table));
  const Deadline deadline = core_->NewDeadline(timeout);
  std::vector<Record> records;
  const auto read = [&, &core = *core_](const View& view, const auto& has_ended) -> absl::Status {
    ASSIGN_OR_RETURN(records, KeyHistory(core, view, table, key, deadline, has_ended).Read(limit));
    return core.AddMetadata(view, records, deadline);
  };
  RETURN_IF_ERROR(FetchAndRead(*core_, deadline, read));
  return records;
}

absl::StatusOr<Stream::Definition::State> Store::FoldAsOf(const Stream& table, std::string_view key,
                                                          const AsOf& point,
                                                          std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(*core_, table));
  const Deadline deadline = core_->NewDeadline(timeout);
  const TableSpec without_indexes{table};
  TableRowPtr row;
  absl::Status refusal;  // Another attempt would not mend this.
  const auto fold = [&](const Record& record) {
    absl::StatusOr<TableRowPtr> next = EvolveRow(without_indexes, row.get(), record, true);
    if (next.ok()) {
      row = *std::move(next);
      return absl::OkStatus();
    }
    if (!IsOutOfMemory(next.status())) {
      refusal = RefusalOf(table, record, next.status());
    }
    return next.status();
  };
  const auto read = [&, &core = *core_](const View& view, const auto& has_ended) {
    row = nullptr;
    const absl::Status status = KeyHistory(core, view, table, key, deadline, has_ended)
                                    .VisitAsOf(point.At(core.Now()), fold);
    return refusal.ok() ? status : absl::OkStatus();
  };
  RETURN_IF_ERROR(FetchAndRead(*core_, deadline, read));
  RETURN_IF_ERROR(refusal);
  return row == nullptr ? nullptr : row->state;
}

}  // namespace engine::inline libhalo
