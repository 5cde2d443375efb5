// The checks between faults, which need the clients to pause.
//
// One thread. Calls block, and throw a Violation if a check fails.

#pragma once

#include "tests/soak/load.h"

namespace soak {

std::int64_t Occurrences(const std::string& text, const std::string& part);

class Checks {
 public:
  Checks(Site& site, Load& load) : site_(site), load_(load) {}

  // Waits until every replica serves, pauses the load, and compares all replicas with the model
  // and with each other.
  void Settle();
  // As Settle, and also waits until no write can take effect any more.
  void SettleFully();
  // The next Settle accepts replicas that found their history changed.
  void AllowChangedHistory() { history_changes_.clear(); }
  // Verifies the journal and the audit, and that each change has one entry. REQUIRES: SettleFully.
  void VerifyStore();

  // A member of a stream in /api/v1/streams, such as `head` or `floor`.
  std::int64_t StreamFigure(const std::string& stream, const std::string& member) const;

 private:
  void CompareDigests() const;
  void CompareAlarms();

  Site& site_;
  Load& load_;
  std::map<pid_t, std::int64_t> history_changes_;
};

}  // namespace soak
