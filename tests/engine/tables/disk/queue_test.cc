// A scan skips the runs of entries that the layers above the disk hide.

#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

// All tickets lie on the disk, and no later write is flushed. Taking one changes its label.
class QueueOnDiskTest : public OnDiskTest {
 protected:
  static constexpr int kTickets = 400;

  void SetUp() override {
    ASSERT_OK(Open(tickets));
    ASSERT_OK(Fill(*store, tickets, kTickets));
    setup.layer_records = 1'000'000;
    ASSERT_OK(Open(tickets));
  }

  void Take(int first, int count) const {
    Changes changes;
    for (int i = first; i < first + count; ++i) {
      changes.push_back(tickets.Append(KeyOfNumber(i), 1, "taken " + KeyOfNumber(i)));
    }
    ASSERT_OK(Commit(*store, changes));
  }
  std::string FirstWaiting(const Reader& state, bool descending = false) const {
    std::string first;
    state.Scan(tickets.by_label, {.prefix = "label", .limit = 1, .descending = descending},
               [&](std::string_view, std::string_view key, const Ticket&) { first = key; });
    return first;
  }
  std::string FirstWaiting(bool descending = false) const {
    return store->Query([&](const Reader& state) { return FirstWaiting(state, descending); })
        .value();
  }
};

TEST_F(QueueOnDiskTest, TakingTheNextRowReadsNoEarlierOneAgain) {
  for (int taken = 10; taken <= 150; taken += 10) {
    Take(taken - 10, 10);
    Take(kTickets - taken, 10);
    disk->scanned_keys = 0;
    EXPECT_EQ(FirstWaiting(), KeyOfNumber(taken));
    EXPECT_EQ(FirstWaiting(/*descending=*/true), KeyOfNumber(kTickets - 1 - taken));
    EXPECT_LT(disk->scanned_keys, 100) << taken;
  }
}

// The entries before and after the removed ones keep the fences from leaving those out.
TEST_F(QueueOnDiskTest, AScanPassesRemovedEntriesOnTheDiskOnlyOnce) {
  Take(1, kTickets - 2);
  ASSERT_OK(Open(tickets));
  for (const bool descending : {false, true, false}) {
    const Range waiting = {.prefix = "label", .descending = descending};
    const auto count = [&](const Reader& state) {
      int entries = 0;
      state.Scan(tickets.by_label, waiting, [&](auto, auto, const Ticket&) { ++entries; });
      return entries;
    };
    ASSERT_EQ(store->Query(count).value(), 2);
    disk->scanned_keys = 0;
    ASSERT_EQ(store->Query(count).value(), 2);
    EXPECT_EQ(disk->scanned_keys, 2);
  }
}

// All entries lie between two fences, as those of a short queue do.
TEST_F(QueueOnDiskTest, ACountPassesRemovedEntriesOnTheDiskOnlyOnce) {
  setup.fence_gap = kTickets;
  cache += "-with-one-fence";
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Open(tickets));  // Closing the store flushes what it has replayed.
  Take(1, kTickets - 2);
  ASSERT_OK(Open(tickets));
  const auto count = [&](const Reader& state) {
    return state.CountPrefix(tickets.by_label, "label");
  };
  disk->scanned_keys = 0;
  ASSERT_EQ(store->Query(count).value(), 2);
  ASSERT_EQ(disk->scanned_keys.exchange(0), kTickets);
  ASSERT_EQ(store->Query(count).value(), 2);
  EXPECT_EQ(disk->scanned_keys, 2);
}

TEST_F(QueueOnDiskTest, AnOlderViewSkipsOnlyWhatItHides) {
  Take(0, 10);
  ASSERT_OK(store->Read([&](const Reader& state) {
    Thread("writer", [&] {
      Take(10, 50);
      EXPECT_EQ(FirstWaiting(), KeyOfNumber(60));
    }).Join();
    EXPECT_EQ(FirstWaiting(state), KeyOfNumber(10));
  }));
}

TEST_F(QueueOnDiskTest, ScansOverManyRunsGiveTheAnswersOfMemory) {
  const std::unique_ptr<Store> in_memory = OpenInMemory(tickets);
  support::SeededRandom random;
  const auto below = [&](int limit) { return static_cast<int>(random.Below(limit)); };
  for (int round = 0; round < 30; ++round) {
    Take(below(kTickets - 30), below(30));
    const std::string key = KeyOfNumber(below(kTickets));
    const bool descending = below(2) == 0;
    const auto list = [&](const Reader& state) {
      std::string text;
      const auto add = [&](std::string_view row, const Ticket& ticket) {
        text.append(row).append(ticket.Text());
      };
      const auto add_entry = [&](auto /*index_key*/, auto row, const Ticket& t) { add(row, t); };
      const Range from_key = {.from = key, .limit = 40, .descending = descending};
      state.Scan(tickets.table, from_key, add);
      state.Scan(tickets.by_digit, "1", from_key, add);
      state.Scan(tickets.by_digit, {.after = "1", .after_row = key, .descending = descending},
                 add_entry);
      state.Scan(tickets.by_label, {.prefix = "label of " + key.substr(0, 6)}, add_entry);
      return text;
    };
    ASSERT_EQ(store->Query(list).value(), in_memory->Query(list).value()) << round;
  }
}

}  // namespace
}  // namespace engine::inline libhalo
