#include "api/control/shared/refusals.h"

#include <utility>

#include "api/dispatch/commit.h"
#include "engine/base/guard.h"

namespace api {

RefusalAudit::RefusalAudit(engine::Committer& committer) : committer_(committer) {
  ticker_.emplace("refusals", std::chrono::minutes(1), [this] { WriteCounts(); });
}

RefusalAudit::~RefusalAudit() {
  ticker_.reset();
  WriteCounts();
}

void RefusalAudit::Record(const engine::AuditDraft& entry, engine::Deadline deadline) {
  const Kind kind{entry.action, entry.target, entry.ip, entry.details};
  if (GUARD("refusals.counted", !CountRepeat(entry.actor, kind)) &&
      !CommitAudit(committer_, entry, deadline).ok()) {
    Add(entry.actor, kind, 1);
  }
}

bool RefusalAudit::CountRepeat(const std::string& actor, const Kind& kind) {
  engine::MutexLock lock(mutex_);
  Counts& counts = counts_by_actor_[actor];
  if (const auto known = counts.find(kind); known != counts.end()) {
    ++known->second;
    return true;
  }
  if (GUARD("refusals.kinds", counts.size() < kMaxKindsOfActor)) {
    counts[kind] = 0;
    return false;
  }
  ++counts[{std::get<0>(kind), "", "", {}}];
  return true;
}

void RefusalAudit::Add(const std::string& actor, const Kind& kind, std::uint64_t count) {
  engine::MutexLock lock(mutex_);
  counts_by_actor_[actor][kind] += count;
}

void RefusalAudit::WriteCounts() {
  std::map<std::string, Counts> due;
  {
    engine::MutexLock lock(mutex_);
    for (auto& [actor, counts] : counts_by_actor_) {
      std::erase_if(counts, [](const auto& row) { return row.second == 0; });
      for (auto& [kind, count] : counts) {
        due[actor][kind] = std::exchange(count, 0);
      }
    }
    std::erase_if(counts_by_actor_, [](const auto& row) { return row.second.empty(); });
  }
  const auto deadline = engine::Deadline::After(std::chrono::seconds(1));
  for (const auto& [actor, counts] : due) {
    for (const auto& [kind, count] : counts) {
      const auto& [action, target, address, details] = kind;
      engine::AuditDraft entry{actor, action, target, address, "", details};
      entry.details["repeats"] = std::to_string(count);
      if (deadline.HasPassed() || !CommitAudit(committer_, entry, deadline).ok()) {
        Add(actor, kind, count);
      }
    }
  }
}

}  // namespace api
