// Engine::ClearFreeSpace on a file from which rows were deleted without `secure_delete`.

#include "engine/file/file.h"
#include "schemas/streams.h"
#include "tests/control_plane/erasure/fixture.h"

namespace plane::erasure_cases {
namespace {

TEST(FreeSpaceTest, OnlyDeletedBytesAreCleared) {
  const auto store = Must(support::TestStore::OnFiles());
  const std::string path = store->data_dir() + "/halo.db";
  const auto sql = [&path](const std::string& script) {
    const auto run =
        Must(support::RunProcess({{"sqlite3", path, script}}, engine::Deadline::Infinite()));
    return run.out + run.err;
  };
  Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
  // Keys and values have all sizes, and the large values have overflow pages.
  sql(R"(pragma secure_delete = off;
    with n(i) as (select 1 union all select i + 1 from n where i < 9000)
    insert into halo_kv select cast(printf('%d-%s', i * 7919 % 9001, word) as blob),
      cast(replace(hex(zeroblob(iif(i % 40 = 0, 900, i % 40))), '00', word) as blob), 0, null
    from (select i, iif(i % 3 = 0 or i between 4000 and 7000, 'liddell', 'another') as word from n);
    delete from halo_kv where cast(key as text) like '%liddell')");
  const std::string check =
      "pragma integrity_check; select hex(sha3_query('select * from halo_kv'))";
  const std::string before = sql(check);
  ASSERT_THAT(before, testing::MatchesRegex("ok\n[0-9A-F]{64}\n"));
  ASSERT_TRUE(HasTraceOfAlice(BytesOfFile(path)));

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
  EXPECT_EQ(sql(check), before);

  sql("pragma auto_vacuum = full; vacuum");
  files = Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
  EXPECT_TRUE(absl::IsFailedPrecondition(files->ClearFreeSpace(0, deadline).status()));
}

}  // namespace
}  // namespace plane::erasure_cases
