#include "tests/soak/loss.h"

#include <iostream>

#include <absl/strings/str_format.h>

#include "engine/base/status_message.h"
#include "tests/soak/authors.h"
#include "tests/soak/denials.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr char kHistoryChanged[] = "history changed";

// Stops the replicas, or cuts them off from the database.
void TakeAway(Site& site, const std::vector<int>& replicas, bool stops) {
  for (const int replica : replicas) {
    if (stops) {
      site.Stop(replica, SIGTERM);
      continue;
    }
    for (const auto& proxy : site.proxies(replica)) {
      proxy->Hold(support::FaultProxy::Direction::kBoth);
      proxy->CutAll();
    }
  }
}

void BringBack(Site& site, const std::vector<int>& replicas) {
  for (const int replica : replicas) {
    for (const auto& proxy : site.proxies(replica)) {
      proxy->Release();
    }
    site.Start(replica);
  }
}

void AwaitServiceOf(Site& site, const std::vector<int>& replicas) {
  for (const int replica : replicas) {
    site.AwaitService(replica);
  }
}

// A place in the log of one process.
struct LogMark {
  pid_t pid = 0;
  std::size_t bytes = 0;
};

// Each witness must have reported the loss since its mark.
engine::Duration FirstRebuild(Site& site, const std::map<int, LogMark>& marks) {
  engine::Duration first = engine::Duration::max();
  for (const auto& [replica, mark] : marks) {
    const bool is_same = site.process(replica).pid() == mark.pid;
    const auto when = site.WhenLogged(replica, kHistoryChanged, is_same ? mark.bytes : 0);
    if (!when) {
      throw Violation(Numbered("replica", replica) + " did not report the lost history");
    }
    first = std::min(first, *when);
  }
  return first;
}

// The model and the audit at a point to which the database will go back.
struct RestorePoint {
  Checker::Backup backup;
  std::int64_t audit_head = 0;
  Checker::LossRule rule = model::AfterLoss;
};

// The parts of a step that loses writes.
class Course {
 public:
  // REQUIRES: SettleFully.
  Course(const Scene& scene, LossPlan plan)
      : scene_(scene), site_(scene.site), plan_(std::move(plan)), authors_(scene.site) {
    std::cout << "           " << plan_.Text() << std::endl;
  }

  std::int64_t AuditHead() const { return scene_.checks.StreamFigure("audit", "head"); }

  RestorePoint Fork(const Loss& loss) {
    shared_entries_ = AuditHead();
    loss.fork();
    return {scene_.load.BackUp(), shared_entries_};
  }

  void Work(engine::Duration duration) {
    if (plan_.loses_load) {
      scene_.load.RunFor(duration);
      scene_.load.ClientOf(scene_.step.replica).ChangeSomeOfEach();
      scene_.checks.SettleFully();
    }
  }

  // Adds one to the scene's recoveries. REQUIRES: SettleFully.
  void DenyAndLose(const Loss& loss, const RestorePoint& point, Denials& denials) {
    TakeAway(site_, plan_.others, loss.stops_replicas || plan_.stops_others);
    denials.Deny(plan_.witnesses);
    authors_.Add(AuditAfter(site_, plan_.witnesses.front(), shared_entries_));
    const engine::Duration start = LoseAndRecover(loss, point, denials);
    // The patches show that no lost generation is used again, before anybody dismisses the list.
    Await<Violation>("every resource is patched", [this] {
      scene_.checks.Settle();
      return scene_.load.ClientOf(scene_.step.replica).PatchEverything();
    });
    Record(AuditAfter(site_, 0, point.audit_head), denials.ledger(), start);
  }

 private:
  // Returns the boot time from which the time of the recovery counts.
  engine::Duration LoseAndRecover(const Loss& loss, const RestorePoint& point, Denials& denials) {
    std::map<int, LogMark> marks;
    for (const int replica : plan_.witnesses) {
      marks[replica] = {site_.process(replica).pid(), site_.Log(replica).size()};
    }
    if (loss.stops_replicas || plan_.witnesses_come_late) {
      TakeAway(site_, plan_.witnesses, loss.stops_replicas);
    }
    denials.Watch(scene_.load.rate());
    loss.lose();
    engine::Duration commits_since = engine::SystemClock().SinceBoot();
    denials.ledger().Lose();
    scene_.checks.AllowChangedHistory();
    scene_.load.Restore(point.backup, point.rule);
    if (!loss.repair) {
      scene_.load.Resume();
    }
    BringBack(site_, plan_.others);
    if (plan_.witnesses_come_late) {
      AwaitServiceOf(site_, plan_.others);
      denials.AwaitAnswers(plan_.others.front());
    }
    BringBack(site_, plan_.witnesses);
    if (loss.repair) {
      loss.repair();
      commits_since = engine::SystemClock().SinceBoot();
    }
    AwaitServiceOf(site_, plan_.witnesses);
    AwaitServiceOf(site_, plan_.others);
    denials.AwaitEverywhere();
    return loss.repair ? commits_since : std::max(FirstRebuild(site_, marks), commits_since);
  }

  void Record(std::vector<AuditLine> entries, const Ledger& ledger, engine::Duration start) {
    if (const absl::Status audited = ledger.CheckAudit(entries); !audited.ok()) {
      throw Violation(engine::MessageOf(audited) + "; the newest losses are " +
                      site_.Get(0, "/api/v1/audit?action=history.lost&limit=2").At("/entries"));
    }
    authors_.Check(entries);
    std::erase_if(entries, [](const AuditLine& entry) { return entry.actor != kRecoveryActor; });
    Recovery recovery{scene_.step, std::move(entries), ledger.counts()};
    for (int replica = 0; replica < kReplicas; ++replica) {
      recovery.time = std::max(recovery.time, ledger.HoldsSince(replica).value_or(start) - start);
    }
    std::cout << absl::StrFormat("           they hold everywhere after %.2f s",
                                 Seconds(recovery.time))
              << std::endl;
    scene_.recoveries.push_back(std::move(recovery));
  }

  const Scene& scene_;
  Site& site_;
  const LossPlan plan_;
  Authors authors_;
  std::int64_t shared_entries_ = 0;
};

void DismissList(const Scene& scene) {
  scene.site.Insist(scene.step.replica, {"POST", "/api/v1/recovery/dismiss",
                                         R"({"all":true,"reason":"soak"})", plane::As("operator")});
}

std::string RowOf(const std::string& name, std::vector<Recovery> recoveries) {
  std::map<std::string, int> again;
  Ledger::Counts answers;
  for (const Recovery& recovery : recoveries) {
    for (const AuditLine& entry : recovery.committed_again) {
      ++again[entry.what.action];
    }
    answers.accepted += recovery.answers.accepted;
    answers.denied += recovery.answers.denied;
    answers.unavailable += recovery.answers.unavailable;
  }
  std::ranges::sort(recoveries, {}, &Recovery::time);
  const std::size_t count = recoveries.size();
  const engine::Duration middle = recoveries[(count - 1) / 2].time + recoveries[count / 2].time;
  return absl::StrFormat("| %s | %d | %d | %d | %d | %d | %d | %d | %.2f (%.2f) |\n", name, count,
                         again[kKillAction], again[kDeviceAction], again[kSessionAction],
                         answers.denied, answers.unavailable, answers.accepted, Seconds(middle) / 2,
                         Seconds(recoveries.back().time));
}

}  // namespace

void LoseWrites(const Scene& scene, const Loss& loss) {
  LossPlan plan(scene.step);
  plan.witnesses_come_late &= !loss.repair;
  scene.checks.SettleFully();
  Course course(scene, plan);
  Denials denials(scene.site, 0, plan.denials_of_each_kind);
  const RestorePoint fork = course.Fork(loss);
  course.Work(scene.step.duration);
  course.DenyAndLose(loss, fork, denials);
  denials.Lift();
  if (plan.dismisses) {
    DismissList(scene);
  }
}

void LoseWritesTwice(const Scene& scene, const Loss& first, const Loss& second) {
  LossPlan plan(scene.step);
  plan.denials_of_each_kind = 1;
  plan.loses_load = true;
  const engine::Duration part = scene.step.duration / 3;
  const Checker& checker = scene.load.shared().checker;
  scene.checks.SettleFully();
  DismissList(scene);
  Course course(scene, plan);
  Denials earlier(scene.site, 0, 1);
  Denials later(scene.site, 1, 1);
  const RestorePoint fork = course.Fork(first);

  // This unkill must not beat the kill of `later`, which its history never has.
  const Denial unkill{"toggle.unkill", Numbered("spare", 1)};
  scene.site.Insist(0, OperatorsPost("/api/v1/toggles/" + unkill.target + "/kill"));
  later.Lift();
  course.Work(part);
  RestorePoint target{checker.Save(), course.AuditHead()};
  if (second.fork) {
    second.fork();
    course.Work(part);
  }
  target.rule = model::AfterReturn(fork.backup, checker.Save());
  course.DenyAndLose(first, fork, earlier);

  course.Work(part);
  earlier.Watch(scene.load.rate());
  course.DenyAndLose(second, target, later);
  for (int replica = 0; replica < kReplicas; ++replica) {
    earlier.AwaitAnswers(replica);
  }
  earlier.AwaitEverywhere();
  if (std::ranges::count(ListedWrites(scene.site), unkill, &ListedWrite::what) != 1) {
    throw Violation("the recovery overrode `" + unkill.Text() + "` and did not list it");
  }
  earlier.Lift();
  later.Lift();
}

std::string TableOf(const std::vector<Recovery>& recoveries) {
  std::map<std::string, std::vector<Recovery>> by_fault;
  std::vector<Recovery> sound;
  for (const Recovery& recovery : recoveries) {
    by_fault[recovery.step.fault].push_back(recovery);
    if (recovery.step.network == Network::kSound) {
      sound.push_back(recovery);
    }
  }
  std::string table =
      "| fault | losses | kills | devices | sessions | denied | unavailable | accepted | seconds "
      "|\n"
      "| --- | --- | --- | --- | --- | --- | --- | --- | --- |\n";
  for (const auto& [fault, own] : by_fault) {
    table += RowOf("`" + fault + "`", own);
  }
  return table + RowOf("all", recoveries) + (sound.empty() ? "" : RowOf("sound network", sound));
}

}  // namespace soak
