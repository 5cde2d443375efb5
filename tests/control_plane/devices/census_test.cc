// The count behind `reach`.

#include "api/console/census.h"

#include "tests/control_plane/plane.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

// Makes a toggle and an experiment for each percentage. The toggles at 0 look only at groups.
api::policy::Policy PolicyWithShares(const std::vector<int>& percents) {
  api::policy::Policy org;
  for (const int percent : percents) {
    const std::string name = "n" + std::to_string(org.toggles.size());
    org.index.toggles[name] = org.index.experiments[name] = org.toggles.size();
    api::policy::Toggle& toggle = org.toggles.emplace_back();
    api::policy::Experiment& experiment = org.experiments.emplace_back();
    toggle.name = experiment.name = experiment.salt = name;
    toggle.json = experiment.json = percent;
    api::policy::ToggleRule& rule = toggle.rules.emplace_back();
    if (percent == 0) {
      rule.groups.insert("platform");
    } else {
      rule.percent = percent;
    }
    experiment.status = "running";
    experiment.rings = {"ga"};
    experiment.variants = {{"control", 100.0 - percent, "", true},
                           {"new", 1.0 * percent, "", false}};
  }
  return org;
}

std::string FiguresText(const api::CensusFigures& figures) {
  std::map<std::string, api::Headcounts> parts = figures.variants;
  parts["rings"] = figures.rings;
  parts["toggles"] = figures.toggles;
  std::string text = std::to_string(figures.people);
  for (const auto& [part, counts] : parts) {
    for (const auto& [name, count] : counts) {
      text += count == 0 ? "" : testing::PrintToString(std::tuple(part, name, count));
    }
  }
  return text;
}

TEST(CensusTest, OnlyWhatChangedIsCountedAgain) {
  std::vector<int> percents(20, 50);
  std::vector<api::CensusPerson> people(100, {"ga", {}, ""});
  for (std::size_t i = 0; i < people.size(); ++i) {
    people[i].user = std::to_string(i);
  }
  api::Census census;
  EXPECT_EQ(census.Update(PolicyWithShares(percents), people), 100U * 40);
  EXPECT_EQ(census.Update(PolicyWithShares(percents), people), 0U);
  people.push_back({"ga", {}, "newcomer"});
  EXPECT_EQ(census.Update(PolicyWithShares(percents), people), 40U);
  people[7].ring = "canary";
  EXPECT_EQ(census.Update(PolicyWithShares(percents), people), 2U * 40);
  percents[3] = 60;
  EXPECT_EQ(census.Update(PolicyWithShares(percents), people), 101U * 2);
}

TEST(CensusTest, AnyChangesGiveTheFiguresOfAFreshCount) {
  support::SeededRandom random;
  std::vector<int> percents = {0, 50};
  api::Census census;
  for (int round = 0; round < 100; ++round) {
    percents.resize(1 + random.NextU64() % 4, 30);
    percents[random.NextU64() % percents.size()] = static_cast<int>(random.NextU64() % 3) * 40;
    std::vector<api::CensusPerson> people;
    for (int i = 0; i < 30; ++i) {
      if (const auto draw = random.NextU64() % 8; draw != 0) {
        people.push_back({draw == 1 ? "canary" : "ga",
                          api::policy::Names(draw == 2 ? 1 : 0, "platform"), std::to_string(i)});
      }
    }
    const api::policy::Policy org = PolicyWithShares(percents);
    api::Census fresh;
    fresh.Update(org, people);
    census.Update(org, people);
    ASSERT_EQ(FiguresText(census.figures()), FiguresText(fresh.figures()));
  }
}

}  // namespace
}  // namespace plane
