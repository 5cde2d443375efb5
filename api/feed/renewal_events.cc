#include "api/feed/renewal_events.h"

#include <algorithm>

#include "api/feed/watch_event.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/statuses/renewal.h"
#include "projections/statuses/state.h"

namespace api {
namespace {

using projections::StatusesImage;

constexpr std::size_t kRenewalTextBytes = std::size_t{4} << 20;
// One read of a backlog fetches about so many replaced records, and so many bytes of them.
constexpr std::size_t kRenewedRowsAtOnce = 128;
constexpr std::size_t kRenewedBytesAtOnce = std::size_t{1} << 20;

template <class Table>
absl::StatusOr<engine::Payload> RenewedPayload(const absl::StatusOr<engine::Record>& row,
                                               std::string_view id) {
  RETURN_IF_ERROR(row.status());
  const auto table = schemas::DecodeAs<Table>(row->payload);
  if (!table.ok() || schemas::Text((*table)->resource_id()) != id) {
    return engine::MarkedAsHistoryChanged("the history has diverged");
  }
  return row->payload;
}

// Takes the records from `image` unless they have been replaced there, and else from `read`.
absl::StatusOr<RenewedRecords> FindRenewed(const engine::Record& row, const StatusesImage* image,
                                           const auto& read) {
  ASSIGN_OR_RETURN(const schemas::Renewal renewal, schemas::DecodeRenewal(row.payload));
  const std::string_view id = projections::StatusKey(row.key).resource_id;
  RenewedRecords renewed;
  if (renewal.renews_report) {
    const engine::Position position = renewal.reports.front().position;
    if (const auto* report = image == nullptr ? nullptr : image->FindReportAt(id, position)) {
      renewed.report = report->payload();
    } else {
      ASSIGN_OR_RETURN(renewed.report, RenewedPayload<schemas::AdapterReport>(read(position), id));
    }
  }
  if (renewal.renews_conditions) {
    const auto* status = image == nullptr ? nullptr : image->Find(id);
    if (status != nullptr &&
        GUARD("watch.renewed-then", status->position() == renewal.conditions)) {
      renewed.conditions = status->payload();
    } else {
      ASSIGN_OR_RETURN(renewed.conditions,
                       RenewedPayload<schemas::ResourceStatus>(read(renewal.conditions), id));
    }
  }
  return renewed;
}

// Returns null unless the journal has the view's history: positions mean nothing in another one.
const StatusesImage* StatusesOfSameHistory(const engine::View& view, engine::Journal& journal,
                                           engine::Deadline deadline) {
  const engine::StreamView& stream = *view.Find(StatusesImage::kStream);
  return CheckHistory(journal, {{stream.stream, stream.position, stream.digest}}, deadline).ok()
             ? engine::ImageIn<StatusesImage>(view).value_or(nullptr)
             : nullptr;
}

RenewalEvents::Texts RenderRenewal(const BacklogRow& row, const engine::Catalogue& catalogue,
                                   const projections::Registry& registry) {
  const schemas::Renewal renewal = schemas::DecodeRenewal(row.record.payload).value();
  RenewalEvents::Texts texts;
  engine::Record whole = row.record;
  if (renewal.renews_report) {
    whole.key = projections::ReportTable::KeyOf(projections::ReportIn(row.renewed.report.view()));
    whole.payload =
        projections::WithReportTime(row.renewed.report, renewal.reports.front().last_report_time);
    texts.report = EventText(whole, catalogue, registry);
  }
  if (renewal.renews_conditions) {
    whole.key = projections::StatusKey(row.record.key).resource_id;
    whole.payload =
        projections::WithUpdatedTimes(row.renewed.conditions, renewal.last_updated_times);
    texts.conditions = EventText(whole, catalogue, registry);
  }
  return texts;
}

}  // namespace

std::optional<BacklogRow> RowFromMemory(Store& store, const RecentPtr& recent) {
  BacklogRow row{recent->record, recent->before, recent};
  if (!projections::IsRenewal(row.record)) {
    return row;
  }
  const auto read = [&store](engine::Position position) -> absl::StatusOr<engine::Record> {
    const engine::Position before{engine::Raw(position) - 1};
    if (const RecentPtr held = store.recent().Next({{StatusesImage::kStream, before, {}}}).record) {
      return held->record;
    }
    return absl::NotFoundError("the record is not in memory");
  };
  const engine::ViewPtr view = store.main().Last();
  auto renewed =
      FindRenewed(row.record, engine::ImageIn<StatusesImage>(*view).value_or(nullptr), read);
  if (!renewed.ok()) {
    return std::nullopt;
  }
  row.renewed = *std::move(renewed);
  return row;
}

// A renewed record was live when its renewal came, so compaction keeps it until it passes that.
absl::Status ReadRenewed(Store& store, Backlogs& backlogs, std::vector<BacklogRow>& rows,
                         engine::Deadline deadline) {
  if (std::ranges::none_of(rows, projections::IsRenewal, &BacklogRow::record)) {
    return absl::OkStatus();
  }
  engine::Journal& journal = store.journal();
  const std::uint64_t history = store.recent().generation();
  const engine::ViewPtr view = store.main().Last();
  const StatusesImage* image = StatusesOfSameHistory(*view, journal, deadline);
  std::map<engine::Position, engine::Record> fetched;
  std::size_t bytes = 0;
  const auto read = [&](engine::Position position) -> absl::StatusOr<engine::Record> {
    if (!fetched.contains(position)) {
      ASSIGN_OR_RETURN(fetched[position],
                       backlogs.RecordAt(StatusesImage::kStream, position, history, deadline));
      bytes += fetched[position].payload.size();
    }
    return fetched[position];
  };
  engine::StreamCursor last;
  auto row = rows.begin();
  for (; row != rows.end() && fetched.size() < kRenewedRowsAtOnce && bytes < kRenewedBytesAtOnce;
       ++row) {
    if (projections::IsRenewal(row->record)) {
      ASSIGN_OR_RETURN(row->renewed, FindRenewed(row->record, image, read));
      last = {row->record.stream, row->record.position, row->record.digest};
    }
  }
  rows.erase(row, rows.end());
  return CheckHistory(journal, {last}, deadline);  // A failover may have come between the reads.
}

HistoryCursor BeforeOpenRenewal(HistoryCursor cursor) {
  const std::optional<engine::Digest> digest = std::exchange(cursor.before_renewal, std::nullopt);
  for (engine::StreamCursor& at : cursor.streams) {
    if (digest && at.stream == StatusesImage::kStream) {
      at = {at.stream, engine::Position{engine::Raw(at.position) - 1}, *digest};
    }
  }
  return cursor;
}

std::shared_ptr<const RenewalEvents::Texts> RenewalEvents::Of(
    const BacklogRow& row, const engine::Catalogue& catalogue,
    const projections::Registry& registry) {
  const Key key(row.record.position, row.record.digest);
  engine::MutexLock lock(mutex_);
  if (const auto found = texts_.find(key); found != texts_.end()) {
    return found->second;
  }
  while (bytes_ > kRenewalTextBytes) {
    const auto oldest = texts_.extract(order_.front());
    bytes_ -= oldest.mapped()->report.size() + oldest.mapped()->conditions.size();
    order_.pop_front();
  }
  auto texts = std::make_shared<const Texts>(RenderRenewal(row, catalogue, registry));
  bytes_ += texts->report.size() + texts->conditions.size();
  texts_.emplace(key, texts);
  order_.push_back(key);
  return texts;
}

}  // namespace api
