#include "engine/store/repairer.h"

#include <new>

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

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
