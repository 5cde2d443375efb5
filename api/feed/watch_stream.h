// WatchStream: one client's watch, as the body of its answer: server-sent events.
//
// It has a position, and no queue: what comes next is taken from memory (api/dispatch/recent.h)
// when the client has taken what came before, or, where that does not reach back to it, from the
// journal by a worker, a megabyte at a time. It gives that up when its client stalls. Every record
// is checked to follow the one before it by position and digest, whichever way it came, so none is
// skipped, doubled or of another history.

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/feed/backlog.h"
#include "api/feed/feed.h"
#include "api/feed/watch_filter.h"
#include "api/http/response.h"
#include "api/replica/cursor.h"
#include "api/replica/recent.h"
#include "engine/base/mutex.h"

namespace api {

// What a client may see, and how.
struct Audience {
  // Positions and transactions are shown.
  bool is_admin = false;
  // Given a record and, of a tombstone, what its key held before. Empty: everything is seen.
  std::function<bool(const engine::Record&, const engine::Payload& before)> sees = {};
  // Nothing is shown from then on: what says who this is has expired.
  engine::Deadline until = engine::Deadline::Infinite();
  // Whether the session or the operator's token still holds on a view. Empty: it always does.
  std::function<bool(const engine::ViewPtr&)> is_admitted = {};
  // The journal can end the credential, so no record may be ahead of the view that checks it.
  bool has_session = false;
  // If it is set, it alone decides which records are sent, and `sees` is empty.
  std::shared_ptr<WatchFilter> filter = {};
  std::string tenant_name = {};  // Its work on other threads takes turns under this name.
};

// One thread (the transport's), but for what a worker hands back.
class WatchStream final : public BodySource, public std::enable_shared_from_this<WatchStream> {
 public:
  // `place` is one of Feed::TakeWatch. The streams of `from` are watched, from there on.
  WatchStream(Feed& feed, Feed::PlacePtr place, HistoryCursor from, Audience audience);
  ~WatchStream() override;

  void Start(std::function<void()> wake) override;
  Piece Next() override;
  void Pause() override;
  void End() override { is_ending_ = true; }

 private:
  // Rows from the journal come with their place in the ReadLine.
  struct Batch {
    std::vector<BacklogRow> rows;
    Feed::PlacePtr place;
  };

  void FillIfAdmitted(engine::Duration now, std::string& out);
  void Fill(engine::Duration now, std::string& out);
  bool Follow(engine::Duration now, std::string& out);
  void TakeBacklog(engine::Duration now, std::string& out);
  void ReadBacklogLater(engine::Duration now);
  void ReadOnWorker(const engine::Cursors& after, Feed::PlacePtr place);
  void DropBacklog();
  bool TakeRecent(const RecentPtr& next, std::string& out);
  void Gather(RecentPtr next);
  void SiftLater();
  void HandBack(absl::StatusOr<Batch> batch);
  void Pass(const BacklogRow& row, std::string& out);
  void PassRenewal(const BacklogRow& row, std::string& out);
  bool Advance(const engine::Record& record, std::string& out);
  bool Sees(const engine::Record& record, const engine::Payload& before) const;
  void Show(const engine::Record& record, std::string_view text, std::string_view more_members,
            std::string& out);
  std::string TextOf(const engine::Record& record) const;
  void AppendId(std::string& out);
  void Finish(std::string_view event, std::string_view reason, std::string& out);

  Feed& feed_;
  const Feed::PlacePtr place_;
  const Audience audience_;
  // The client's id while it stands between the events of the renewal that follows `cursor_`.
  std::optional<HistoryCursor> within_;
  HistoryCursor cursor_;
  std::uint64_t generation_;  // Of the recent records, when the history was last compared.
  std::deque<BacklogRow> backlog_;
  Feed::PlacePtr read_place_;  // It is set while `backlog_` has rows from the journal.
  std::uint64_t subscription_ = 0;
  std::function<void()> wake_;
  bool has_begun_ = false;
  bool is_live_ = false;     // Was, at least once, where the view is.
  bool is_reading_ = false;  // Another thread will hand back a batch.
  bool is_sifting_ = false;  // That batch is the filter's.
  bool is_ending_ = false;   // The server goes down.
  bool has_ended_ = false;
  bool is_id_sent_ = false;           // The client has the cursor.
  engine::Duration asked_at_{};       // When Next was last called.
  engine::Duration read_again_at_{};  // Not before.
  engine::Duration heartbeat_at_{};

  engine::Mutex mutex_;
  std::optional<absl::StatusOr<Batch>> read_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
