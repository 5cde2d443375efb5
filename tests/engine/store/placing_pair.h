// Lets one of two placing stores write on a view that lacks the other's newest write.

#pragma once

#include <functional>

#include "tests/engine/store/placed_fixture.h"

namespace engine::inline libhalo {

inline std::string TextOfPayload(std::string_view payload) {
  return std::string(payload);
}
inline const StateTable<std::string> kNames(13, "names", TextOfPayload);
inline const Index<std::string> kByName(kNames, "by-name", TextOfPayload);
// An event is the key that it has in kVisitCounts.
inline const EventLog kVisits(14, "visits");
inline const DerivedTable<int> kVisitCounts(kVisits, "visit-counts", TextOfPayload,
                                            [](int count, std::string_view) { return count + 1; });

// A call that expires counts as a miss, so these calls last for seconds.
inline std::unique_ptr<Store> OpenPatient(const std::string& url, std::vector<Stream> streams,
                                          StoreOptions options = {}) {
  options.postgres.streak_pause = std::chrono::seconds(1);
  return OpenPlacing(url, std::move(streams), options);
}

inline Tx NewestTxOf(const Store& store) {
  return RuntimeOf(store).main().Last()->tx;
}

class PlacingPairTest : public testing::Test {
 protected:
  struct Overtaken {
    absl::StatusOr<WriteResult> result;
    int runs = 0;  // How often the write's function has run.
  };

  void OpenBoth(const std::vector<Stream>& streams) {
    store = OpenPatient(url, streams);
    other = OpenPatient(url, streams);
  }

  void LetBothPlace() const {
    if (other_places) {
      Outpace(*other, *store);
    }
    Outpace(*store, *other);
  }

  // `overtake` writes through `other`. A store also catches up by itself now and then, and both
  // steps are then repeated.
  Overtaken WriteAfter(const std::function<void()>& overtake, const Store::Decide& decide) const {
    Overtaken write;
    bool was_behind = false;
    for (int attempt = 0; attempt < 20 && !was_behind; ++attempt) {
      LetBothPlace();
      overtake();
      const Tx theirs = NewestTxOf(*other);
      write.runs = 0;
      write.result = store->Write([&](const Reader& state) {
        was_behind = ++write.runs == 1 ? NewestTxOf(*store) < theirs : was_behind;
        return decide(state);
      });
    }
    EXPECT_TRUE(was_behind);
    return write;
  }
  Overtaken WriteAfter(const Changes& theirs, const Store::Decide& decide) const {
    return WriteAfter([&] { EXPECT_OK(Commit(*other, theirs)); }, decide);
  }

  bool Conflicts(const Changes& theirs, const Store::Decide& decide) const {
    return WriteAfter(theirs, decide).runs > 1;
  }

  // Returns a write's function that reads, and then decides the same whatever it has read.
  static Store::Decide AfterReading(const ReadFunction& read,
                                    const Decision& decision = Changes{kPace.Append("")}) {
    return [read, decision](const Reader& state) {
      read(state).IgnoreError();
      return decision;
    };
  }

  const std::string url = support::SharedCluster().CreateDatabase("pair").value();
  const std::vector<Stream> usual_streams = {kSums, kNames, kByName, kVisits, kVisitCounts};
  std::unique_ptr<Store> store;
  std::unique_ptr<Store> other;
  bool other_places = true;
};

}  // namespace engine::inline libhalo
