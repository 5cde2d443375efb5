// Two stores on one database, both of which have seen the other write, and so place their writes.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

inline int NumberOf(std::string_view payload) {
  return std::stoi(std::string(payload));
}
inline const EventTable<int> kSums(11, "sums", [](int sum, std::string_view payload) {
  return sum + NumberOf(payload);
});
// Only Outpace writes it.
inline const EventLog kPace(12, "pace");

inline std::uint64_t WritesOf(const Store& store, Pin pin) {
  return RuntimeOf(store).committer().counters().writes[static_cast<std::size_t>(pin)];
}
inline std::uint64_t MissesOf(const Store& store) {
  return RuntimeOf(store).committer().counters().missed;
}

// Lets both stores write in turn until `store` has placed a write. It then places for a second.
inline void Outpace(Store& store, Store& other) {
  const std::uint64_t before = WritesOf(store, Pin::kNone);
  ASSERT_TRUE(support::WaitFor(
      [&] {
        EXPECT_OK(Commit(other, {kPace.Append("")}));
        EXPECT_OK(Commit(store, {kPace.Append("")}));
        return WritesOf(store, Pin::kNone) > before;
      },
      support::Soon()));
}

// Without wake-ups, a store learns of another's write only when it reads or writes.
inline std::unique_ptr<Store> OpenPlacing(const std::string& url, std::vector<Stream> streams,
                                          StoreOptions options = {}) {
  streams.push_back(kPace);
  options.postgres.wake_ups = false;
  return Store::Open(url, std::move(streams), options).value();
}

}  // namespace engine::inline libhalo
