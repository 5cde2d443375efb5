// Authors checks that a recovery commits and lists only what somebody had asked for.
//
// One thread. Calls block, and throw a Violation if a check fails.

#pragma once

#include "tests/soak/ledger.h"
#include "tests/soak/site.h"

namespace soak {

// The target of a resource's entry is `Kind/name`, as in the list of lost writes.
std::vector<AuditLine> AuditAfter(const Site& site, int replica, std::int64_t seq);

struct ListedWrite {
  std::string id;
  Denial what;
  bool is_uncertain = false;

  bool operator==(const ListedWrite&) const = default;
};
std::vector<ListedWrite> ListedWrites(const Site& site);

class Authors {
 public:
  // Construct it before the fork.
  explicit Authors(const Site& site) : site_(site), listed_before_(ListedWrites(site)) {}

  // Takes the entries that are about to be lost.
  void Add(const std::vector<AuditLine>& entries);
  // Takes the entries since the loss, and reads the list.
  void Check(std::vector<AuditLine> entries) const;

 private:
  const Site& site_;
  const std::vector<ListedWrite> listed_before_;
  std::vector<AuditLine> lost_;
};

}  // namespace soak
