// Opens the store of its argument, and uses it while the process destroys its static objects.

#include <cstdlib>

#include "engine/store.h"

namespace {

struct UsedAtExit {
  ~UsedAtExit() {
    const auto note = [this](const engine::Reader&) {
      return engine::Changes(9, notes.Append(""));
    };
    // The wait outlasts the proof of the write, so that the read needs a heartbeat.
    const bool works = store->Write(note, {.retry_key = "last", .request = "r"}).ok() &&
                       store->Subscribe(idle).Next(std::chrono::milliseconds(1100)).ok() &&
                       store->Read([](const auto&) {}, engine::Freshness::kProven).ok();
    store.reset();
    std::_Exit(works ? 0 : 1);
  }

  const engine::EventLog notes{3, "notes"};
  const engine::EventLog idle{4, "idle"};
  std::unique_ptr<engine::Store> store;
} global;

}  // namespace

int main(int /*argc*/, char** argv) {
  global.store = engine::Store::Open(argv[1], {global.notes, global.idle}).value();
  const auto note = [](const engine::Reader&) { return engine::Changes{global.notes.Append("")}; };
  global.store->Write(note, {.retry_key = "first", .request = "r"}).IgnoreError();
  return 2;
}
