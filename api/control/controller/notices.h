// A notice is the notification of an access request, a decision or a budget that has run out.
//
// It is an OutboxEntry. Each is committed together with the state that keeps it from being planned
// again, so a crash or a new leader neither loses nor repeats it. One thread; calls block.

#pragma once

#include <set>

#include "api/control/controller/outbox_entry.h"
#include "api/policy/source.h"

namespace api {
struct BudgetRule;
}  // namespace api

namespace engine::inline libhalo {
class Budgets;
}  // namespace engine::inline libhalo

namespace api::controller {

// Documents of this kind say how far a channel has been told.
inline constexpr char kNoticeStateKind[] = "notice-state";

// A NoticeRound is one look of a channel's leader at the store.
struct NoticeRound {
  // Returns the id of a document in which this channel keeps its place.
  engine::DocumentId StateId(const std::string& name) const;
  // Returns how many more notices about `noun` may wait.
  int RoomFor(const std::string& noun) const;
  // Returns a pending entry, whose id depends only on the arguments and the channel.
  OutboxEntry NewEntry(const std::string& noun, const std::string& target,
                       const std::string& outcome, engine::Timestamp at) const;

  const std::string& channel;
  const std::set<std::string>& topics;
  Records& records;
  const std::map<std::string, OutboxEntry>& entries;  // These are the channel's stored notices.
  bool has_more = false;                              // The next round should follow at once.
};

// Follows the stream `requests`. A channel without a cursor begins after the position `start`.
absl::Status PlanRequestNotices(NoticeRound& round, engine::Journal& journal,
                                engine::Position start);

// BudgetWatch looks for counters that have reached their limits.
//
// It reads them from the store, so it does not matter which replica counted, or whether a
// correction or a lower limit filled them. Budgets with the scope `user` can take long to read, so
// they have a watch of their own.
class BudgetWatch {
 public:
  // Either pointer may be null.
  BudgetWatch(engine::Budgets* store, const policy::Source* policy, bool is_for_users)
      : store_(store), policy_source_(policy), is_for_users_(is_for_users) {}

  // Does nothing until the pause after the last look is over.
  absl::Status PlanNotices(NoticeRound& round);

 private:
  absl::Status Look(NoticeRound& round, bool is_first);

  engine::Budgets* store_;
  const policy::Source* policy_source_;
  bool is_for_users_;
  std::shared_ptr<const policy::Policy> policy_;
  std::shared_ptr<const std::vector<BudgetRule>> rules_;
  engine::Deadline due_ = engine::Deadline::After({});
};

}  // namespace api::controller
