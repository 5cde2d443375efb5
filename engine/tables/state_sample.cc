#include "engine/tables/state_sample.h"

#include <set>

#include <absl/strings/str_format.h>

#include "engine/backend/stream_walk.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_store.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kSampledKeys = 300;
constexpr std::uint64_t kSampledEvents = 100'000;
// The keys of this many events count as the newest. They come first, but take only so many events
// ahead of the others, because the newest keys are often the busiest.
constexpr std::uint64_t kNewestEvents = 50;
constexpr std::uint64_t kEventsOfNewestKeys = kSampledEvents / 4;

// Its calls fail with kDataLoss for a state that differs.
class StateSample {
 public:
  StateSample(const TableSpec& table, const RowSource& rows, Journal& journal, Deadline deadline)
      : table_(table), rows_(rows), journal_(journal), deadline_(deadline) {}

  absl::Status Check(Position last) {
    const Position before{Raw(last) - std::min(Raw(last), kNewestEvents)};
    RETURN_IF_ERROR(ReadRowsAfter(journal_, table_.stream.id(), before, last, deadline_,
                                  [this](const Record& event) -> absl::StatusOr<bool> {
                                    RETURN_IF_ERROR(Choose(event.key));
                                    return true;
                                  }));
    RETURN_IF_ERROR(CheckShortestFirst(kEventsOfNewestKeys));
    RETURN_IF_ERROR(ChooseAtRandom());
    return CheckShortestFirst(kSampledEvents);
  }

  std::size_t keys() const { return chosen_.size() - waiting_.size(); }
  std::size_t keys_left_out() const { return waiting_.size(); }
  std::uint64_t events() const { return events_; }

 private:
  absl::Status Choose(const std::string& key) {
    ASSIGN_OR_RETURN(const TableRowPtr row, rows_.Find(0, key));
    if (row == nullptr) {
      return absl::DataLossError("the key of an event has no row");
    }
    if (chosen_.insert(key).second) {
      waiting_.emplace(row->records, key);
    }
    return absl::OkStatus();
  }

  absl::Status ChooseAtRandom() {
    ASSIGN_OR_RETURN(const std::size_t count, rows_.Count({}, {}, ""));
    for (std::set<std::size_t> drawn; chosen_.size() < kSampledKeys && drawn.size() < count;) {
      if (const std::size_t rank = SystemRandom().Below(count); drawn.insert(rank).second) {
        ASSIGN_OR_RETURN(const std::string key, KeyAt(rank));
        RETURN_IF_ERROR(Choose(key));
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> KeyAt(std::size_t rank) const {
    Landmark at = rows_.LandmarkBefore(0, rank);
    const Range range{.from = at.key, .forgets_rows = true};
    RETURN_IF_ERROR(rows_.Walk({}, {}, range, [&](const VisitedRow& row) {
      at.key = row.key;
      return at.rank++ < rank;
    }));
    return at.key;
  }

  // This order checks as many keys as the limit allows.
  absl::Status CheckShortestFirst(std::uint64_t max_events) {
    while (!waiting_.empty() && events_ + waiting_.begin()->first <= max_events) {
      const auto [records, key] = *waiting_.begin();
      waiting_.erase(waiting_.begin());
      events_ += records;
      ASSIGN_OR_RETURN(const TableRowPtr saved, rows_.Find(0, key));
      ASSIGN_OR_RETURN(const TableRowPtr folded, FoldAgain(*saved));
      RETURN_IF_ERROR(Compare(*saved, *folded));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<Record>> ReadBack(Position newest, std::uint64_t events) const {
    const auto limit = static_cast<int>(std::min<std::uint64_t>(events, kWalkPageRows));
    return ReadKeyRows(journal_, table_.stream.id(), newest, limit, deadline_);
  }

  // It holds one page at a time, so it reads all pages but the oldest twice.
  absl::StatusOr<TableRowPtr> FoldAgain(const TableRow& saved) const {
    std::vector<std::pair<Position, std::size_t>> newer_pages;
    ASSIGN_OR_RETURN(std::vector<Record> page, ReadBack(saved.position, saved.records));
    for (std::uint64_t left = saved.records; page.size() < left;) {
      left -= page.size();
      newer_pages.emplace_back(page.front().position, page.size());
      ASSIGN_OR_RETURN(page, ReadBack(page.back().previous, left));
    }
    for (TableRowPtr row;; newer_pages.pop_back()) {
      for (auto event = page.rbegin(); event != page.rend(); ++event) {
        absl::StatusOr<TableRowPtr> next = EvolveRow(table_, row.get(), *event, true);
        if (!next.ok() || *next == nullptr) {
          return RefusalOf(table_.stream, *event, next.status());
        }
        row = *std::move(next);
      }
      if (newer_pages.empty()) {
        return row;
      }
      ASSIGN_OR_RETURN(page, ReadBack(newer_pages.back().first, newer_pages.back().second));
    }
  }

  // The error names the record, because a key may be personal data.
  absl::Status Compare(const TableRow& saved, const TableRow& folded) const {
    bool is_equal = false;
    absl::Status compared = SetIndexKeys(table_, folded);
    compared.Update(RunUserCode(AllowedCalls::kNone, [&] {
      is_equal = saved.fault.ok() &&
                 table_.stream.definition().equal(saved.state.get(), folded.state.get());
      return absl::OkStatus();
    }));
    if (compared.ok() && is_equal &&
        (table_.indexes.empty() || saved.index_keys == folded.index_keys)) {
      return absl::OkStatus();
    }
    return absl::DataLossError(absl::StrFormat(
        "this build computes %s after record %d; raise the version when a function changes",
        is_equal ? "other index keys" : "another state", Raw(saved.position)));
  }

  const TableSpec& table_;
  const RowSource& rows_;
  Journal& journal_;
  const Deadline deadline_;
  std::set<std::string> chosen_;
  std::set<std::pair<std::uint64_t, std::string>> waiting_;  // Each key follows its events' number.
  std::uint64_t events_ = 0;
};

}  // namespace

absl::StatusOr<bool> SampleFoldsAlike(const TableSpec& table, const RowSource& rows, Position last,
                                      Journal& journal, Deadline deadline) {
  StateSample sample(table, rows, journal, deadline);
  absl::Status checked = sample.Check(last);
  if (checked.ok()) {
    Log(sample.keys() < sample.keys_left_out() ? Severity::kWarning : Severity::kInfo,
        "folded a sample of the states that another build has saved",
        {{"stream", table.stream.name()},
         {"keys", sample.keys()},
         {"events", sample.events()},
         {"keys_with_too_many_events", sample.keys_left_out()}});
    return true;
  }
  // The replay reports what is wrong with the journal.
  if (!absl::IsDataLoss(checked) && !absl::IsOutOfRange(checked) && !IsHistoryChanged(checked) &&
      !IsDiskFault(checked)) {
    return checked;
  }
  Log(Severity::kWarning, "refused the states that another build has saved",
      {{"stream", table.stream.name()}, {"why", MessageOf(checked)}});
  return false;
}

}  // namespace engine::inline libhalo
