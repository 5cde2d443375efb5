#include "engine/store/key_history.h"

#include <deque>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/store/call.h"
#include "engine/store/past.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kHistoryPageRows = 1000;
// On its way back, VisitAsOf keeps this much of the events, so it reads a short history only once.
constexpr std::size_t kKeptHistoryBytes = std::size_t{8} << 20;

// The events of one page that a point includes.
struct HistoryPart {
  Checkpoint newest;
  std::size_t count;
  std::vector<Record> kept;  // It is empty if they must be read again.
};

absl::Status HistoryMovedError() {
  return absl::UnavailableError("the key's records changed while they were read");
}

bool IsGone(const absl::Status& read) {
  return absl::IsOutOfRange(read) || IsHistoryChanged(read);
}

// Returns a function for KeyHistory::Walk that appends all pages to `records`.
auto CollectPagesIn(std::vector<Record>& records) {
  return [&records](std::vector<Record> page) {
    std::ranges::move(page, std::back_inserter(records));
    return true;
  };
}

void DropAfter(const AsOf& point, std::vector<Record>& page) {
  std::erase_if(page, [point](const Record& record) { return !point.Includes(record); });
}

}  // namespace

absl::StatusOr<std::vector<Record>> KeyHistory::Read(std::size_t limit) const {
  std::vector<Record> records;
  RETURN_IF_ERROR(Walk(limit, CollectPagesIn(records)));
  std::ranges::reverse(records);
  return records;
}

absl::StatusOr<std::optional<std::vector<Record>>> KeyHistory::ReadPage(
    const HistoryOptions& options) const {
  ASSIGN_OR_RETURN(const TableRowPtr row, row_);
  if (options.after) {
    ASSIGN_OR_RETURN(const bool is_own, IsOwnRecord(*options.after));
    if (!GUARD("library.page-of-own-key", is_own)) {
      return std::nullopt;
    }
  }
  if (row == nullptr || options.limit == 0) {
    return std::vector<Record>();
  }
  if (!options.descending && table_.definition().holds_events) {
    ASSIGN_OR_RETURN(auto scanned, ScanForward(*row, options));
    if (scanned) {
      return scanned;
    }
  }
  const Position passed = options.after.value_or(Checkpoint()).position();
  std::deque<Record> page;  // The newest comes first.
  const auto take = [&](Record& record) {
    if ((options.since && record.at < *options.since) ||
        (!options.descending && record.position <= passed)) {
      return false;
    }
    if (record.position != passed && (!options.until || record.at < *options.until)) {
      page.push_back(std::move(record));
    }
    if (page.size() > options.limit) {
      page.pop_front();
    }
    return !options.descending || page.size() < options.limit;
  };
  const Checkpoint newest(row->position, row->digest);
  RETURN_IF_ERROR(options.descending ? WalkBack(options.after.value_or(newest),
                                                std::min(options.limit, kHistoryPageRows) + 1, take)
                                     : WalkBack(newest, kHistoryPageRows, take));
  if (!options.descending) {
    std::ranges::reverse(page);
  }
  return std::vector(std::move_iterator(page.begin()), std::move_iterator(page.end()));
}

// It gives up once it has read as many rows as the key has, so it at most doubles the cost.
absl::StatusOr<std::optional<std::vector<Record>>> KeyHistory::ScanForward(
    const TableRow& row, const HistoryOptions& options) const {
  const std::uint64_t rows_of_each = Raw(row.position) / row.records;
  if (row.records < kHistoryPageRows || options.limit > row.records / rows_of_each) {
    return std::nullopt;
  }
  Journal& journal = core_.runtime().journal();
  Checkpoint before = options.after.value_or(Checkpoint());
  if (options.since) {
    ASSIGN_OR_RETURN(const Checkpoint earlier,
                     FindPastEnd(journal, table_, row.position,
                                 Timestamp{options.since->micros - 1}, deadline_));
    before = std::ranges::max(before, earlier, {}, &Checkpoint::position);
  }
  std::vector<Record> page;
  const Position last_tried{Raw(before.position()) + row.records};
  StreamWalk walk(journal, {.stream = table_.id(),
                            .after = {before.position(), before.digest()},
                            .last = {row.position}});
  while (walk.cursor().position < row.position && page.size() < options.limit) {
    if (walk.needs_page() && (cancelled_ || walk.cursor().position >= last_tried)) {
      return std::nullopt;
    }
    ASSIGN_OR_RETURN(const Record* const record, UnavailableIfHistoryChanged(walk.Next(deadline_)));
    if (options.until && record->at >= *options.until) {
      break;
    }
    if (record->key == key_) {
      page.push_back(*record);
    }
  }
  return page;
}

absl::StatusOr<bool> KeyHistory::IsOwnRecord(Checkpoint after) const {
  ASSIGN_OR_RETURN(const TableRowPtr row, row_);
  if (row == nullptr || after.position() == Position::kBeforeFirst ||
      after.position() > row->position) {
    return false;
  }
  const absl::StatusOr<Record> found =
      ReadRowAt(core_.runtime().journal(), table_.id(), after.position(), deadline_);
  if (IsGone(found.status())) {
    return false;
  }
  RETURN_IF_ERROR(found.status());
  return Checkpoint::After(*found) == after && found->key == key_;
}

absl::Status KeyHistory::WalkBack(Checkpoint newest, std::size_t wanted,
                                  absl::FunctionRef<bool(Record& record)> visit) const {
  Record oldest;
  bool goes_on = true;
  const auto take = [&](std::vector<Record> page) {
    // After the first read, WalkFrom begins with the record that has been visited last.
    auto record = page.begin() + (page.front().position == oldest.position ? 1 : 0);
    oldest = page.back();
    for (; goes_on && record != page.end(); ++record) {
      goes_on = visit(*record);
    }
    return goes_on;
  };
  RETURN_IF_ERROR(WalkFrom(newest, wanted, take));
  if (goes_on && oldest.previous != Position::kBeforeFirst) {
    RETURN_IF_ERROR(WalkFrom(Checkpoint::After(oldest), SIZE_MAX - 1, take));
  }
  const bool is_whole = !goes_on || oldest.previous == Position::kBeforeFirst;
  if (table_.definition().holds_events && !GUARD("library.whole-page", is_whole)) {
    return Damage(oldest, "`previous` does not lead to the key's earlier events");
  }
  return absl::OkStatus();
}

absl::Status KeyHistory::VisitAsOf(const AsOf& point, Visit visit) const {
  return table_.definition().holds_events ? VisitEventsAsOf(point, visit)
                                          : VisitStateAsOf(point, visit);
}

absl::Status KeyHistory::VisitEventsAsOf(const AsOf& point, Visit visit) const {
  std::vector<HistoryPart> parts;
  std::size_t bytes = 0;
  RETURN_IF_ERROR(Walk(SIZE_MAX, [&](std::vector<Record> page) {
    DropAfter(point, page);
    if (!page.empty()) {
      bytes += CostOf(page);
      HistoryPart part{Checkpoint::After(page.front()), page.size(), {}};
      if (bytes <= kKeptHistoryBytes) {
        part.kept = std::move(page);
      }
      parts.push_back(std::move(part));
    }
    return true;
  }));
  for (; !parts.empty(); parts.pop_back()) {
    HistoryPart& part = parts.back();
    if (part.kept.empty()) {
      RETURN_IF_ERROR(WalkFrom(part.newest, part.count, CollectPagesIn(part.kept)));
    }
    if (part.kept.size() != part.count) {
      return HistoryMovedError();
    }
    for (auto event = part.kept.rbegin(); event != part.kept.rend(); ++event) {
      RETURN_IF_ERROR(cancelled_ ? StoppedError() : visit(*event));
    }
  }
  return absl::OkStatus();
}

absl::Status KeyHistory::VisitStateAsOf(const AsOf& point, Visit visit) const {
  std::vector<Record> included;
  RETURN_IF_ERROR(Walk(SIZE_MAX, [&](std::vector<Record> page) {
    DropAfter(point, page);
    included = std::move(page);
    return included.empty();
  }));
  // The key's history ends at its last removal.
  if (included.empty()) {
    ASSIGN_OR_RETURN(
        included, FindPastRecord(core_, table_, std::string(key_), point, deadline_, cancelled_));
  }
  return included.empty() ? absl::OkStatus() : visit(included.front());
}

absl::Status KeyHistory::Walk(std::size_t limit, TakePage take) const {
  ASSIGN_OR_RETURN(const TableRowPtr row, row_);
  if (row == nullptr || limit == 0) {
    return absl::OkStatus();
  }
  std::size_t count = 0;
  Record oldest;
  RETURN_IF_ERROR(WalkFrom({row->position, row->digest}, limit, [&](std::vector<Record> page) {
    count += page.size();
    oldest = page.back();
    return take(std::move(page));
  }));
  const bool is_whole = count == std::min<std::uint64_t>(limit, row->records);
  if (table_.definition().holds_events && !GUARD("library.whole-history", is_whole)) {
    return Damage(oldest, "`previous` does not lead to the key's earlier events");
  }
  return absl::OkStatus();
}

// Each read begins with a known record, whose digest proves its history. From the second read on,
// that record has been passed on already.
absl::Status KeyHistory::WalkFrom(Checkpoint newest, std::size_t limit, TakePage take) const {
  for (std::size_t repeated = 0; !cancelled_; repeated = 1) {
    const auto wanted = static_cast<int>(std::min(limit + repeated, kHistoryPageRows));
    auto rows =
        ReadKeyRows(core_.runtime().journal(), table_.id(), newest.position(), wanted, deadline_);
    RETURN_IF_ERROR(IsGone(rows.status()) ? HistoryMovedError() : rows.status());
    std::vector<Record> page = *std::move(rows);
    if (!GUARD("library.one-history", Checkpoint::After(page.front()) == newest)) {
      return HistoryMovedError();
    }
    const bool is_last = page.size() == 1 || page.back().previous == Position::kBeforeFirst;
    newest = Checkpoint::After(page.back());
    page.erase(page.begin(), page.begin() + static_cast<std::ptrdiff_t>(repeated));
    limit -= page.size();
    if (page.empty() || !take(std::move(page)) || is_last || limit == 0) {
      return absl::OkStatus();
    }
  }
  return StoppedError();
}

}  // namespace engine::inline libhalo
