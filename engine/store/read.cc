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

absl::StatusOr<std::vector<Record>> ReadHistoryPage(StoreCore& core, const Stream& table,
                                                    std::string_view key,
                                                    const HistoryOptions& options) {
  RETURN_IF_ERROR(CheckRead(options.timeout));
  RETURN_IF_ERROR(CheckHasHistory(core, table));
  const Deadline deadline = core.NewDeadline(options.timeout);
  std::optional<std::vector<Record>> page;
  const auto read = [&](const View& view, const auto& has_ended) -> absl::Status {
    ASSIGN_OR_RETURN(page,
                     KeyHistory(core, view, table, key, deadline, has_ended).ReadPage(options));
    return page ? core.AddMetadata(view, *page, deadline) : absl::OkStatus();
  };
  RETURN_IF_ERROR(FetchAndRead(core, deadline, read));
  if (!page) {
    return MarkedAsHistoryChanged("the history of " + table.name() +
                                  " has changed, or `after` names no record of this key");
  }
  return *std::move(page);
}

absl::StatusOr<std::vector<Record>> ReadNewestHistory(StoreCore& core, const Stream& table,
                                                      std::string_view key, std::size_t limit,
                                                      std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(core, table));
  const Deadline deadline = core.NewDeadline(timeout);
  std::vector<Record> records;
  const auto read = [&](const View& view, const auto& has_ended) -> absl::Status {
    ASSIGN_OR_RETURN(records, KeyHistory(core, view, table, key, deadline, has_ended).Read(limit));
    return core.AddMetadata(view, records, deadline);
  };
  RETURN_IF_ERROR(FetchAndRead(core, deadline, read));
  return records;
}

absl::StatusOr<Stream::Definition::State> FoldKeyAsOf(StoreCore& core, const Stream& table,
                                                      std::string_view key, const AsOf& point,
                                                      std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckRead(timeout));
  RETURN_IF_ERROR(CheckHasHistory(core, table));
  const Deadline deadline = core.NewDeadline(timeout);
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
  const auto read = [&](const View& view, const auto& has_ended) {
    row = nullptr;
    const absl::Status status = KeyHistory(core, view, table, key, deadline, has_ended)
                                    .VisitAsOf(point.At(core.Now()), fold);
    return refusal.ok() ? status : absl::OkStatus();
  };
  RETURN_IF_ERROR(FetchAndRead(core, deadline, read));
  RETURN_IF_ERROR(refusal);
  return row == nullptr ? nullptr : row->state;
}

}  // namespace

absl::Status Store::Read(const ReadFunction& read, const ReadOptions& options) {
  return core_->watch().Run("Read", [&, &core = *core_]() -> absl::Status {
    RETURN_IF_ERROR(CheckRead(options.timeout));
    return ReadFetched(core, read, options.stop, FetchAndWait(core, RequestOf(core, options)));
  });
}

// The callback owns `read`, so the caller's functions are destroyed on the callbacks' thread.
void Store::ReadAsync(ReadFunction read, const ReadOptions& options, Callback<absl::Status> done) {
  auto owned = std::make_unique<const ReadFunction>(std::move(read));
  const auto start = [&, &core = *core_, &kept = *owned](auto end) {
    FetchRequest request = RequestOf(core, options);
    request.needs_thread = true;
    Fetch(core, std::move(request),
          [&core, &kept, stop = options.stop, fence = core.callbacks().default_fence(),
           end = std::move(end)](const absl::StatusOr<Fetched>& fetched) mutable {
            const Callbacks::FenceScope fenced(&core.callbacks(), std::move(fence));
            end(ReadFetched(core, kept, stop, fetched));
          });
  };
  core_->callbacks().Run<absl::Status>(
      core_->watch().Begin("Read"), CheckRead(options.timeout),
      [owned = std::move(owned), done = std::move(done)](absl::Status status) mutable {
        done(std::move(status));
      },
      start);
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   const HistoryOptions& options) {
  return core_->watch().Run("History",
                            [&] { return ReadHistoryPage(*core_, table, key, options); });
}

absl::StatusOr<std::vector<Record>> Store::History(const Stream& table, std::string_view key,
                                                   std::size_t limit,
                                                   std::optional<Duration> timeout) {
  return core_->watch().Run("History",
                            [&] { return ReadNewestHistory(*core_, table, key, limit, timeout); });
}

absl::StatusOr<Stream::Definition::State> Store::FoldAsOf(const Stream& table, std::string_view key,
                                                          const AsOf& point,
                                                          std::optional<Duration> timeout) {
  return core_->watch().Run("ReadAsOf",
                            [&] { return FoldKeyAsOf(*core_, table, key, point, timeout); });
}

}  // namespace engine::inline libhalo
