#include "engine/compaction/sweeper.h"

#include <atomic>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/memory/key_value.h"
#include "engine/memory/memory.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

using support::Soon;

TEST(SweeperTest, RemovesAllThatHasExpiredInAsManyBatchesAsItTakes) {
  const auto store = memory::Open({});
  KeyValue& kv = store->key_value();
  for (int i = 0; i < 2500; ++i) {
    ASSERT_OK(kv.Put(absl::StrFormat("%d", i), "x", std::chrono::milliseconds(1), Soon()));
  }
  ASSERT_OK(kv.Put("alive", "x", std::nullopt, Soon()));
  EXPECT_TRUE(support::WaitFor([&] { return !(*kv.Get("2499", Soon())).has_value(); }, Soon()));
  TrustedClock clock(ClockStore::Of(*store));
  SweepExpired(kv, store->journal(), clock);
  ASSERT_OK_AND_ASSIGN(const int left, kv.Sweep(10, Soon()));
  EXPECT_EQ(left, 0);
  EXPECT_TRUE((*kv.Get("alive", Soon())).has_value());
}

// It has `left` expired rows, but stores none of them.
class ExpiredRows final : public memory::Rows {
 public:
  absl::Status Change(const memory::RowKey& /*key*/, const Decide& /*decide*/,
                      Deadline /*deadline*/) override {
    return absl::OkStatus();
  }
  absl::StatusOr<std::optional<memory::Row>> Read(const memory::RowKey& /*key*/) const override {
    return std::nullopt;
  }
  absl::StatusOr<int> Sweep(int limit, Deadline /*deadline*/) override {
    const int removed = std::min(limit, left);
    left -= removed;
    return removed;
  }

  Timestamp Now() const override { return {}; }

  int left = 5'000'000;
};

TEST(SweeperTest, GoesOnUntilNothingIsLeftOrItStops) {
  const auto store = memory::Open({});
  TrustedClock clock(ClockStore::Of(*store));
  ExpiredRows rows;
  memory::RowKeyValue kv(rows);
  std::atomic<bool> is_stopping = true;
  SweepExpired(kv, store->journal(), clock, &is_stopping);
  EXPECT_EQ(rows.left, 5'000'000);
  is_stopping = false;
  SweepExpired(kv, store->journal(), clock, &is_stopping);
  EXPECT_EQ(rows.left, 0);
}

// Counts sweeps, of which every second fails.
class CountingRows final : public memory::Rows {
 public:
  absl::Status Change(const memory::RowKey&, const Decide&, Deadline) override {
    return absl::OkStatus();
  }
  absl::StatusOr<std::optional<memory::Row>> Read(const memory::RowKey&) const override {
    return std::nullopt;
  }
  absl::StatusOr<int> Sweep(int, Deadline) override {
    if (++sweeps % 2 == 0) {
      return absl::UnavailableError("no store");
    }
    return 0;
  }
  Timestamp Now() const override { return {}; }

  std::atomic<int> sweeps = 0;
};

TEST(SweeperTest, SweepsAgainAndAgainWhateverFails) {
  CountingRows rows;
  memory::RowKeyValue kv(rows);
  const auto store = memory::Open({});
  TrustedClock clock(ClockStore::Of(*store));
  const Sweeper sweeper(kv, store->journal(), clock, std::chrono::milliseconds(1));
  EXPECT_TRUE(support::WaitFor([&] { return rows.sweeps >= 5; }, Soon()));
}

}  // namespace
}  // namespace engine::inline libhalo
