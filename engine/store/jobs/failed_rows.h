// FailedRows has the due rows whose decisions have failed. Each waits for a pause of its own, so
// that it holds up no other.

#pragma once

#include <map>
#include <set>

#include "engine/base/deadline.h"
#include "engine/store/jobs/job_pace.h"

namespace engine::inline libhalo {

// An entry of a DueIndex. Entries compare as they do in the index.
struct DueRow {
  friend auto operator<=>(const DueRow&, const DueRow&) = default;

  std::string time;  // It is the row's key in the index.
  std::string key;
};

// One thread at a time; never blocks. Each call costs O(log rows) for each row that it touches.
class FailedRows {
 public:
  // Counts a failure of the row, and begins its next pause.
  void Note(const DueRow& row, absl::Status why, const JobOptions& options);
  void Forget(const DueRow& row);

  // A scan of the index calls these three in turn: the first with its start, the second for each
  // entry, and the third if no further entry is due. They forget the rows that it has not met.
  // `Meet` returns whether that row has failed.
  void BeginScan(const DueRow& from) { next_ = rows_.lower_bound(from); }
  bool Meet(std::string_view time, std::string_view key);
  void EndScan();

  // Returns up to `limit` rows whose pauses have ended, the longest waiting first. Rows that have
  // failed once take turns with the others, so that many hopeless rows cannot delay them.
  std::vector<DueRow> Ready(std::size_t limit) const;
  Deadline first_pause_end() const;

  std::size_t size() const { return rows_.size(); }
  // Whether a row has failed so often that another process should try.
  bool has_hopeless() const { return hopeless_ > 0; }
  // Returns the failure of the earliest row, or Ok.
  absl::Status status() const;

 private:
  struct Failure {
    absl::Status why;
    JobPace pace;
    bool is_repeated = false;
    Deadline pause_end = Deadline::After({});
  };
  using Rows = std::map<DueRow, Failure>;
  struct ByPause {
    bool operator()(Rows::iterator a, Rows::iterator b) const {
      return std::tie(a->second.pause_end, a->first) < std::tie(b->second.pause_end, b->first);
    }
  };

  using Queue = std::set<Rows::iterator, ByPause>;

  Queue& QueueOf(Rows::iterator row) { return row->second.is_repeated ? repeated_ : failed_once_; }
  // Takes the row out of its queue and `hopeless_`.
  void Unlist(Rows::iterator row);
  Rows::iterator Erase(Rows::iterator row);

  Rows rows_;
  Queue failed_once_;
  Queue repeated_;
  std::size_t hopeless_ = 0;
  Rows::iterator next_ = rows_.end();  // The scan has not met this one yet.
};

}  // namespace engine::inline libhalo
