// Census: how many people are behind each ring, toggle and variant.
//
// Placing a person costs a hash for each toggle and experiment. So an update places only the people
// who changed, and the others only for the toggles and experiments that changed.

#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "api/policy/policy.h"

namespace api {

using Headcounts = std::map<std::string, std::size_t>;

struct CensusPerson {
  std::string ring;
  policy::Names groups;
  std::string user;

  friend auto operator<=>(const CensusPerson&, const CensusPerson&) = default;
};

struct CensusFigures {
  std::size_t people = 0;
  Headcounts rings;
  Headcounts toggles;
  std::map<std::string, Headcounts> variants;  // By experiment.
};

// One thread; never blocks.
class Census {
 public:
  // Returns how many decisions it took: one places one person for one toggle or experiment.
  std::size_t Update(const policy::Policy& org, std::vector<CensusPerson> people);

  // A name that is missing has no people.
  const CensusFigures& figures() const { return figures_; }

 private:
  using People = std::vector<const CensusPerson*>;
  struct Turnover {
    People all, joined, left;
  };

  std::size_t UpdateToggles(const policy::Policy& org, const Turnover& turnover);
  std::size_t UpdateExperiments(const policy::Policy& org, const Turnover& turnover);

  // The figures were counted for these. The people are sorted, and the documents are by name.
  std::vector<CensusPerson> people_;
  std::map<std::string, JsonValue> toggles_;
  std::map<std::string, JsonValue> experiments_;
  CensusFigures figures_;
};

}  // namespace api
