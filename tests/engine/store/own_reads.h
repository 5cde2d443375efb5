// A store for tests that count or intercept the reads of their own calls.

#pragma once

#include <unistd.h>

#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

// It makes no store checkpoints, and what compaction reads does not pass `after_rows`.
class OwnReadsTest : public LibraryTest {
 protected:
  void SetUp() override {
    LibraryTest::SetUp();
    store.reset();
    engine->hooked.hooks.on_rows = [this, own = gettid()](const auto& rows) {
      if (!rows.empty() && ((rows[0].flags & kEventRecord) != 0 || gettid() == own)) {
        on_rows();
        engine->after_rows.Pass();
      }
    };
    const auto open = [this](const Catalogue&) { return std::shared_ptr<Engine>(engine); };
    ASSERT_OK_AND_ASSIGN(store, StoreInternals::Open(open, declared, {.use_checkpoints = false}));
  }
  void TearDown() override { store.reset(); }

  std::function<void()> on_rows = [] {};
};

}  // namespace engine::inline libhalo
