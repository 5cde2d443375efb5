#include "api/feed/watch_filter.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/resources/document.h"
#include "projections/search/evaluate.h"
#include "schemas/streams.h"

namespace api {
namespace {

// A turn ends after this time, or once it has rendered this much.
constexpr engine::Duration kFilterTurn = std::chrono::milliseconds(10);
constexpr std::size_t kFilterTurnBytes = std::size_t{64} << 10;
// A filtered watch may be this many records of one stream behind.
constexpr std::uint64_t kMaxFilterLag = 1'000'000;
// An index starts over at this length, unless a watch is far behind.
constexpr std::uint64_t kLiveIndexSpan = 65'536;

bool HasConditionTest(const projections::search::Node& node) {
  using projections::search::FieldKind;
  if (node.kind != projections::search::NodeKind::kTest) {
    return std::ranges::any_of(node.children, HasConditionTest);
  }
  const FieldKind field = node.test.field.kind;
  return field != FieldKind::kColumn && field != FieldKind::kLabel && field != FieldKind::kSpec;
}

engine::Tx TransactionBefore(engine::Tx tx) {
  return engine::Tx{engine::Raw(tx) - 1};
}

}  // namespace

struct FilterThread::Histories {
  explicit Histories(Feed& feed)
      : resources(feed.store(), feed.backlogs(), schemas::kResourcesStream),
        conditions(feed.store(), feed.backlogs(), schemas::kStatusesStream) {}

  KeyHistory resources;
  KeyHistory conditions;
  std::uint64_t generation = 0;  // It rises when the history changes.
  const std::shared_ptr<void> hold = std::make_shared<bool>();
};

bool WatchSelection::ReadsConditions() const {
  return search != nullptr && GUARD_AGAINST("watch.conditions", HasConditionTest(*search));
}

WatchFilter::WatchFilter(FilterThread& thread, WatchSelection selection)
    : thread_(thread),
      selection_(std::move(selection)),
      reads_conditions_(selection_.ReadsConditions()) {}

// The last filter frees the indexes, which can take too long for the I/O thread.
WatchFilter::~WatchFilter() {
  if (histories_ != nullptr) {
    thread_.Run([histories = std::move(histories_)] {});
  }
}

KeyHistory* WatchFilter::HistoryOf(engine::StreamId stream) const {
  if (stream == schemas::kResourcesStream) {
    return &histories_->resources;
  }
  return reads_conditions_ ? &histories_->conditions : nullptr;
}

absl::Status WatchFilter::Sift(const engine::Cursors& from, std::vector<BacklogRow>& rows) {
  Store& store = thread_.feed_.store();
  histories_ = thread_.histories_.lock();
  if (histories_ == nullptr) {
    histories_ = std::make_shared<FilterThread::Histories>(thread_.feed_);
    thread_.histories_ = histories_;
  }
  const std::uint64_t generation = store.recent().generation();
  if (std::exchange(histories_->generation, generation) != generation) {
    histories_->resources.Clear();
    histories_->conditions.Clear();
  }
  const engine::ViewPtr view = store.main().Last();
  const engine::Deadline turn = engine::Deadline::After(kFilterTurn);
  ASSIGN_OR_RETURN(const bool is_covered, Cover(*view, from, rows.front().record.tx, turn));
  hold_ = is_covered && rows.front().recent != nullptr ? nullptr : histories_->hold;
  if (!is_covered) {
    return absl::OkStatus();
  }
  const auto end = std::ranges::find_if(
      rows, [&view](const BacklogRow& row) { return row.record.tx > view->tx; });
  for (auto row = rows.begin(); row != end; ++row) {
    if (KeyHistory* history = HistoryOf(row->record.stream)) {
      RETURN_IF_ERROR(history->Offer(row->record));
    }
  }
  std::size_t bytes = 0;
  for (auto row = rows.begin(); row != end; ++row) {
    RETURN_IF_ERROR(JudgeRow(*row));
    bytes += row->verdict->members.size() + row->conditions_verdict.members.size();
    if (bytes > kFilterTurnBytes || turn.HasPassed()) {
      break;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> WatchFilter::Cover(const engine::View& view, const engine::Cursors& from,
                                        engine::Tx tx, engine::Deadline turn) {
  const std::uint64_t max_span =
      histories_->hold.use_count() > 1 ? 2 * kMaxFilterLag : kLiveIndexSpan;
  for (const engine::StreamCursor& cursor : from) {
    const engine::StreamView& stream = *view.Find(cursor.stream);
    RETURN_IF_ERROR(stream.health);
    KeyHistory* history = HistoryOf(cursor.stream);
    if (history == nullptr) {
      continue;
    }
    if (engine::Raw(stream.position) > engine::Raw(cursor.position) + kMaxFilterLag) {
      return absl::OutOfRangeError("the cursor lies too far back for a filter");
    }
    if (history->SpanTo(view) > max_span) {
      history->Clear();
    }
    ASSIGN_OR_RETURN(const bool is_covered, history->Cover(view, TransactionBefore(tx), turn));
    if (!is_covered) {
      return false;
    }
  }
  return true;
}

// A resource never changes its kind or its tenant.
bool WatchFilter::IsInScope(const projections::ResourceEntry& resource) const {
  return (selection_.kind.empty() || resource.kind() == selection_.kind) &&
         GUARD("watch.filter-tenant", selection_.tenant.Sees(resource));
}

absl::StatusOr<bool> WatchFilter::Matches(const KeyState& state, const std::string& id,
                                          engine::Tx tx) {
  if (state.resource == nullptr || !IsInScope(*state.resource)) {
    return false;
  }
  KeyState status;
  if (reads_conditions_) {
    ASSIGN_OR_RETURN(status, histories_->conditions.ConditionsAt(id, tx));
  }
  using projections::search::Truth;
  const Truth truth = selection_.search == nullptr
                          ? Truth::kTrue
                          : projections::search::TruthOfSearchWith(
                                *selection_.search, *state.resource, status.conditions.get());
  // The watch ends, and its client lists again. That list gets 400 with the same explanation.
  if (truth == Truth::kAmbiguous) {
    return absl::OutOfRangeError(projections::search::ExplainAmbiguity(id));
  }
  return truth == Truth::kTrue;
}

absl::Status WatchFilter::JudgeRow(BacklogRow& row) {
  const bool is_conditions = row.record.stream == schemas::kStatusesStream &&
                             row.record.key.find('/') == std::string::npos;
  ASSIGN_OR_RETURN(row.verdict, Judge(row.record, is_conditions));
  if (row.renewed.conditions.size() > 0) {
    ASSIGN_OR_RETURN(row.conditions_verdict, Judge(row.record, /*is_conditions=*/true));
  }
  return absl::OkStatus();
}

absl::StatusOr<FilterVerdict> WatchFilter::Judge(const engine::Record& record, bool is_conditions) {
  const bool is_status = record.stream == schemas::kStatusesStream;
  const std::string id(is_status ? projections::StatusKey(record.key).resource_id : record.key);
  const bool is_watched = !is_status || selection_.shows_statuses;
  const bool may_move = is_conditions && reads_conditions_;
  if (!is_watched && !may_move) {
    return FilterVerdict();
  }
  ASSIGN_OR_RETURN(const KeyState after, histories_->resources.StateAt(id, record.tx));
  if (after.resource != nullptr && !IsInScope(*after.resource)) {
    return FilterVerdict();
  }
  ASSIGN_OR_RETURN(const bool matches, Matches(after, id, record.tx));
  if (matches && !may_move) {
    return FilterVerdict{.is_sent = true};
  }
  const engine::Tx earlier = TransactionBefore(record.tx);
  const absl::StatusOr<KeyState> before = histories_->resources.StateAt(id, earlier);
  absl::StatusOr<bool> matched =
      before.status().ok() ? Matches(*before, id, earlier) : absl::StatusOr<bool>(before.status());
  // If the earlier state is gone, an event too many does no harm, unless it may be another
  // tenant's. The watch then ends, and its client lists again.
  const bool is_visible = before.ok() || after.resource != nullptr || selection_.tenant.is_all();
  if (absl::IsOutOfRange(matched.status()) && GUARD("watch.filter-unknown-tenant", is_visible)) {
    matched = !matches;
  }
  RETURN_IF_ERROR(matched.status());
  // No record of `resources` tells the client of such a move.
  const bool moves = may_move && matches != *matched && after.resource != nullptr &&
                     (!before.ok() || before->position == after.position);
  FilterVerdict verdict{.is_sent = (matches || *matched) && (is_watched || moves)};
  if (moves) {
    verdict.members = ResourceMembers(*after.resource);
  }
  if (GUARD_AGAINST("watch.left", *matched && !matches)) {
    verdict.members += ",\"left\":true";
  }
  return verdict;
}

std::string WatchFilter::ResourceMembers(const projections::ResourceEntry& resource) const {
  std::string members =
      ",\"generation\":" + std::to_string(resource.table().generation()) + ",\"resource\":";
  projections::AppendResourceState(resource.table(), thread_.feed_.kinds()->registry, members);
  return members;
}

}  // namespace api
