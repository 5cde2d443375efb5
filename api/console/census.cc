#include "api/console/census.h"

#include <algorithm>

#include "api/policy/assign.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Returns those of `people` who are not among `others`. Both are sorted.
std::vector<const CensusPerson*> PeopleNotAmong(const std::vector<CensusPerson>& people,
                                                const std::vector<CensusPerson>& others) {
  std::vector<const CensusPerson*> rest;
  auto other = others.begin();
  for (const CensusPerson& person : people) {
    while (other != others.end() && *other < person) {
      ++other;
    }
    if (other == others.end() || *other != person) {
      rest.push_back(&person);
    }
  }
  return rest;
}

// Notes the document in `counted`, and returns whether it was there already.
bool WasCountedAs(const policy::Document& document, std::map<std::string, JsonValue>& counted) {
  JsonValue& last = counted[document.name];
  if (GUARD("reach.changed-document", last == document.json)) {
    return true;
  }
  last = document.json;
  return false;
}

}  // namespace

std::size_t Census::Update(const policy::Policy& org, std::vector<CensusPerson> people) {
  std::ranges::sort(people);
  const Turnover turnover{PeopleNotAmong(people, {}), PeopleNotAmong(people, people_),
                          PeopleNotAmong(people_, people)};
  const std::size_t decisions = UpdateToggles(org, turnover) + UpdateExperiments(org, turnover);
  figures_.people = people.size();
  figures_.rings.clear();
  for (const CensusPerson& person : people) {
    ++figures_.rings[person.ring];
  }
  people_ = std::move(people);
  return decisions;
}

std::size_t Census::UpdateToggles(const policy::Policy& org, const Turnover& turnover) {
  const auto is_gone = [&org](const auto& row) { return org.FindToggle(row.first) == nullptr; };
  std::erase_if(toggles_, is_gone);
  std::erase_if(figures_.toggles, is_gone);
  std::size_t decisions = 0;
  for (const auto& [name, index] : org.index.toggles) {
    const policy::Toggle& toggle = org.toggles[index];
    const bool is_personal = std::ranges::any_of(toggle.rules, [](const policy::ToggleRule& rule) {
      return rule.percent || !rule.users.empty();
    });
    const auto count = [&](const People& people) {
      std::size_t on = 0;
      const CensusPerson* last = nullptr;
      bool is_on = false;
      for (const CensusPerson* person : people) {
        // People with the same ring and groups are neighbours, and often share one decision.
        if (is_personal || last == nullptr || last->ring != person->ring ||
            last->groups != person->groups) {
          is_on = toggle.IsOn(MatchingRule(toggle, person->user, person->groups, person->ring));
          ++decisions;
        }
        last = person;
        on += is_on ? 1 : 0;
      }
      return on;
    };
    std::size_t& total = figures_.toggles[name];
    total = WasCountedAs(toggle, toggles_) ? total + count(turnover.joined) - count(turnover.left)
                                           : count(turnover.all);
  }
  return decisions;
}

std::size_t Census::UpdateExperiments(const policy::Policy& org, const Turnover& turnover) {
  const auto is_gone = [&org](const auto& row) { return org.FindExperiment(row.first) == nullptr; };
  std::erase_if(experiments_, is_gone);
  std::erase_if(figures_.variants, is_gone);
  std::size_t decisions = 0;
  for (const auto& [name, index] : org.index.experiments) {
    const policy::Experiment& experiment = org.experiments[index];
    Headcounts& variants = figures_.variants[name];
    const auto count = [&](const People& people, bool have_left) {
      decisions += people.size();
      for (const CensusPerson* person : people) {
        if (const auto* variant = policy::VariantOf(experiment, person->user, person->ring)) {
          std::size_t& total = variants[variant->name];
          total = have_left ? total - 1 : total + 1;
        }
      }
    };
    if (WasCountedAs(experiment, experiments_)) {
      count(turnover.joined, /*have_left=*/false);
      count(turnover.left, /*have_left=*/true);
    } else {
      variants.clear();
      count(turnover.all, /*have_left=*/false);
    }
  }
  return decisions;
}

}  // namespace api
