#include "tests/conformance/conformance.h"

#include "engine/sqlite/backend.h"
#include "engine/sqlite/connection.h"
#include "tests/conformance/compaction.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace conformance {
namespace {

class FileStore final : public Store {
 public:
  FileStore() : directory_(*support::PrivateDirectory::Make()) { Open(); }

  engine::Engine& engine() override { return *engine_; }
  // One process writes to a directory, but its threads share the journal.
  engine::Engine* second() override { return engine_.get(); }
  bool Reopen() override {
    engine_.reset();
    Open();
    return true;
  }
  bool Edit(const std::string& sql) override {
    engine_.reset();
    const std::string path = directory_->path() + "/data/halo.db";
    EXPECT_OK(engine::sqlite::Connection::Open(path, "").value()->Run(sql));
    Open();
    return true;
  }

 private:
  void Open() {
    auto opened = engine::file::Open(Streams(), {.dir = directory_->path() + "/data"});
    ASSERT_OK(opened);
    engine_ = *std::move(opened);
  }

  std::unique_ptr<support::PrivateDirectory> directory_;
  std::unique_ptr<engine::Engine> engine_;
};

const auto kWays =
    testing::Values(StoreFactory{"File", [] { return std::make_unique<FileStore>(); }});

INSTANTIATE_TEST_SUITE_P(File, JournalConformance, kWays, StoreName);
INSTANTIATE_TEST_SUITE_P(File, LeaseConformance, kWays, StoreName);
INSTANTIATE_TEST_SUITE_P(File, KeyValueConformance, kWays, StoreName);
INSTANTIATE_TEST_SUITE_P(File, BudgetConformance, kWays, StoreName);
INSTANTIATE_TEST_SUITE_P(File, CompactionConformance, kWays, StoreName);

}  // namespace
}  // namespace conformance
