// What the tests of the Postgres backend share: a migrated database, engines on it, rows.

#pragma once

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "engine/base/status_macros.h"
#include "engine/postgres/admin/migrations.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "tests/conformance/conformance.h"
#include "tests/support/postgres.h"
#include "tests/support/status_matchers.h"

namespace engine::postgres::inline libhalo {

inline constexpr char kLockTheJournal[] =
    "select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0)";

inline Options OptionsFor(const std::string& url) {
  Options options;
  options.url = url;
  options.connect_attempts = 1;
  options.connect_interval = std::chrono::milliseconds(1);
  return options;
}

inline Deadline Soon() {
  return Deadline::After(std::chrono::seconds(20));
}

inline std::vector<Migration> MigrationsUpTo(std::ptrdiff_t schema) {
  return {EmbeddedMigrations().begin(), EmbeddedMigrations().begin() + schema};
}

// Migrates a new database of the shared cluster, and returns its name.
inline absl::StatusOr<std::string> CreateMigratedTemplate() {
  ASSIGN_OR_RETURN(const std::string url, support::SharedCluster().CreateDatabase("migrated"));
  RETURN_IF_ERROR(MigrateTo(EmbeddedMigrations(), OptionsFor(url), "").status());
  return support::SqlValue(url, "select current_database()");
}

// A migrated database on `cluster`.
class PostgresTest : public testing::Test {
 protected:
  void SetUp() override {
    static const absl::StatusOr<std::string> migrated = CreateMigratedTemplate();
    ASSERT_OK(migrated);
    ASSERT_OK_AND_ASSIGN(url_, support::SharedCluster().CreateDatabase("halo", *migrated));
  }

  void UseCluster(const support::PostgresCluster& cluster,
                  std::ptrdiff_t schema = std::ssize(EmbeddedMigrations())) {
    ASSERT_OK_AND_ASSIGN(url_, cluster.CreateDatabase("halo"));
    ASSERT_OK(MigrateTo(MigrationsUpTo(schema), OptionsFor(url_), ""));
    engine_.reset();
  }

  // The next use opens a new engine on the same database.
  void OpenAgain(Pooler pooler = Pooler::kAuto) {
    engine_.reset();
    pooler_ = pooler;
  }

  const std::string& url() const { return url_; }
  Engine& engine() {
    if (engine_ == nullptr) {
      Options options = OptionsFor(url_);
      options.pooler = pooler_;
      auto opened = Open(conformance::Streams(), options);
      EXPECT_OK(opened);
      engine_ = *std::move(opened);
    }
    return *engine_;
  }
  Journal& journal() { return engine().journal(); }

  std::string Value(const std::string& sql) {
    const auto value = support::SqlValue(url_, sql);
    EXPECT_OK(value) << sql;
    return value.ok() ? *value : "";
  }
  void Run(const std::string& sql) { EXPECT_OK(support::Sql(url_, sql)) << sql; }

  bool HasLockWaiter() {
    return Value(
               "select count(*) from pg_stat_activity"
               " where datname = current_database() and wait_event_type = 'Lock'") != "0";
  }

  // Opens a transaction and hands it one row of the events stream.
  std::unique_ptr<Transaction> Prepared(const std::string& payload) {
    auto transaction = journal().Begin(Soon());
    EXPECT_OK(transaction);
    const auto state = (*transaction)->Read({.after = conformance::FromTheStart()});
    EXPECT_OK(state);
    EXPECT_OK(
        (*transaction)
            ->Append(conformance::RowBuilder(*state).Add(conformance::kEvents, "", payload).rows(),
                     {}));
    return *std::move(transaction);
  }

 private:
  std::string url_;
  Pooler pooler_ = Pooler::kAuto;
  std::unique_ptr<Engine> engine_;
};

}  // namespace engine::postgres::inline libhalo
