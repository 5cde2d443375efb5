#include "engine/heartbeat/roster.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/leader/elector.h"

namespace engine::inline libhalo {
namespace {

Duration SteadyTimeUntil(const Roster::Heard& next, const Roster::Heard& last) {
  const Duration gap = next.at - last.at;
  const std::chrono::microseconds by_store(next.pulse.now.micros - last.pulse.now.micros);
  const bool is_steady =
      next.pulse.life == last.pulse.life && gap <= next.patience && by_store <= next.patience;
  return GUARD("roster.steady", is_steady) ? last.steady_for + gap : Duration();
}

}  // namespace

std::vector<Roster::Member> Roster::Heard::Members() const {
  std::vector<Member> members;
  members.reserve(pulse.replicas.size());
  for (const Replica& replica : pulse.replicas) {
    const std::chrono::microseconds silence(pulse.now.micros - replica.at.micros);
    Member member{replica, replica.name == self, silence <= patience, replica.host};
    if (member.is_live) {
      member.leases = replica.leases;
    }
    std::ranges::sort(member.leases);
    members.push_back(std::move(member));
  }
  return members;
}

void Roster::SetHost(std::string host) {
  MutexLock lock(mutex_);
  host_ = std::move(host);
}

void Roster::AddTerm(const std::shared_ptr<const Term>& term) {
  MutexLock lock(mutex_);
  std::erase_if(terms_, [](const auto& old) { return old.expired(); });
  terms_.push_back(term);
}

Roster::Announcement Roster::Announce(std::string word) {
  auto announcement = std::make_shared<const std::string>(std::move(word));
  const MutexLock lock(mutex_);
  std::erase_if(words_, [](const auto& old) { return old.expired(); });
  words_.push_back(announcement);
  return announcement;
}

void Roster::Describe(Replica& self) const {
  std::vector<std::weak_ptr<const Term>> terms;
  {
    MutexLock lock(mutex_);
    for (const auto& weak : words_) {
      if (const Announcement word = weak.lock()) {
        self.declarations.push_back(*word);
      }
    }
    if (host_.empty()) {
      return;
    }
    self.host = host_;
    terms = terms_;
  }
  for (const auto& weak : terms) {
    if (const auto term = weak.lock(); term != nullptr && term->valid()) {
      self.leases.push_back(term->fence().lease);
    }
  }
}

void Roster::SetHeard(Heard heard) {
  if (const auto last = this->heard()) {
    heard.steady_for = SteadyTimeUntil(heard, *last);
  }
  auto shared = std::make_shared<const Heard>(std::move(heard));
  MutexLock lock(mutex_);
  heard_.swap(shared);
}

std::shared_ptr<const Roster::Heard> Roster::heard() const {
  MutexLock lock(mutex_);
  return heard_;
}

}  // namespace engine::inline libhalo
