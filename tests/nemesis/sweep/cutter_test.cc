#include "tests/nemesis/sweep/cutter.h"

#include "engine/postgres/admin/long_transaction.h"
#include "tests/engine/postgres/fixture.h"

namespace sweep {
namespace {

namespace postgres = engine::postgres;

// A repeated request would make the client take one query's reply for that of the next.
TEST(CutterTest, DeliversEachLateRequestOnce) {
  const std::string url = support::SharedCluster().Url("postgres");
  ASSERT_OK_AND_ASSIGN(const auto cutter, Cutter::Start(url));
  ASSERT_OK_AND_ASSIGN(const auto connection,
                       postgres::ConnectForTool(postgres::OptionsFor(cutter->Through(url))));
  const postgres::Statement echo{"", "select $1::int4"};
  for (const int number : {1, 2}) {
    cutter->Record(Cut{{{"P " + echo.sql}, ""}, false, Way::kLate});
    connection->Submit({{echo, postgres::Params().Int32(number)}});
    ASSERT_TRUE(support::WaitFor([&] { return cutter->has_cut(); }, support::Soon()));
    cutter->Heal();
    const postgres::RunOutcome outcome = connection->Collect(support::Soon());
    ASSERT_OK(outcome.status);
    EXPECT_EQ(outcome.results[0].Int32(0, 0), number);
  }
}

}  // namespace
}  // namespace sweep
