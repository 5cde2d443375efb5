// library_barrier_test.py builds this program with the preceding release's library and with
// today's. `tally WHERE` opens a store, and then answers each line of its input with one line:
// `add KEY` with "OK" or an error, and `count KEY` with the number of such writes or an error.

#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>

#include "engine/store.h"

namespace {

std::int64_t AddToTally(std::int64_t count, const engine::Record&) {
  return count + 1;
}

std::string Answer(engine::Store& store, const engine::EventTable<std::int64_t>& tallies,
                   const std::string& command, const std::string& key) {
  if (command == "add") {
    const auto add = [&](const engine::Reader&) {
      return engine::Changes{tallies.Append(key, "1")};
    };
    return store.Write(add).status().ToString();
  }
  const absl::StatusOr<std::int64_t> count = store.Read(tallies, key);
  return count.ok() ? std::to_string(*count) : count.status().ToString();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: tally WHERE\n";
    return 2;
  }
  const engine::EventTable<std::int64_t> tallies(1, "tallies", AddToTally);
  const auto store = engine::Store::Open(argv[1], {tallies}, {.timeout = std::chrono::seconds(5)});
  std::cout << store.status() << '\n' << std::flush;
  if (!store.ok()) {
    return 1;
  }
  for (std::string command, key; std::cin >> command >> key;) {
    std::cout << Answer(**store, tallies, command, key) << '\n' << std::flush;
  }
  return 0;
}
