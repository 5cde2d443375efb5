#include "engine/tables/rows_builder.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

namespace engine::inline libhalo {
namespace {

using Model = std::map<std::string, std::uint64_t>;

Model ModelOf(const TableTree::Snapshots& rows) {
  Model model;
  for (const TableRowPtr& row : rows) {
    model[row->key] = row->records;
  }
  return model;
}

TEST(RowsBuilderTest, EverySnapshotKeepsTheRowsOfItsMoment) {
  std::seed_seq seed = {1};
  std::mt19937 random(seed);
  RowsBuilder builder;
  Model model;
  std::vector<std::pair<TableTree::Snapshots, Model>> snapshots;
  for (std::uint64_t step = 1; step <= 20'000; ++step) {
    const std::string key = "a key that needs an allocation " + std::to_string(random() % 300);
    const TableRow* before = builder.Find(key);
    ASSERT_EQ(before == nullptr ? 0 : before->records, model.contains(key) ? model[key] : 0);
    if (before != nullptr && random() % 3 == 0) {
      builder.Erase(before->key);
      model.erase(key);
    } else {
      builder.Put(std::make_shared<const TableRow>(TableRow{key, {}, {}, step, nullptr}));
      model[key] = step;
    }
    if (random() % 200 == 0) {
      snapshots.emplace_back(builder.Snapshot().own, model);
    } else if (random() % 2000 == 0 && !snapshots.empty()) {
      builder.ContinueFrom({snapshots.back().first, {}});
      model = snapshots.back().second;
    }
  }
  for (const auto& [rows, expected] : snapshots) {
    EXPECT_EQ(ModelOf(rows), expected);
  }
}

}  // namespace
}  // namespace engine::inline libhalo
