// A program goes back to a release that does not know the event `double`.

#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

StateCodec<int> NumberCodec() {
  return {.save = [](int number) { return std::to_string(number); },
          .load = [](std::string_view text) { return std::stoi(std::string(text)); }};
}

class StoppedKeysTest : public LibraryTest {
 protected:
  void SetUp() override {
    store = Store::Open(url, {newer, newer_limits}).value();
    ASSERT_OK(Commit(*store, {newer.Append("a", "5"), newer.Append("b", "1"),
                              newer.Append("a", "double"), newer.Append("a", "1")}));
  }

  static int AddOrDouble(int sum, const Record& event) {
    return event.payload.view() == "double" ? 2 * sum : AddNumber(sum, event);
  }

  const EventTable<int> newer{1, "accounts", AddOrDouble, NumberCodec()};
  const StateTable<int> newer_limits{2, "limits", std::bind_front(AddOrDouble, 0)};
  const StoreOptions tolerant = {.stops_only_bad_keys = true};
};

TEST_F(StoppedKeysTest, OlderReleaseServesEveryOtherKey) {
  const auto older = Store::Open(url, {kAccounts, kLimits}, tolerant).value();
  const auto list = [&](std::string_view prefix) {
    return older->Read([&](const Reader& state) {
      state.ForEach(kAccounts, prefix, [](std::string_view, int) {});
    });
  };
  for (const absl::Status& status : {older->Read(kAccounts, "a").status(), list(""),
                                     Commit(*older, {kAccounts.Append("a", "1")})}) {
    EXPECT_THAT(status, StatusIs(StatusCode::kDataLoss, HasSubstr("record 3 of accounts")));
  }
  EXPECT_OK(list("b"));
  EXPECT_OK(Commit(*older, {kAccounts.Append("b", "1")}));
  EXPECT_EQ(older->Read(kAccounts, "b", Freshness::kProven).value(), 2);
  EXPECT_EQ(older->History(kAccounts, "a").value().size(), 3U);
  EXPECT_EQ(store->Read(newer, "a", Freshness::kProven).value(), 11);

  const StoreHealth health = older->Health();
  EXPECT_OK(health.ready);
  ASSERT_EQ(health.stopped_keys.size(), 1U);
  EXPECT_EQ(health.stopped_keys[0].table + "/" + health.stopped_keys[0].key, "accounts/a");
  const auto digest = [](Store& of) {
    return RuntimeOf(of).main().Last()->Find(kAccounts.id())->image->StateDigest();
  };
  EXPECT_EQ(digest(*older), digest(*store));
}

TEST_F(StoppedKeysTest, NextStateOfAKeyEndsItsStop) {
  const auto older = Store::Open(url, {kLimits}, tolerant).value();
  ASSERT_OK(Commit(*store, {newer_limits.Put("a", "double"), newer_limits.Put("b", "double")}));
  EXPECT_THAT(older->Read(kLimits, "a").status(), StatusIs(StatusCode::kDataLoss));
  ASSERT_OK(Commit(*store, {newer_limits.Put("a", "7"), newer_limits.Remove("b")}));
  EXPECT_EQ(older->Read(kLimits, "a").value(), 7);
  EXPECT_THAT(older->Health().stopped_keys, testing::IsEmpty());
}

TEST_F(StoppedKeysTest, NextReleaseServesTheKeyAgainWithTheSameSnapshotDirectory) {
  const auto cache = support::PrivateDirectory::Make().value();
  StoreOptions cached = tolerant;
  cached.snapshot_dir = cache->path() + "/c";
  ASSERT_OK(Store::Open(url, {EventTable<int>(1, "accounts", AddNumber, NumberCodec())}, cached));
  EXPECT_EQ(Store::Open(url, {newer}, cached).value()->Read(newer, "a").value(), 11);
}

TEST_F(StoppedKeysTest, WithoutTheOptionTheOlderReleaseDoesNotStart) {
  support::ExpectErrorLogs();
  EXPECT_THAT(Store::Open(url, {kAccounts}, {.stops_only_bad_keys = false}).status(),
              StatusIs(StatusCode::kDataLoss));
}

}  // namespace
}  // namespace engine::inline libhalo
