// WatchFilter decides which records a watch with `kind` or `search` sends (docs/fleet/history.md).
//
// It compares a resource before and after a record's whole transaction, as two lists would show it.
// The verdict depends only on the journal, so it is the same on every replica and after a resume.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/workers.h"
#include "api/feed/backlog.h"
#include "api/feed/feed.h"
#include "api/feed/key_history.h"
#include "projections/resources/tenant_scope.h"
#include "projections/search/tree.h"

namespace api {

struct WatchSelection {
  std::string kind = {};                                         // Empty: every kind.
  std::shared_ptr<const projections::search::Node> search = {};  // Null: every resource.
  projections::TenantScope tenant = projections::TenantScope::All();
  bool shows_statuses = false;

  // Whether the search depends on the stream `statuses`.
  bool ReadsConditions() const;
};

// All filters of a server take turns on one thread of low priority. However many there are and
// whatever they search for, they take no thread that a request or an unfiltered watch needs.
//
// Thread-safe; never blocks. It must outlive the filters, and the feed must outlive it.
class FilterThread {
 public:
  // Each watch queues one turn, and one task when it ends. The limit on watches has a reserve.
  explicit FilterThread(Feed& feed) : feed_(feed), workers_(1, 3 * feed.options().max_watches) {}

  // Returns false, and drops the task, if the queue is full or the server is stopping.
  bool Run(std::function<void()> task, std::string_view tenant = {}) {
    return workers_.Run(std::move(task), Work::kLong, tenant);
  }

 private:
  friend class WatchFilter;
  struct Histories;

  Feed& feed_;
  std::weak_ptr<Histories> histories_;  // Only the thread uses it. The filters own it together.
  Workers workers_;
};

class WatchFilter {
 public:
  WatchFilter(FilterThread& thread, WatchSelection selection);
  ~WatchFilter();
  WatchFilter(const WatchFilter&) = delete;
  WatchFilter& operator=(const WatchFilter&) = delete;

  FilterThread& thread() const { return thread_; }

  // Gives a verdict to as many of the first rows as one turn allows, which may be none. The rows
  // follow `from`. Runs on thread() and blocks on the store. Fails as Backlogs::Read does, and with
  // kOutOfRange if the rows lie too far back or the search is ambiguous for one. REQUIRES: the
  // first row is in the view.
  absl::Status Sift(const engine::Cursors& from, std::vector<BacklogRow>& rows);

 private:
  KeyHistory* HistoryOf(engine::StreamId stream) const;
  absl::StatusOr<bool> Cover(const engine::View& view, const engine::Cursors& from, engine::Tx tx,
                             engine::Deadline turn);
  absl::Status JudgeRow(BacklogRow& row);
  absl::StatusOr<FilterVerdict> Judge(const engine::Record& record, bool is_conditions);
  bool IsInScope(const projections::ResourceEntry& resource) const;
  absl::StatusOr<bool> Matches(const KeyState& state, const std::string& id, engine::Tx tx);
  std::string ResourceMembers(const projections::ResourceEntry& resource) const;

  FilterThread& thread_;
  const WatchSelection selection_;
  const bool reads_conditions_;
  std::shared_ptr<FilterThread::Histories> histories_;
  std::shared_ptr<void> hold_;  // It keeps the indexes long while this watch is far behind.
};

}  // namespace api
