#include "engine/rocksdb/rocksdb_env.h"

#include "engine/base/workers.h"

namespace engine::inline libhalo {
namespace {

class EnvWithOwnThreads final : public rocksdb::EnvWrapper {
 public:
  EnvWithOwnThreads() : EnvWrapper(Default()) {
    // Otherwise each use of a file would pass two adapters.
    file_system_ = target()->GetFileSystem();
    system_clock_ = target()->GetSystemClock();
  }

  void Schedule(void (*task)(void*), void* argument, Priority priority, void* /*tag*/,
                void (* /*cancel*/)(void*)) override {
    (priority == HIGH ? flusher_ : compactor_).Post([task, argument] { task(argument); });
  }
  // A task of a database that is closing returns at once.
  int UnSchedule(void* /*tag*/, Priority /*priority*/) override { return 0; }
  int GetBackgroundThreads(Priority priority) override {
    return priority == HIGH || priority == LOW ? 1 : 0;
  }
  void IncBackgroundThreadsIfNeeded(int /*threads*/, Priority /*priority*/) override {}

 private:
  Workers flusher_{"rocksdb-flush", 1};
  Workers compactor_{"rocksdb-compact", 1};
};

}  // namespace

std::unique_ptr<rocksdb::Env> NewRocksDbEnv() {
  return std::make_unique<EnvWithOwnThreads>();
}

}  // namespace engine::inline libhalo
