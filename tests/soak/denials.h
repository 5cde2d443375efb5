// Denials: kills, devices and sessions that only one fault uses. It makes them before the database
// forks, denies them afterwards, and asks every replica about them until they hold again.
//
// One thread. Calls block, and throw a Violation if the ledger objects to an answer.

#pragma once

#include <atomic>
#include <exception>

#include "engine/base/thread.h"
#include "tests/soak/ledger.h"
#include "tests/soak/site.h"

namespace soak {

support::HttpRequest OperatorsPost(const std::string& path);

class Denials {
 public:
  // Makes `each` of every kind, and checks that nothing denies them yet. The toggles and users are
  // the spare ones from number `first` on.
  Denials(const Site& site, int first, int each);
  ~Denials() { stopping_ = true; }

  // Denies all through the first of these replicas, and waits until each answers with every denial.
  void Deny(const std::vector<int>& witnesses);
  // Asks all replicas in the background, until AwaitEverywhere. `rate` is that of the load.
  void Watch(double rate);
  // Waits until the replica has answered about every denial in any way.
  void AwaitAnswers(int replica);
  void AwaitEverywhere();
  // Lifts the kills, so that the next fault can use the toggles.
  void Lift();

  Ledger& ledger() { return ledger_; }

 private:
  struct Subject {
    Denial denial;
    std::string path;  // A POST here denies it.
    support::HttpHeaders credential;
  };

  std::vector<Subject> Make(int first, int each) const;
  static std::vector<Denial> NamesOf(const std::vector<Subject>& subjects);
  plane::Device Enroll() const;
  Verdict Ask(int replica, std::size_t index);
  void KeepAsking(int replica, engine::Duration rest);
  void ThrowIfViolated();

  const Site& site_;
  const std::vector<Subject> subjects_;
  Ledger ledger_;
  std::atomic<bool> stopping_ = false;
  engine::Mutex mutex_;
  std::exception_ptr failure_ ABSL_GUARDED_BY(mutex_);
  std::vector<engine::Thread> watchers_;
};

}  // namespace soak
