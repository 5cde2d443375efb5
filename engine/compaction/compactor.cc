#include "engine/compaction/compactor.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>

#include <absl/strings/str_format.h>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

bool IsTombstone(const Record& row) {
  return (row.flags & kTombstone) != 0;
}

// `12h`, `30d`. Empty when it is no positive number of those.
std::optional<Duration> ParseAge(std::string_view text) {
  std::int64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  constexpr std::int64_t kMost = 36'500;  // A hundred years of days.
  if (parsed.ec != std::errc() || parsed.ptr + 1 != end || number <= 0 || number > kMost) {
    return std::nullopt;
  }
  switch (*parsed.ptr) {
    case 'd':
      return std::chrono::hours(24) * number;
    case 'h':
      return std::chrono::hours(number);
    case 'm':
      return std::chrono::minutes(number);
    case 's':
      return std::chrono::seconds(number);
    default:
      return std::nullopt;
  }
}

bool MayBeCompacted(const StreamSpec& spec) {
  return spec.keyed && !spec.chained;
}

absl::Status ReadRetention(const Catalogue& catalogue, std::string_view item,
                           Retentions& retentions) {
  const std::size_t equals = std::min(item.find('='), item.size());
  const std::string_view name = item.substr(0, equals);
  const std::string_view age = item.substr(std::min(equals + 1, item.size()));
  const auto spec = std::ranges::find(catalogue, name, &StreamSpec::name);
  if (spec == catalogue.end()) {
    return absl::InvalidArgumentError(absl::StrFormat("there is no stream \"%s\"", name));
  }
  if (!MayBeCompacted(*spec)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("stream %s is never compacted: it keeps every record", name));
  }
  if (retentions.contains(spec->id)) {
    return absl::InvalidArgumentError(absl::StrFormat("stream %s appears twice", name));
  }
  const std::optional<Duration> parsed = age == "never" ? Duration::zero() : ParseAge(age);
  if (!parsed.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrFormat("\"%s\" is not an age like 30d, 12h, 15m, 90s or never", age));
  }
  retentions[spec->id] = *parsed;
  return absl::OkStatus();
}

}  // namespace

struct Compactor::Reach {
  Timestamp before;  // Rows that are not younger, and
  Position last;     // not behind this one.
  std::function<bool()> go_on;
  Duration patience;
};

Retentions DefaultRetentions(const Catalogue& catalogue) {
  Retentions retentions;
  for (const StreamSpec& spec : catalogue) {
    if (MayBeCompacted(spec) && spec.retention > Duration::zero()) {
      retentions[spec.id] = spec.retention;
    }
  }
  return retentions;
}

absl::StatusOr<Retentions> ParseRetentions(const Catalogue& catalogue, std::string_view text) {
  Retentions retentions;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    RETURN_IF_ERROR(ReadRetention(catalogue, text.substr(0, comma), retentions));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return retentions;
}

absl::StatusOr<CompactionStep> PlanCompaction(const Floor& from, const Record* at_floor,
                                              std::span<const Record> rows) {
  CompactionStep step{.stream = rows.front().stream,
                      .from = from,
                      .to = rows.back().position,
                      .digest = rows.back().digest,
                      .rows = rows.size(),
                      .sum = 0,
                      .remove = {}};
  StreamCheck check(StreamCursor{step.stream, from.position, from.digest});
  // It stayed only because the row at the floor always does.
  if (at_floor != nullptr && IsTombstone(*at_floor)) {
    step.remove.push_back({at_floor->position, at_floor->key});
  }
  for (const Record& row : rows) {
    RETURN_IF_ERROR(check.Take(row));
    if (GUARD_AGAINST("compactor.events", (row.flags & kEventRecord) != 0)) {
      return Damage(row, "the stream holds events, which are never compacted");
    }
    step.sum += row.checksum;
    if (row.previous != Position::kBeforeFirst) {
      step.remove.push_back({row.previous, row.key});
    }
    if (IsTombstone(row) && GUARD("compactor.floor-row", row.position != step.to)) {
      step.remove.push_back({row.position, row.key});
    }
  }
  std::ranges::sort(step.remove, {}, &RowKey::position);
  const auto doubled = std::ranges::unique(step.remove, {}, &RowKey::position);
  step.remove.erase(doubled.begin(), doubled.end());
  return step;
}

absl::StatusOr<CompactionReport> Compactor::Run(const std::function<bool()>& go_on,
                                                Duration patience) {
  return RunAsOf({std::numeric_limits<std::int64_t>::max()}, go_on, patience);
}

absl::StatusOr<CompactionReport> Compactor::RunAsOf(Timestamp latest,
                                                    const std::function<bool()>& go_on,
                                                    Duration patience) {
  CompactionReport report;
  if (options_.retentions.empty() || !go_on()) {
    return report;
  }
  LockedState state;
  {
    // Under the lock for a moment: only there the store tells its time.
    const Deadline deadline = Deadline::After(patience);
    ASSIGN_OR_RETURN(const auto transaction, journal_.Begin(deadline));
    ASSIGN_OR_RETURN(state, transaction->Read({}));
  }
  for (const StreamTail& tail : state.tails) {
    const auto retention = options_.retentions.find(tail.stream);
    if (retention == options_.retentions.end()) {
      continue;
    }
    const Timestamp before{
        std::min(state.clock.value_or(state.now), latest).micros -
        std::chrono::duration_cast<std::chrono::microseconds>(retention->second).count()};
    // The last row of a stream stays above the floor.
    const Position last{Raw(tail.position) - std::min<std::uint64_t>(Raw(tail.position), 1)};
    absl::Status status = CompactStream(tail, {before, last, go_on, patience}, report);
    if (absl::IsDataLoss(status)) {
      Log(Severity::kError, "a damaged stream is not compacted",
          {{"why", MessageOf(WithStreamName(journal_.catalogue(), status))}});
      report.damaged.push_back(tail.stream);
    } else if (!status.ok() && !absl::IsAborted(status)) {
      return status;
    }
  }
  return report;
}

absl::StatusOr<CompactionReport> Compactor::RaiseTo(StreamId stream, Position to,
                                                    Duration patience) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal_.Tails(Deadline::After(patience)));
  const auto tail = std::ranges::find(tails, stream, &StreamTail::stream);
  const auto spec = std::ranges::find(journal_.catalogue(), stream, &StreamSpec::id);
  if (tail == tails.end() || spec == journal_.catalogue().end() || !MayBeCompacted(*spec)) {
    return absl::InvalidArgumentError("that stream is never compacted: it keeps every record");
  }
  if (to >= tail->position) {
    return absl::InvalidArgumentError(absl::StrFormat("stream %s ends at %d: its last record stays",
                                                      spec->name, Raw(tail->position)));
  }
  CompactionReport report;
  const Timestamp forever{std::numeric_limits<std::int64_t>::max()};
  RETURN_IF_ERROR(CompactStream(*tail, {forever, to, [] { return true; }, patience}, report));
  return report;
}

absl::Status Compactor::CompactStream(StreamTail tail, const Reach& reach,
                                      CompactionReport& report) {
  bool more = true;
  while (more && reach.go_on()) {
    ASSIGN_OR_RETURN(more, Step(tail, reach, report));
  }
  return absl::OkStatus();
}

// False when nothing is left within reach.
absl::StatusOr<bool> Compactor::Step(StreamTail& tail, const Reach& reach,
                                     CompactionReport& report) {
  const bool compacted = tail.floor.position != Position::kBeforeFirst;
  const std::uint64_t floor = Raw(tail.floor.position);
  // The row at the floor comes along.
  const Position last{std::max(floor, std::min(Raw(reach.last), floor + options_.rows_a_step))};
  StreamWalk walk(journal_, {.stream = tail.stream,
                             .after = {Position{compacted ? floor - 1 : 0}},
                             .last = {last},
                             .page_rows = options_.rows_a_step + 1});
  std::vector<Record> rows;
  const absl::Status read = walk.ForEach(Deadline::After(reach.patience), [&](const Record& row) {
    const bool is_floor = row.position == tail.floor.position;
    if (!is_floor && !GUARD("compactor.retention", row.at <= reach.before)) {
      return false;
    }
    rows.push_back(row);
    return is_floor || !walk.needs_page();
  });
  if (absl::IsOutOfRange(read)) {
    return absl::AbortedError("another compaction has raised the floor");
  }
  RETURN_IF_ERROR(read);
  const auto due = std::span<const Record>(rows).subspan(compacted ? 1 : 0);
  if (due.empty()) {
    return false;
  }
  ASSIGN_OR_RETURN(const CompactionStep step,
                   PlanCompaction(tail.floor, compacted ? &rows.front() : nullptr, due));
  ASSIGN_OR_RETURN(tail.floor, journal_.Compact(step, Deadline::After(reach.patience)));
  ++report.steps;
  report.passed += step.rows;
  report.removed += step.remove.size();
  return true;
}

}  // namespace engine::inline libhalo
