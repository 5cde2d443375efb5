// A store on Postgres whose log of notes has numbers for jobs to handle.

#pragma once

#include <numeric>

#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

class NumbersJobTest : public LibraryTest {
 protected:
  static inline const JobOptions kImpatient = {.longest_pause = std::chrono::milliseconds(1)};

  // Returns the numbers from 1 on, which it has appended.
  std::vector<int> AppendNumbers(int count) const {
    std::vector<int> numbers(count);
    std::iota(numbers.begin(), numbers.end(), 1);
    Changes changes;
    for (const int number : numbers) {
      changes.push_back(kNotes.Append(std::to_string(number)));
    }
    EXPECT_OK(Commit(*store, changes));
    return numbers;
  }

  bool AwaitHandled(std::uint64_t events, const std::string& job = "hook") const {
    const auto has_them = [&] {
      return Raw(store->JobCheckpoint(job, kNotes).value_or(Checkpoint()).position()) == events;
    };
    return support::WaitFor(has_them, support::Soon());
  }
};

}  // namespace engine::inline libhalo
