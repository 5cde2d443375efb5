// Choosing among several hosts and addresses.

#include "engine/postgres/client/server_picker.h"

#include <array>
#include <atomic>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/base/reason.h"
#include "engine/postgres/client/host_lookup.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/engine/postgres/loopback_port.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"

namespace engine::postgres::inline libhalo {
namespace {

TEST(ServerPickerTest, FollowsASwitchoverBehindTwoPoolers) {
  ASSERT_OK_AND_ASSIGN(const auto first, support::PostgresCluster::Start({{{"fsync", "off"}}}));
  ASSERT_OK(Migrate(OptionsFor(first->Url("postgres"))));
  ASSERT_OK_AND_ASSIGN(const auto second, support::PostgresCluster::StartStandby(*first, "two"));
  ASSERT_OK_AND_ASSIGN(const auto a, support::PgBouncer::Start(*first));
  ASSERT_OK_AND_ASSIGN(const auto b, support::PgBouncer::Start(*second));
  ASSERT_OK(support::Sql(b->Url("postgres"), "select 1"));  // It now reports a standby for good.
  const Options options = OptionsFor(
      absl::StrFormat("host=%s,%s port=6432 user=postgres target_session_attrs=read-write",
                      a->socket_directory(), b->socket_directory()));
  // Each engine keeps a connection to the first pooler, which outlives the switchover.
  std::array<std::unique_ptr<Engine>, 3> engines;
  for (std::unique_ptr<Engine>& one : engines) {
    ASSERT_OK_AND_ASSIGN(one, Open(conformance::Streams(), options));
    ASSERT_OK(one->journal().Begin(Soon()));
  }
  const auto& [store, journal_reader, key_reader] = engines;
  // Reads do not use the connection that is reserved for writes.
  ASSERT_OK(journal_reader->journal().Tails(Soon()));
  ASSERT_OK(key_reader->key_value().Get("k", Soon()));

  ASSERT_OK(first->Demote());
  EXPECT_EQ(ReasonOf(journal_reader->journal().Tails(Soon()).status()), Reason::kReadOnly);
  EXPECT_EQ(ReasonOf(key_reader->key_value().Get("k", Soon()).status()), Reason::kReadOnly);
  for (const char* connection : {"the open connection", "a new connection"}) {
    const absl::Status refusal = store->journal().Begin(Soon()).status();
    EXPECT_EQ(ReasonOf(refusal), Reason::kReadOnly) << connection << ": " << refusal;
  }
  ASSERT_OK(second->Promote());
  EXPECT_OK(store->journal().Begin(Soon()));
  EXPECT_OK(store->CheckReady(Soon()));
}

TEST(ServerPickerTest, PassesASilentAddressAndRemembersTheGoodOne) {
  const LoopbackPort silent("127.0.0.2");
  const std::string port = std::to_string(silent.port);
  ASSERT_OK_AND_ASSIGN(
      const auto pooler,
      support::PgBouncer::Start(support::SharedCluster(),
                                {.settings = {{"listen_addr", "127.0.0.3"}}, .port = silent.port}));
  const auto stats = std::make_shared<Stats>();
  ServerPicker picker(
      stats, [](const std::string&) { return std::vector<std::string>{"127.0.0.2", "127.0.0.3"}; });
  ASSERT_OK_AND_ASSIGN(const auto hosts,
                       ParseAddress("host=localhost user=postgres port=" + port, false, "test"));
  ASSERT_TRUE(support::WaitFor(
      [&] { return picker.Pick(hosts, Deadline::After(std::chrono::milliseconds(600))).ok(); },
      Soon()));
  const std::uint64_t errors = stats->errors();
  EXPECT_GE(errors, 1U);
  EXPECT_OK(picker.Pick(hosts, Soon()));
  EXPECT_EQ(stats->errors(), errors);
}

TEST(ServerPickerTest, ASilentNameServerTakesOnlyItsHostsShareOfTheTime) {
  const auto is_silent = std::make_shared<std::atomic<bool>>(true);
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  ServerPicker picker(std::make_shared<Stats>(), [is_silent, lookups](const std::string&) {
    ++*lookups;
    support::WaitFor([&] { return !*is_silent; }, Soon());
    return absl::UnavailableError("there is no such name");
  });
  ASSERT_OK_AND_ASSIGN(const auto hosts,
                       ParseAddress(support::SharedCluster().Url("postgres") + "&host=a.invalid," +
                                        support::SharedCluster().socket_directory(),
                                    true, "test"));
  EXPECT_TRUE(support::WaitFor(
      [&] { return picker.Pick(hosts, Deadline::After(std::chrono::milliseconds(600))).ok(); },
      Soon()));
  EXPECT_THAT(
      picker.Pick({hosts[0]}, Deadline::After(std::chrono::milliseconds(50))).status().ToString(),
      testing::ContainsRegex("a.invalid.*name server did not answer"));
  EXPECT_EQ(*lookups, 1) << "connections share a look-up that is under way";
  *is_silent = false;
  EXPECT_TRUE(support::WaitFor(
      [&] {
        return picker.Pick({hosts[0]}, Soon()).status().message().find("no such name") !=
                   absl::string_view::npos &&
               *lookups > 1;
      },
      Soon()));
}

TEST(HostLookupsTest, NobodyWaitsForALookUpThatItsCallersHaveLeft) {
  const auto is_silent = std::make_shared<std::atomic<bool>>(true);
  {
    HostLookups lookups([is_silent](const std::string&) {
      support::WaitFor([&] { return !*is_silent; }, Soon());
      return std::vector<std::string>{"127.0.0.1"};
    });
    EXPECT_FALSE(lookups.Resolve("a.invalid", Deadline::After(Duration::zero())).ok());
  }
  EXPECT_GT(is_silent.use_count(), 1) << "the look-up still has its resolver";
  *is_silent = false;
  EXPECT_TRUE(support::WaitFor([&] { return is_silent.use_count() == 1; }, Soon()));
}

TEST(ServerPickerTest, ResolvesNamesToNumericAddresses) {
  ASSERT_OK_AND_ASSIGN(const auto addresses, ResolveHost("localhost"));
  EXPECT_THAT(addresses, testing::Contains("127.0.0.1"));
}

TEST(ServerPickerTest, NeverFallsBackToTheFrozenCopyThatAMoveLeft) {
  const support::PostgresCluster& cluster = support::SharedCluster();
  std::vector<ServerParams> hosts;
  for (const char* name : {"old", "new"}) {
    ASSERT_OK_AND_ASSIGN(const std::string url, cluster.CreateDatabase(name));
    ASSERT_OK_AND_ASSIGN(const auto parsed, ParseAddress(url, false, "test"));
    hosts.push_back(parsed[0]);
  }
  const auto alter = [&](const ServerParams& host, const std::string& what) {
    return support::Sql(cluster.Url("postgres"), "alter database " + host.at("dbname") + what);
  };
  ASSERT_OK(alter(hosts[0], " set default_transaction_read_only = on"));
  ServerPicker picker(std::make_shared<Stats>());
  ASSERT_OK_AND_ASSIGN(const PickedServer picked, picker.Pick(hosts, Soon()));
  EXPECT_EQ(picked.facts.default_transaction_read_only, "off");
  ASSERT_OK(alter(hosts[1], " set default_transaction_read_only = on"));
  EXPECT_OK(picker.Pick(hosts, Soon())) << "the current server serves reads while it is frozen";
  ASSERT_OK(alter(hosts[1], " allow_connections false"));
  EXPECT_EQ(ReasonOf(picker.Pick(hosts, Soon()).status()), Reason::kReadOnly);
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
