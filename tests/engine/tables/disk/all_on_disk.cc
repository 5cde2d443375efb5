// With HALO_TEST_ON_DISK, a test program keeps the event tables of its stores on a fake disk, and
// flushes them after each write. So the library's tests also check that no answer changes there.

#include <cstdlib>

#include "engine/store/internals.h"
#include "tests/engine/tables/disk/fake_disk.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

// It is the codec of a table that has none. The saved bytes are the number of a kept state.
class KeptStates {
 public:
  void BecomeCodecOf(const Stream& table) {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): no store uses the table yet.
    auto& defined = const_cast<Stream::Definition&>(table.definition());
    const MutexLock lock(mutex_);
    if (!defined.spec.keyed || (defined.save && defined.equal)) {
      return;
    }
    defined.consume = nullptr;
    defined.evolve = [this, evolve = defined.evolve](const void* before, std::string_view key,
                                                     const Record& record) {
      absl::StatusOr<Stream::Definition::State> state = evolve(before, key, record);
      const MutexLock evolved(mutex_);
      if (state.ok()) {
        made_[state->get()] = *state;
      }
      return state;
    };
    defined.save = [this](const void* state) {
      const MutexLock saving(mutex_);
      kept_.push_back(made_.at(state).lock());
      return std::to_string(kept_.size() - 1);
    };
    defined.load = [this](std::string_view number) {
      const MutexLock loading(mutex_);
      return kept_.at(std::stoul(std::string(number)));
    };
    defined.equal = std::equal_to<>();
    defined.may_reorder = false;
  }

 private:
  Mutex mutex_;
  std::map<const void*, std::weak_ptr<const void>> made_ ABSL_GUARDED_BY(mutex_);
  std::vector<Stream::Definition::State> kept_ ABSL_GUARDED_BY(mutex_);
};

void PutEventsOnDisk(const std::vector<Stream>& streams, StoreOptions& options) {
  static auto* const codec = new KeptStates();
  if (!options.snapshot_dir.empty()) {
    return;  // Such a test is about the rows in snapshots.
  }
  struct InOwnDirectory : DiskTables {
    std::unique_ptr<support::PrivateDirectory> own = support::PrivateDirectory::Make().value();
  };
  const auto tables = std::make_shared<InOwnDirectory>();
  for (const Stream& stream : streams) {
    const Stream& source = stream.definition().source ? *stream.definition().source : stream;
    if (source.definition().holds_events) {
      codec->BecomeCodecOf(stream);
    }
    if (&source == &stream && source.definition().holds_events) {
      tables->streams.push_back(stream);
    }
  }
  tables->memory = std::size_t{64} << 20;
  tables->directory = tables->own->path();
  tables->layer_records = 1;
  tables->fence_gap = 2;
  std::make_shared<FakeDisk>()->UseFor(*tables);
  options.on_disk = tables;
}

// These tests count the copies of states in memory, or expect an error that the options would hide.
class SkipsTestsOfMemory final : public testing::EmptyTestEventListener {
  void OnTestStart(const testing::TestInfo& test) override {
    for (const std::string_view name :
         {"RefusesInvalidArgumentsAndCreatesNothing", "ReplayDoesNotCopyAStateForEachEvent",
          "ManyEventsOfOneKeyCostOneStateAndOneCallOfAnIndex", "WriteCopiesNoOtherState"}) {
      if (name == test.name()) {
        GTEST_SKIP() << "it is about tables in memory";
      }
    }
  }
};

[[gnu::constructor]] void PutAllOnDiskIfAsked() {
  if (std::getenv("HALO_TEST_ON_DISK") != nullptr) {
    StoreInternals::adjust_options = PutEventsOnDisk;
    testing::UnitTest::GetInstance()->listeners().Append(new SkipsTestsOfMemory());
  }
}

}  // namespace

}  // namespace engine::inline libhalo
