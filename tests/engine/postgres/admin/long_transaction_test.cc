// How dumps, loads and mirrors find their server, and what they do while it is silent.

#include "engine/postgres/admin/long_transaction.h"

#include <future>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/base/await.h"
#include "engine/postgres/admin/dump.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/loader.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/session.h"

namespace engine::postgres::inline libhalo {
namespace {

// It keeps the records, and calls `on_first` when the first ones arrive.
struct HookedSink final : LoadSink {
  explicit HookedSink(std::function<void()> hook = [] {}) : on_first(std::move(hook)) {}

  absl::Status SetFloor(StreamId /*stream*/, const Floor& /*floor*/) override { return {}; }
  absl::Status AddRows(const SideTable& /*table*/, std::span<const SideRow> /*rows*/) override {
    return {};
  }
  absl::Status AddRecords(std::span<const Record> more) override {
    if (records.empty()) {
      on_first();
    }
    records.insert(records.end(), more.begin(), more.end());
    return {};
  }

  std::function<void()> on_first;
  std::vector<Record> records;
};

class LongTransactionTest : public PostgresTest {
 protected:
  // A job calls `freeze` at some point. From then on its server answers nobody.
  using Freeze = std::function<void()>;
  using Job = std::function<absl::Status(const Options&, const Freeze& freeze)>;

  static Options Impatient(const std::string& url) {
    Options options = OptionsFor(url);
    options.request_timeout = std::chrono::seconds(1);
    return options;
  }

  static std::future<absl::Status> StartFrozen(const std::string& url, const Job& job) {
    return std::async(std::launch::async, [url, job] {
      const support::PostgresCluster& cluster = support::SharedCluster();
      const auto proxy =
          support::FaultProxy::Start(cluster.socket_directory(), cluster.port()).value();
      return job(Impatient(proxy->Through(url)),
                 [&proxy] { proxy->Hold(support::FaultProxy::Direction::kBoth); });
    });
  }

  // They do not fit into the buffers of sockets.
  std::vector<Record> AppendLargeRecords() {
    std::vector<Record> records(16);
    for (Record& record : records) {
      record = support::AppendOne(journal(), support::kEvents, "", std::string(500'000, 'x'));
    }
    return records;
  }

  static std::string EmptyStore() {
    std::string url = support::SharedCluster().CreateDatabase("target").value();
    EXPECT_OK(Migrate(OptionsFor(url)));
    return url;
  }
};

TEST_F(LongTransactionTest, AFrozenServerEndsEveryKindOfWait) {
  const std::vector<Record> records = AppendLargeRecords();
  const Job dump = [](const Options& options, const Freeze& freeze) {
    HookedSink sink(freeze);
    return DumpDatabase(support::Streams(), options, nullptr, sink).status();
  };
  const Job load = [&records](const Options& options, const Freeze& freeze) -> absl::Status {
    ASSIGN_OR_RETURN(const auto loader, BeginLoad(support::Streams(), options));
    RETURN_IF_ERROR(loader->AddRecords(std::span(records).first(1)));
    freeze();
    RETURN_IF_ERROR(loader->AddRecords(std::span(records).subspan(1)));
    return loader->CountRows(KeyValueTable()).status();
  };
  const Job check = [&records](const Options& options, const Freeze& freeze) -> absl::Status {
    ASSIGN_OR_RETURN(const auto loader, BeginLoad(support::Streams(), options));
    RETURN_IF_ERROR(loader->AddRecords(records));
    HookedSink sink(freeze);
    return loader->ReadJournal(sink);
  };
  const Job commit = [](const Options& options, const Freeze& freeze) -> absl::Status {
    ASSIGN_OR_RETURN(const auto mirror, BeginForeignInTurn(options, "mirror"));
    freeze();
    return mirror->Commit();
  };
  const Job query = [](const Options& options, const Freeze& freeze) -> absl::Status {
    ASSIGN_OR_RETURN(const auto connection, ConnectForTool(options));
    freeze();
    return connection->WithPqxx([](pqxx::nontransaction& work) {
      work.exec("select 1");
      return absl::OkStatus();
    });
  };
  const std::string targets[] = {EmptyStore(), EmptyStore()};
  auto committed = StartFrozen(url(), commit);
  std::future<absl::Status> others[] = {StartFrozen(url(), dump), StartFrozen(targets[0], load),
                                        StartFrozen(targets[1], check), StartFrozen(url(), query)};
  const auto silent = testing::HasSubstr("has been silent for");
  EXPECT_THAT(committed.get(), support::StatusIs(absl::StatusCode::kUnknown, silent));
  for (auto& other : others) {
    EXPECT_THAT(other.get(), support::StatusIs(absl::StatusCode::kUnavailable, silent));
  }
  for (const std::string& target : targets) {
    EXPECT_EQ(support::SqlValue(target, "select count(*) from halo_journal").value(), "0");
  }
}

TEST_F(LongTransactionTest, AFrozenServerEndsAnInspection) {
  support::Session holder(url());
  ASSERT_TRUE(holder.Run("begin; lock halo_schema_migrations").ok);
  const Job inspect = [this](const Options& options, const Freeze& freeze) -> absl::Status {
    auto inspected = std::async(std::launch::async, Inspect, options);
    while (Value("select count(*) from pg_locks where not granted"
                 " and relation = 'halo_schema_migrations'::regclass") == "0") {
      SleepFor(std::chrono::milliseconds(5));
    }
    freeze();
    ASSIGN_OR_RETURN(const Inspection found, inspected.get());
    return found.schema_fit;
  };
  EXPECT_THAT(StartFrozen(url(), inspect).get(),
              support::StatusIs(absl::StatusCode::kUnavailable, testing::HasSubstr("silent")));
}

TEST_F(LongTransactionTest, ALockAndASlowReaderAreNoSilence) {
  const std::size_t count = AppendLargeRecords().size();
  // The server refuses the second login of this role, and that is an answer too.
  const std::string lone = Value("select current_database()") + "_lone";
  Run("create role " + lone + " login connection limit 1");
  const auto holder = BeginForeignInTurn(OptionsFor(url()), "mirror").value();
  const auto wait_for_turn = [](const std::string& url) {
    return std::async(std::launch::async,
                      [url] { return BeginForeignInTurn(Impatient(url), "mirror").status(); });
  };
  auto first = wait_for_turn(url());
  auto second = wait_for_turn(support::WithRole(url(), lone));
  HookedSink slow([] { SleepFor(std::chrono::seconds(3)); });
  EXPECT_OK(DumpDatabase(support::Streams(), Impatient(url()), nullptr, slow));
  EXPECT_EQ(slow.records.size(), count);
  EXPECT_OK(holder->Commit());
  EXPECT_OK(first.get());
  EXPECT_OK(second.get());
}

TEST_F(LongTransactionTest, ASessionThatHangsAloneEndsAfterTheLongestSilence) {
  LongTransaction transaction(ConnectForTool(OptionsFor(url())).value());
  Connection& connection = transaction.connection();
  EXPECT_EQ(connection.silence_limits().longest, kLongStatementTime);
  connection.silence_limits().longest = std::chrono::milliseconds(1);
  support::Session holder(url());
  ASSERT_TRUE(holder.Run("select pg_advisory_lock(1)").ok);
  EXPECT_THAT(transaction.Run({"", "select pg_advisory_lock(1)"}),
              support::StatusIs(absl::StatusCode::kUnavailable, testing::HasSubstr("silent")));
}

TEST_F(LongTransactionTest, EachConnectionReadsTheUrlAnew) {
  support::AppendOne(journal(), support::kEvents, "", "one");
  Options options = OptionsFor(support::WithRole(url(), "dropped"));
  options.read_url = [this] { return url(); };
  EXPECT_OK(BeginForeignInTurn(options, "mirror"));
  HookedSink sink;
  EXPECT_OK(DumpDatabase(support::Streams(), options, nullptr, sink));

  options.url = url();
  options.read_url = [] { return absl::NotFoundError("the file is being replaced"); };
  EXPECT_OK(BeginForeignInTurn(options, "mirror"));
}

TEST_F(LongTransactionTest, ThePrimaryIsFoundBehindAStandby) {
  const auto primary = support::PostgresCluster::Start().value();
  ASSERT_OK(Migrate(OptionsFor(primary->Url("postgres"))));
  ASSERT_OK(Open(support::Streams(), OptionsFor(primary->Url("postgres"))));
  const auto standby = support::PostgresCluster::StartStandby(*primary, "standby").value();
  const Options both = OptionsFor(
      absl::StrFormat("user=postgres dbname=postgres port=%d host=%s,%s", primary->port(),
                      standby->socket_directory(), primary->socket_directory()));
  HookedSink sink;
  EXPECT_OK(DumpDatabase(support::Streams(), both, nullptr, sink));
  EXPECT_OK(BeginForeignInTurn(both, "mirror").value()->Run("create schema mirror", {}));

  const Options alone = OptionsFor(standby->Url("postgres"));
  EXPECT_OK(BeginForeign(alone, /*writes=*/false));
  EXPECT_THAT(BeginForeign(alone, /*writes=*/true),
              support::StatusIs(absl::StatusCode::kUnavailable, testing::HasSubstr("a standby")));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
