#include "tests/soak/loss.h"

#include <iostream>

#include <absl/strings/str_format.h>

#include "engine/base/status_message.h"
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

std::vector<AuditLine> AuditAfter(const Site& site, std::string seq) {
  constexpr int kPage = 500;
  std::vector<AuditLine> lines;
  for (int count = kPage; count == kPage;) {
    const plane::Answer page =
        site.Get(0, absl::StrFormat("/api/v1/audit?since=%s&limit=%d", seq, kPage));
    count = page.Count("/entries");
    for (int i = 0; i < count; ++i) {
      const std::string entry = absl::StrFormat("/entries/%d/", i);
      lines.push_back(
          {page.At(entry + "actor"), {page.At(entry + "action"), page.At(entry + "target")}});
    }
    seq = page.At("/next");
  }
  return lines;
}

// Each witness must have reported the loss after byte `logged` of its log.
engine::Duration FirstRebuild(const Site& site, const std::map<int, std::size_t>& logged) {
  engine::Duration first = engine::Duration::max();
  for (const auto& [replica, bytes] : logged) {
    const auto when = site.WhenLogged(replica, kHistoryChanged, bytes);
    if (!when) {
      throw Violation(Numbered("replica", replica) + " did not report the lost history");
    }
    first = std::min(first, *when);
  }
  return first;
}

// Returns the boot time from which the time of the recovery counts.
engine::Duration LoseAndRecover(const Scene& scene, const Loss& loss, const LossPlan& plan,
                                const Checker::Backup& backup, Denials& denials) {
  Site& site = scene.site;
  if (loss.stops_replicas || plan.witnesses_come_late) {
    TakeAway(site, plan.witnesses, loss.stops_replicas);
  }
  std::map<int, std::size_t> logged;
  for (const int replica : plan.witnesses) {
    logged[replica] = loss.stops_replicas ? 0 : site.Log(replica).size();
  }
  denials.Watch();
  loss.lose();
  const engine::Duration commits_since = engine::SystemClock().SinceBoot();
  denials.ledger().Lose();
  scene.checks.AllowChangedHistory();
  scene.load.Restore(backup);
  scene.load.Resume();
  BringBack(site, plan.others);
  if (!plan.witnesses_come_late) {
    BringBack(site, plan.witnesses);
  }
  if (plan.witnesses_come_late) {
    AwaitServiceOf(site, plan.others);
    denials.AwaitAnswers(plan.others.front());
    BringBack(site, plan.witnesses);
  }
  AwaitServiceOf(site, plan.witnesses);
  AwaitServiceOf(site, plan.others);
  denials.AwaitEverywhere();
  return std::max(FirstRebuild(site, logged), commits_since);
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
  const LossPlan plan(scene.step);
  std::cout << "           " << plan.Text() << std::endl;
  scene.checks.SettleFully();
  Denials denials(scene.site, plan.denials_of_each_kind);
  const std::string shared_entries = std::to_string(scene.checks.StreamFigure("audit", "head"));
  loss.fork();
  const Checker::Backup backup = scene.load.BackUp();
  if (plan.loses_load) {
    scene.load.RunFor(scene.step.duration);
    scene.checks.SettleFully();
  }
  TakeAway(scene.site, plan.others, loss.stops_replicas || plan.stops_others);
  denials.Deny(plan.witnesses);
  const engine::Duration start = LoseAndRecover(scene, loss, plan, backup, denials);
  scene.checks.Settle();

  Recovery recovery{scene.step, AuditAfter(scene.site, shared_entries), denials.ledger().counts()};
  if (const absl::Status audited = denials.ledger().CheckAudit(recovery.committed_again);
      !audited.ok()) {
    throw Violation(engine::MessageOf(audited));
  }
  std::erase_if(recovery.committed_again,
                [](const AuditLine& entry) { return entry.actor != kRecoveryActor; });
  for (int replica = 0; replica < kReplicas; ++replica) {
    const engine::Duration since = denials.ledger().HoldsSince(replica).value_or(start);
    recovery.time = std::max(recovery.time, since - start);
  }
  std::cout << absl::StrFormat("           they hold everywhere after %.2f s",
                               Seconds(recovery.time))
            << std::endl;
  scene.recoveries.push_back(std::move(recovery));
  denials.Lift();
  if (plan.dismisses) {
    scene.site.Insist(scene.step.replica,
                      {"POST", "/api/v1/recovery/dismiss", R"({"all":true,"reason":"soak"})",
                       plane::As("operator")});
  }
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
