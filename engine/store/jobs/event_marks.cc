#include "engine/store/jobs/event_marks.h"

#include <algorithm>
#include <charconv>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/store/own_streams.h"

namespace engine::inline libhalo {
namespace {

constexpr std::string_view kParkedMark = "parked:";
constexpr std::string_view kSentMark = "sent:";
constexpr std::string_view kRetryMark = "retry";
constexpr std::size_t kDigitsInMark = 16;

std::string PrefixOfMarks(const std::string& checkpoint, std::string_view kind = {}) {
  return "~" + checkpoint + ":" + std::string(kind);
}

Tx TxOfParked(std::string_view key) {
  const std::string_view digits = key.substr(key.rfind(':') - kDigitsInMark, kDigitsInMark);
  std::uint64_t tx = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), tx, 16);
  return Tx{tx};
}

}  // namespace

std::uint64_t CountParked(const View& view, const std::string& checkpoint) {
  return TableImage::In(view, CheckpointTable())
      .layer.Count({}, {}, PrefixOfMarks(checkpoint, kParkedMark))
      .value_or(0);
}

std::string EventMarks::PrefixOf(const Stream& stream, std::string_view kind) const {
  return PrefixOfMarks(stored_.KeyOf(stream), kind);
}

std::string EventMarks::KeyOfParked(const Record& event) const {
  return PrefixOf(stored_.StreamOf(event), kParkedMark) + ToHex(Checksum64(event.key)) + ":" +
         ToHex(Raw(event.tx)) + ":" + ToHex(Raw(event.position));
}

std::string EventMarks::KeyOfSent(const Stream& stream, Position event) const {
  return PrefixOf(stream, kSentMark) + ToHex(Raw(event));
}

bool EventMarks::IsSent(const Reader& state, const Stream& stream, Position event) const {
  return state.Find(CheckpointTable(), KeyOfSent(stream, event)) != nullptr;
}

std::uint64_t EventMarks::CountOfKind(const Reader& state, std::string_view kind) const {
  std::uint64_t count = 0;
  for (const Stream& stream : stored_.streams) {
    count += state.CountPrefix(CheckpointTable(), PrefixOf(stream, kind));
  }
  return count;
}

JobCursor EventMarks::CursorIn(const Reader& state) const {
  JobCursor retry = {.after = {}, .base = stored_.Get(state)};
  for (const Stream& stream : stored_.streams) {
    if (const Checkpoint* after = state.Find(CheckpointTable(), PrefixOf(stream, kRetryMark))) {
      retry.after.Set(stream.id(), *after);
      retry.is_retry = true;
    }
  }
  return retry.is_retry ? retry : JobCursor{retry.base};
}

// A cursor in the streams ignores the mark of a retry. So an outbox can still commit the events
// that it was sending when RetryParked was called, and does not send them again.
bool EventMarks::IsAt(const Reader& state, const JobCursor& cursor) const {
  return cursor.is_retry ? CursorIn(state) == cursor : stored_.Get(state) == cursor.after;
}

// A parked event that the job has yet to come to holds up nothing, because it is tried first.
bool EventMarks::HasParkedBefore(const Reader& state, const JobCursor& cursor,
                                 const std::string& key) const {
  bool is_passed = false;
  for (const Stream& stream : stored_.streams) {
    const auto check = [&](std::string_view /*mark*/, const Checkpoint& before) {
      const Position first = Next(before.position());
      is_passed = is_passed || first <= cursor.after.Of(stream.id()).position() ||
                  (!cursor.is_retry && IsSent(state, stream, first));
    };
    state.Scan(CheckpointTable(),
               {.prefix = PrefixOf(stream, kParkedMark) + ToHex(Checksum64(key)), .limit = 1},
               check);
  }
  return is_passed;
}

Fate EventMarks::FateOf(const Reader& state, const JobCursor& cursor, const Record& event) const {
  if (cursor.is_retry ? state.Find(CheckpointTable(), KeyOfParked(event)) == nullptr
                      : IsSent(state, stored_.StreamOf(event), event.position)) {
    return Fate::kNoted;
  }
  return GUARD_AGAINST("library.parks-behind",
                       !event.key.empty() && HasParkedBefore(state, cursor, event.key))
             ? Fate::kBehind
             : Fate::kOpen;
}

void EventMarks::Park(const Reader& state, const Settlement& settled,
                      const std::optional<EventLog>& log, Changes& changes) const {
  const std::string key = KeyOfParked(*settled.event);
  if (state.Find(CheckpointTable(), key) != nullptr) {
    return;
  }
  changes.push_back(CheckpointTable().Put(key, settled.before.ToString()));
  if (log) {
    const ParkedEvent parked{
        stored_.job, stored_.StreamOf(*settled.event).name(), settled.before,
        settled.fate == Fate::kBehind ? "BEHIND" : absl::StatusCodeToString(settled.why.code())};
    changes.push_back(log->Append(parked.ToString()));
  }
}

void EventMarks::RemoveSent(const Reader& state, const Stream& stream, Position last,
                            Changes& changes) const {
  state.Scan(CheckpointTable(), {.prefix = PrefixOf(stream, kSentMark)},
             [&](std::string_view key, const Checkpoint& after) {
               if (after.position() > last) {
                 return false;
               }
               changes.push_back(CheckpointTable().Remove(std::string(key)));
               return true;
             });
}

// A retry marks no event as sent: it has removed the mark of each that it has handled.
absl::Status EventMarks::Settle(ViewReader& state, JobCursor cursor,
                                std::span<const Settlement> events, std::size_t passed,
                                const std::optional<EventLog>& log) const {
  const bool has_marks = Count(state) > 0;
  Changes changes;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const Record& event = *events[i].event;
    if (events[i].fate == Fate::kHandled && has_marks) {
      changes.push_back(CheckpointTable().Remove(KeyOfParked(event)));
    } else if ((events[i].fate == Fate::kFailed || events[i].fate == Fate::kBehind) &&
               !cursor.is_retry) {
      Park(state, events[i], log, changes);
    }
    if (i < passed) {
      cursor.after.Pass(event);
    } else if (!cursor.is_retry) {
      changes.push_back(CheckpointTable().Put(KeyOfSent(stored_.StreamOf(event), event.position),
                                              Checkpoint::After(event).ToString()));
    }
  }
  for (const Stream& stream : stored_.streams) {
    const Checkpoint after = cursor.after.Of(stream.id());
    if (cursor.is_retry) {
      changes.push_back(CheckpointTable().Put(PrefixOf(stream, kRetryMark), after.ToString()));
    } else if (has_marks) {
      RemoveSent(state, stream, after.position(), changes);
    }
  }
  RETURN_IF_ERROR(state.Decide([&] { return std::move(changes); }));
  return cursor.is_retry ? absl::OkStatus() : stored_.Put(state, cursor.after);
}

// After a reset, the job comes to the later ones anyway, and only after the events before them.
std::vector<ParkedRow> EventMarks::Parked(const Reader& state) const {
  const MergedCheckpoint passed = stored_.Get(state);
  std::vector<ParkedRow> rows;
  for (const Stream& stream : stored_.streams) {
    const Position last = passed.Of(stream.id()).position();
    state.ForEach(
        CheckpointTable(), PrefixOf(stream, kParkedMark),
        [&](std::string_view key, const Checkpoint& before) {
          if (before.position() < last || IsSent(state, stream, Next(before.position()))) {
            rows.push_back({TxOfParked(key), stream.id(), before});
          }
        });
  }
  std::ranges::sort(rows, {}, &ParkedRow::order);
  return rows;
}

std::string EventMarks::FindParked(const Reader& state, const Stream& stream,
                                   Position event) const {
  std::string found;
  state.Scan(CheckpointTable(), {.prefix = PrefixOf(stream, kParkedMark)},
             [&](std::string_view key, const Checkpoint& before) {
               if (Next(before.position()) == event) {
                 found = key;
               }
               return found.empty();
             });
  return found;
}

std::uint64_t EventMarks::CountParked(const Reader& state) const {
  return CountOfKind(state, kParkedMark);
}

Changes EventMarks::BeginRetry() const {
  Changes changes;
  for (const Stream& stream : stored_.streams) {
    changes.push_back(CheckpointTable().Put(PrefixOf(stream, kRetryMark), Checkpoint().ToString()));
  }
  return changes;
}

Changes EventMarks::EndRetry() const {
  Changes changes;
  for (const Stream& stream : stored_.streams) {
    changes.push_back(CheckpointTable().Remove(PrefixOf(stream, kRetryMark)));
  }
  return changes;
}

Changes EventMarks::ForgetSent(const Reader& state) const {
  Changes changes;
  for (const Stream& stream : stored_.streams) {
    RemoveSent(state, stream, Position{UINT64_MAX}, changes);
  }
  return changes;
}

std::vector<std::string> JobsWithMarks(const Reader& state, const Stream& stream) {
  std::vector<std::string> jobs;
  for (std::string from = "~"; !from.empty();) {
    const Range next = {.prefix = "~", .from = std::exchange(from, ""), .limit = 1};
    state.Scan(CheckpointTable(), next, [&](std::string_view key, const Checkpoint& /*mark*/) {
      const std::string checkpoint(key.substr(1, key.find(':') - 1));
      if (checkpoint.ends_with("/" + stream.name())) {
        jobs.push_back(checkpoint.substr(0, checkpoint.rfind('/')));
      }
      from = PrefixOfMarks(checkpoint, "~");  // It sorts after each kind of mark.
    });
  }
  return jobs;
}

// A retry that was asked for under the new name begins at the start, so its mark stays.
void MoveSomeMarks(const Reader& state, const std::string& from, const std::string& to,
                   Changes& changes) {
  const std::string prefix = PrefixOfMarks(from);
  const auto move = [&](std::string_view key, const Checkpoint& mark) {
    changes.push_back(CheckpointTable().Remove(std::string(key)));
    const std::string moved = PrefixOfMarks(to, key.substr(prefix.size()));
    if (!to.empty() && state.Find(CheckpointTable(), moved) == nullptr) {
      changes.push_back(CheckpointTable().Put(moved, mark.ToString()));
    }
    return changes.size() < EventMarks::kEventsOfWrite;
  };
  state.Scan(CheckpointTable(), {.prefix = prefix}, move);
}

}  // namespace engine::inline libhalo
