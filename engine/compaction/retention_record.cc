#include "engine/compaction/retention_record.h"

#include <charconv>

#include "engine/backend/person_keys_mark.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kRetentionRowTimeout = std::chrono::seconds(5);

// The row's value is the retention in nanoseconds, as a decimal number.
std::string RetentionKey(StreamId stream) {
  return "retention/" + std::to_string(Raw(stream));
}

Duration Longer(Duration a, Duration b) {
  return a == Duration::zero() || b == Duration::zero() ? Duration::zero() : std::max(a, b);
}

void LogChange(StreamId stream, std::optional<Duration> before, Duration after) {
  const auto seconds = [](Duration time) { return std::chrono::duration<double>(time).count(); };
  if (before) {
    Log(Longer(*before, after) == after ? Severity::kInfo : Severity::kWarning,
        "changed the retention for all processes; 0 keeps the records for ever",
        {{"stream", Raw(stream)},
         {"seconds", seconds(after)},
         {"seconds_before", seconds(*before)}});
  }
}

}  // namespace

absl::StatusOr<std::optional<Duration>> RetentionRecord::Recorded(StreamId stream) const {
  ASSIGN_OR_RETURN(const std::optional<Entry> row,
                   rows_.Get(RetentionKey(stream), Deadline::After(kRetentionRowTimeout)));
  if (GUARD("compaction.recorded", !row)) {
    return std::nullopt;
  }
  const std::string text = row.value_or(Entry()).value;
  std::int64_t nanos = 0;
  std::from_chars(text.data(), text.data() + text.size(), nanos);
  // A value that cannot be read must remove nothing.
  return Duration(nanos > 0 && std::to_string(nanos) == text ? nanos : 0);
}

absl::Status RetentionRecord::Save(const Life& life) {
  const MutexLock lock(mutex_);
  if (saved_in_ == life) {
    return absl::OkStatus();
  }
  for (const StreamId stream : person_keys_) {
    RETURN_IF_ERROR(MarkPersonKeys(rows_, stream, Deadline::After(kRetentionRowTimeout)));
  }
  for (const auto& [stream, retention] : named_) {
    ASSIGN_OR_RETURN(const std::optional<Duration> recorded, Recorded(stream));
    const bool is_kept = saved_in_ && recorded && Longer(retention, *recorded) == *recorded;
    if (recorded != retention && !is_kept) {
      RETURN_IF_ERROR(rows_.Put(RetentionKey(stream), std::to_string(retention.count()), {},
                                Deadline::After(kRetentionRowTimeout)));
      LogChange(stream, recorded, retention);
    }
  }
  saved_in_ = life;
  return absl::OkStatus();
}

absl::StatusOr<Retentions> RetentionRecord::InForce() const {
  Retentions retentions = named_;
  retentions.insert(defaults_.begin(), defaults_.end());
  for (auto& [stream, retention] : retentions) {
    ASSIGN_OR_RETURN(const std::optional<Duration> recorded, Recorded(stream));
    if (recorded) {
      retention = named_.contains(stream) ? Longer(retention, *recorded) : *recorded;
    }
  }
  std::erase_if(retentions, [](const auto& one) { return one.second == Duration::zero(); });
  return retentions;
}

}  // namespace engine::inline libhalo
