// KeySorter gives the order of a stable sort, however many merges that takes.

#include "engine/tables/disk/key_sorter.h"

#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

class KeySorterTest : public testing::Test {
 protected:
  using Entries = std::vector<std::pair<std::string, std::string>>;

  // Its keys differ only after eight bytes or by zeros at their ends, and some values are long.
  Entries RandomEntries(int count) {
    Entries entries;
    for (int i = 0; i < count; ++i) {
      std::string key = random.Below(2) == 0 ? "account-number-" : "a";
      for (std::size_t left = random.Below(4); left > 0; --left) {
        key += std::string_view("\0b\xFF", 3)[random.Below(3)];
      }
      entries.emplace_back(
          key, std::string(random.Below(500) == 0 ? 30'000 : 0, 'v') + std::to_string(i));
    }
    return entries;
  }

  absl::StatusOr<Entries> Sort(const Entries& entries, const absl::Status& goes_on = {}) {
    const std::string folder = directory->path() + "/table";
    std::filesystem::create_directory(folder);
    KeySorter sorter(disk, folder, std::size_t{12} << 10);
    for (const auto& [key, value] : entries) {
      RETURN_IF_ERROR(sorter.Add(key, value));
    }
    EXPECT_TRUE(std::filesystem::is_empty(folder));
    Entries sorted;
    const auto take = [&sorted](std::string_view key, std::string_view value) {
      sorted.emplace_back(key, value);
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(std::move(sorter).Drain(take, [&] { return goes_on; }));
    return sorted;
  }

  support::SeededRandom random;
  SpillDisk disk;
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
};

TEST_F(KeySorterTest, KeepsTheOrderWithinAKey) {
  for (const int count : {0, 1, 100, 400, 5000}) {
    Entries entries = RandomEntries(count);
    ASSERT_OK_AND_ASSIGN(const Entries sorted, Sort(entries));
    std::ranges::stable_sort(entries, {}, &Entries::value_type::first);
    EXPECT_TRUE(sorted == entries) << count;
  }
  EXPECT_GT(disk.files, 3);
}

TEST_F(KeySorterTest, FindsADamagedBlock) {
  disk.fault = DiskFault::kDamage;
  disk.writes_until_fault = 1;
  EXPECT_EQ(DiskFaultOf(Sort({{"a", std::string(30'000, 'v')}, {"b", ""}}).status()),
            DiskFault::kDamage);
}

TEST_F(KeySorterTest, EndsWhenItIsCancelled) {
  for (const int count : {1, 400, 5000}) {
    EXPECT_THAT(Sort(RandomEntries(count), absl::CancelledError("")),
                StatusIs(StatusCode::kCancelled));
  }
}

}  // namespace

}  // namespace engine::inline libhalo
