// Engine::ClearFreeSpace on a file from which rows were deleted without `secure_delete`.

#include "engine/base/disk.h"
#include "engine/sqlite/backend.h"
#include "schemas/streams.h"
#include "tests/control_plane/erasure/fixture.h"

namespace plane::erasure_cases {
namespace {

class FreeSpaceTest : public testing::Test {
 protected:
  std::string Sqlite(const std::string& script) const {
    const auto run =
        Must(support::RunProcess({{"sqlite3", path, script}}, engine::Deadline::Infinite()));
    return run.out + run.err;
  }
  std::string Content() const {
    return Sqlite("pragma integrity_check; select hex(sha3_query('select * from halo_kv'))");
  }
  void SetUp() override;

  const std::unique_ptr<support::TestStore> store = Must(support::TestStore::OnFiles());
  const std::string path = store->data_dir() + "/halo.db";
  std::string before;
};

void FreeSpaceTest::SetUp() {
  Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
  // Keys and values have all sizes, and the large values have overflow pages.
  Sqlite(R"(pragma secure_delete = off;
    with n(i) as (select 1 union all select i + 1 from n where i < 9000)
    insert into halo_kv select cast(printf('%d-%s', i * 7919 % 9001, word) as blob),
      cast(replace(hex(zeroblob(iif(i % 40 = 0, 900, i % 40))), '00', word) as blob), 0, null
    from (select i, iif(i % 3 = 0 or i between 4000 and 7000, 'liddell', 'another') as word from n);
    delete from halo_kv where cast(key as text) like '%liddell')");
  before = Content();
  ASSERT_THAT(before, testing::MatchesRegex("ok\n[0-9A-F]{64}\n"));
  ASSERT_TRUE(HasTraceOfAlice(BytesOfFile(path)));
}

TEST_F(FreeSpaceTest, OnlyDeletedBytesAreCleared) {
  auto files = Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
  const auto deadline = engine::Deadline::Infinite();
  int steps = 0;
  std::uint64_t done = 0;
  do {
    Must(files->key_value().Put("5", std::string(9000, 'x'), {}, deadline));
    Must(files->key_value().Delete("5", deadline));
    done = Must(files->ClearFreeSpace(done, deadline));
    ++steps;
  } while (done != 0);
  EXPECT_GT(steps, 1);
  files.reset();
  EXPECT_FALSE(HasTraceOfAlice(BytesOfFile(path)));
  EXPECT_EQ(Content(), before);

  Sqlite("pragma auto_vacuum = full; vacuum");
  files = Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
  EXPECT_TRUE(absl::IsFailedPrecondition(files->ClearFreeSpace(0, deadline).status()));
}

// A power failure may leave any bytes in the range of a write (sqlite.org/psow.html).
struct GarblingDisk : engine::Disk {
  ssize_t Write(int fd, std::string_view bytes, std::uint64_t offset) override {
    return is_garbling ? Disk::Write(fd, std::string(bytes.size(), '\xA5'), offset)
                       : Disk::Write(fd, bytes, offset);
  }
  std::atomic<bool> is_garbling = false;
};

TEST_F(FreeSpaceTest, InterruptedWritesDamageNoRow) {
  GarblingDisk disk;
  auto files =
      Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir(), .disk = &disk}));
  Sqlite("pragma wal_checkpoint(truncate)");
  disk.is_garbling = true;
  std::uint64_t done = 0;
  do {
    done = Must(files->ClearFreeSpace(done, engine::Deadline::Infinite()));
  } while (done != 0);
  disk.is_garbling = false;
  files.reset();
  EXPECT_NE(BytesOfFile(path).find(std::string(100, '\xA5')), std::string::npos);
  EXPECT_EQ(Content(), before);
}

}  // namespace
}  // namespace plane::erasure_cases
