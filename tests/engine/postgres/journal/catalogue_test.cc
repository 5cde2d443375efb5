#include "engine/postgres/journal/catalogue.h"

#include "tests/engine/postgres/fixture.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

using MissingStreamsTest = PostgresTest;

TEST_F(MissingStreamsTest, ARunningEngineRegistersThemOnceTheRestoreHasEnded) {
  ASSERT_OK(journal().Tails(Soon()));
  const auto comes_to_say = [this](const std::string& text) {
    return support::WaitFor(
        [&] { return journal().Tails(Soon()).status().ToString().find(text) != std::string::npos; },
        Deadline::After(std::chrono::seconds(5)));
  };
  Run("delete from halo_streams where stream_id = 3");
  ASSERT_TRUE(comes_to_say("OK"));

  Run("delete from halo_streams; alter table halo_streams drop constraint halo_streams_pkey");
  ASSERT_TRUE(comes_to_say("a restore is unfinished"));
  Run("insert into halo_streams values (3, 'other');"
      "alter table halo_streams add primary key (stream_id)");
  EXPECT_TRUE(comes_to_say("another name or number"));
  EXPECT_EQ(Value("select count(*) from halo_streams"), "1");
  Run("delete from halo_streams");
  EXPECT_TRUE(comes_to_say("OK"));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
