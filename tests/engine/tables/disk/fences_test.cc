#include "engine/tables/disk/fences.h"

#include <set>

#include "tests/engine/tables/disk/fake_disk.h"
#include "tests/support/private_directory.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

class FencesTest : public testing::Test {
 protected:
  static std::string KeyAt(std::uint64_t number) { return "p" + std::to_string(100'000 + number); }

  // Adds each of these keys that is missing, and removes each other one.
  void Toggle(const std::set<std::string>& keys) {
    std::vector<KeyChange> changes;
    DiskBatch batch;
    for (const std::string& key : keys) {
      const bool is_added = model.erase(key) == 0 && model.insert(key).second;
      changes.push_back({key, is_added});
      batch.push_back({is_added ? DiskChange::Kind::kPut : DiskChange::Kind::kRemoveOnce, key});
    }
    ASSERT_OK_AND_ASSIGN(const Fences before, Fences::Load(*store->Snapshot(), all));
    ASSERT_OK(before.After(*store->Snapshot(), changes, kGap, batch));
    ASSERT_OK(store->Write(batch));
  }

  std::size_t Count(const Fences& fences, const KeyInterval& keys) {
    const auto count_keys = [this](const KeyInterval& part) {
      const auto count = std::distance(model.lower_bound(part.begin), model.lower_bound(part.end));
      counted_keys += count;
      return count;
    };
    return fences.Count(keys, count_keys).value();
  }

  static constexpr std::size_t kGap = 4;
  const KeyInterval all = KeysWithPrefix("p");
  const std::unique_ptr<support::PrivateDirectory> folder =
      support::PrivateDirectory::Make().value();
  const std::shared_ptr<FakeDisk> disk = std::make_shared<FakeDisk>();
  const std::unique_ptr<DiskStore> store = disk->Open(folder->path()).value();
  std::set<std::string> model;
  std::size_t counted_keys = 0;
};

TEST_F(FencesTest, EveryCountIsRight) {
  support::SeededRandom random;
  for (int flush = 0; flush < 200; ++flush) {
    std::set<std::string> keys;
    const std::uint64_t first = random.Below(300);
    const bool is_run = random.Below(2) == 0;
    for (std::uint64_t i = random.Below(60); i > 0; --i) {
      keys.insert(KeyAt(is_run ? first + i : random.Below(360)));
    }
    Toggle(keys);
    const Fences fences = Fences::Load(*store->Snapshot(), all).value();
    for (int question = 0; question < 20; ++question) {
      const std::uint64_t begin = random.Below(360);
      const KeyInterval asked{KeyAt(begin), KeyAt(begin + 1 + random.Below(200))};
      const auto expected =
          std::distance(model.lower_bound(asked.begin), model.lower_bound(asked.end));
      ASSERT_EQ(Count(fences, asked), expected);
    }
    ASSERT_EQ(Count(fences, all), model.size());
  }
}

TEST_F(FencesTest, ACountReadsOnlyTheIntervalsAtItsEnds) {
  std::set<std::string> keys;
  for (int i = 0; i < 1000; ++i) {
    keys.insert(KeyAt(i));
  }
  Toggle(keys);
  const Fences fences = Fences::Load(*store->Snapshot(), all).value();
  EXPECT_EQ(Count(fences, {KeyAt(1), KeyAt(999)}), 998);
  EXPECT_LE(counted_keys, 4 * kGap);
}

}  // namespace

}  // namespace engine::inline libhalo
