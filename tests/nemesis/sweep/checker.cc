#include "tests/nemesis/sweep/checker.h"

#include <absl/strings/str_format.h>
#include <gtest/gtest.h>

#include "tests/support/poll.h"

namespace sweep {
namespace {

// A busy machine gets this much more time. A lock that nothing frees is held for hours.
constexpr engine::Duration kGrace = std::chrono::seconds(10);

std::vector<std::unique_ptr<engine::Projection>> AllStreams() {
  return Projections({support::kAudit, support::kEvents, support::kThings});
}

}  // namespace

Checker::Checker(Site& site) : site_(site), verifier_(AllStreams()) {}

void Checker::Fail(const std::string& what) const {
  ADD_FAILURE() << what << ": " << cut_ << (site_.is_pooled() ? ", behind the pooler" : "");
}

void Checker::Note(const Work& work, const Task& task, Answer answer) {
  Answered& answered = tasks_.try_emplace(task.id, Answered{&work, task, cut_}).first->second;
  if (answer == Answer::kStale) {
    Fail("a read lacks an acknowledged write");
  }
  answered.least |= answer == Answer::kSuccess ? 1 : 0;
  answered.most |= answer == Answer::kNone ? 0 : 1;
}

int Checker::Stored(const Work& work, const Task& task) {
  std::string sql = work.stored;
  if (const std::size_t at = sql.find('@'); at != std::string::npos) {
    sql.replace(at, 1, task.id);
  }
  const absl::StatusOr<std::string> count = site_.Value(sql, work.is_migration);
  if (!count.ok()) {
    Fail("the checker cannot ask, " + count.status().ToString());
  }
  return std::stoi(count.value_or("-1"));
}

void Checker::CheckAnswers(const Task& task) {
  const Answered& answered = tasks_.at(task.id);
  const int stored = Stored(*answered.work, task);
  if (stored > 1) {
    Fail("an effect is stored twice");
  } else if (stored > answered.most) {
    Fail("an effect is stored although the outcome was `none`");
  } else if (stored < answered.least) {
    Fail("an acknowledged effect is missing");
  }
}

engine::Duration Checker::CheckGetsThrough(Replica& replica, const Work& work, const Task& task) {
  const engine::Duration begin = engine::SystemClock().SinceBoot();
  const engine::Deadline deadline = engine::Deadline::After(kStatedBound + kGrace);
  const auto gets_through = [&] {
    const Answer answer = work.run(replica, task, deadline);
    Note(work, task, answer);
    return answer != Answer::kNone && answer != Answer::kUnknown;
  };
  if (!support::WaitFor(gets_through, deadline, std::chrono::milliseconds(50))) {
    Fail(absl::StrFormat("replica %s cannot do its work within the stated bound", replica.name()));
  }
  return engine::SystemClock().SinceBoot() - begin;
}

// A pooler's idle sessions belong to nobody. A closed session needs a moment to end.
void Checker::CheckSessions() {
  int sessions = 0;
  const auto is_within_limit = [&] {
    sessions = site_.Sessions(site_.is_pooled() ? "state <> 'idle'" : "true");
    return sessions >= 0 && sessions <= kMaxSessions;
  };
  if (!support::WaitFor(is_within_limit, engine::Deadline::After(std::chrono::seconds(3)),
                        std::chrono::milliseconds(100))) {
    Fail(absl::StrFormat("the server has %d sessions of a replica whose limit is %d", sessions,
                         kMaxSessions));
  }
}

void Checker::CheckRows(engine::Journal& journal, engine::Follower& follower) const {
  absl::Status status = follower.Replay(journal, {}, support::Soon());
  for (const engine::ViewPtr view = follower.view();
       const engine::StreamView& stream : view->streams) {
    status.Update(stream.health);
  }
  if (!status.ok()) {
    Fail("the journal does not verify, " + status.ToString());
  }
}

void Checker::CheckJournal() {
  CheckRows(site_.other().store().journal(), verifier_);
}

void Checker::CheckAfterFailOver(const support::PostgresCluster& promoted) {
  site_.Observe(promoted);
  for (const auto& [id, answered] : tasks_) {
    SetCut(answered.cut + ", on the promoted standby");
    CheckAnswers(answered.task);
  }
  SetCut("on the promoted standby");
  engine::postgres::Options options;
  options.url = site_.url();
  const auto store = engine::postgres::Open(SweptStreams(), options);
  if (!store.ok()) {
    return Fail("the store does not open, " + store.status().ToString());
  }
  engine::Follower follower(AllStreams());
  CheckRows((*store)->journal(), follower);
  // Each transaction has an audit entry, and those are never compacted.
  if (site_.Value("select count(distinct tx) = coalesce(max(tx), 0) from halo_journal")
          .value_or("") != "t") {
    Fail("the transactions' numbers have a gap");
  }
}

}  // namespace sweep
