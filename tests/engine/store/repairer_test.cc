#include "engine/store/repairer.h"

#include <new>

#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

bool WasLogged(const std::string& text) {
  return testing::Value(support::LogLines(), testing::Contains(HasSubstr(text)));
}

class RepairerTest : public testing::Test {
 protected:
  // Its codec's version is the same for each factor. With `reverses`, it saves other bytes.
  static EventTable<int> Accounts(int factor, bool reverses = false) {
    return {1,
            "accounts",
            [factor](int sum, const Record& event) { return sum + factor * NumberIn(event); },
            {.save =
                 [reverses, calls = 0](int sum) mutable {
                   return std::to_string(sum) + (reverses && ++calls % 2 == 0 ? "ab" : "ba");
                 },
             .load = [](std::string_view text) { return std::stoi(std::string(text)); }}};
  }
  std::unique_ptr<Store> Open(const Stream& table) const {
    return Store::Open(directory->path() + "/data", {table},
                       {.snapshot_dir = directory->path() + "/cache"})
        .value();
  }

  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
};

TEST_F(RepairerTest, SnapshotOfAChangedFunctionIsFoundAndReplaced) {
  support::ExpectErrorLogs();
  const EventTable<int> euros = Accounts(1);
  const EventTable<int> cents = Accounts(100);
  ASSERT_OK(Commit(*Open(euros), {euros.Append("a", "5")}));
  auto store = Open(cents);
  EXPECT_TRUE(support::WaitFor([&] { return store->Read(cents, "a").value() == 500; },
                               Deadline::After(std::chrono::seconds(15))));
  EXPECT_TRUE(WasLogged("raise StateCodec::version"));
  store.reset();
  EXPECT_EQ(Open(cents)->Read(cents, "a").value(), 500);
}

TEST_F(RepairerTest, CodecMaySaveItsEntriesInAnyOrder) {
  const EventTable<int> accounts = Accounts(1, true);
  ASSERT_OK(Commit(*Open(accounts), {accounts.Append("a", "5")}));
  const auto store = Open(accounts);
  EXPECT_TRUE(
      support::WaitFor([] { return WasLogged("has the states of a replay"); }, support::Soon()));
}

TEST_F(LibraryTest, TableGoesOnAfterItsFunctionRanOutOfMemory) {
  support::ExpectErrorLogs();
  for (const bool stops_only_bad_keys : {false, true}) {
    std::atomic<bool> is_short = false;
    const EventTable<int> accounts(1, "accounts", [&](int sum, const Record& event) {
      return is_short.exchange(false) ? throw std::bad_alloc() : AddNumber(sum, event);
    });
    const auto peer =
        Store::Open(url, {accounts}, {.stops_only_bad_keys = stops_only_bad_keys}).value();
    is_short = true;
    Book("a", {1});
    EXPECT_TRUE(support::WaitFor([&] { return peer->Read(accounts, "a").ok(); }, support::Soon()));
    EXPECT_FALSE(is_short);
    EXPECT_EQ(peer->Read(accounts, "a").value(), store->Read(kAccounts, "a").value());
  }
}

}  // namespace
}  // namespace engine::inline libhalo
