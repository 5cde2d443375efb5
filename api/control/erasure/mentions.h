// MentionScan reads the whole journal, and remembers which rows name the subject of an erasure.
// One thread; Advance blocks on the store.

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "api/control/erasure/subject.h"
#include "engine/backend/journal.h"

namespace api {

struct StreamMentions {
  // These keys have such a row as their newest. The value is true for a report that the subject or
  // her host has sent.
  std::map<std::string, bool> live;
  // This counts the other rows: replaced ones, tombstones, and those without a key.
  std::int64_t past = 0;
  // A floor above this position removes all of them, if the stream has keys.
  engine::Position past_until = engine::Position::kBeforeFirst;
  engine::StreamCursor read;
};

class MentionScan {
 public:
  // Both must outlive the scan.
  MentionScan(engine::Journal& journal, const ErasureSubject& subject);

  // Reads the rows that are new since the last call. An error of `go_on` ends it between two pages.
  // A damaged or missing row fails it, because that row may name the subject.
  absl::Status Advance(const std::function<absl::Status()>& go_on);

  const std::map<engine::StreamId, StreamMentions>& streams() const { return streams_; }
  const StreamMentions& In(engine::StreamId stream) const { return streams_.at(stream); }
  // Returns the time of the last change whose response may name the subject.
  std::optional<engine::Timestamp> last_change() const { return last_change_; }

 private:
  void Take(const engine::Record& row, StreamMentions& mentions);
  bool IsOwnReport(const engine::Record& row) const;

  engine::Journal& journal_;
  const ErasureSubject& subject_;
  std::map<engine::StreamId, StreamMentions> streams_;
  std::optional<engine::Timestamp> last_change_;
};

}  // namespace api
