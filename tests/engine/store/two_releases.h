// An empty store on Postgres, which several releases of a program open.

#pragma once

#include "engine/store/peers.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

inline StoreCore& CoreOf(const Store& store) {
  return StoreInternals::CoreOf(store);
}

inline std::uint32_t OldestRelease(Store& store) {
  return store.Query([](const Reader& state) { return state.oldest_release(); }).value();
}

// Waits until the process has listened for long enough to act on another's silence.
inline void AwaitAllHeard(const Store& store, Timestamp from = {}) {
  const auto has_heard = [&] {
    const std::optional<Peers> peers = Peers::Of(RuntimeOf(store).roster());
    return peers && peers->has_heard_all() && peers->now() >= from;
  };
  ASSERT_TRUE(support::WaitFor(has_heard, support::Soon()));
}

// The first look can choose a candidate, and the second can retire the releases before it.
inline std::uint32_t OldestAfterLooking(Store& store, Timestamp from = {}) {
  AwaitAllHeard(store, from);
  for (int look = 0; look < 2; ++look) {
    EXPECT_OK(CoreOf(store).releases().Look());
  }
  return OldestRelease(store);
}

class TwoReleasesTest : public LibraryTest {
 protected:
  // It sends heartbeats without declarations, as the library of 0.7.0 does.
  struct Silent {
    explicit Silent(std::unique_ptr<Engine> of) : engine(std::move(of)) { Beat(); }
    void Beat() const { EXPECT_OK(engine->presence().Beat({"silent", {}, {}}, support::Soon())); }

    const std::unique_ptr<Engine> engine;
    Ticker ticker{"silent", std::chrono::milliseconds(250), [this] { Beat(); }};
  };

  void SetUp() override { absence_time = std::chrono::seconds(3); }
  void TearDown() override { absence_time = usual_absence_time_; }

  std::unique_ptr<Silent> SilentProcess() const {
    return std::make_unique<Silent>(
        postgres::Open({kAccounts.definition().spec}, WithUrl()).value());
  }

 private:
  const Duration usual_absence_time_ = absence_time;
};

}  // namespace engine::inline libhalo
