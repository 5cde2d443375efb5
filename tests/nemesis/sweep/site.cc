#include "tests/nemesis/sweep/site.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/postgres/sql/migration_file.h"
#include "tests/support/poll.h"

namespace sweep {
namespace {

constexpr int kMaxSites = 64;

std::string RoleOf(int site) {
  return absl::StrFormat("site_%d", site);
}

// Migrate would find the tables of another site and do nothing.
std::string SchemaSql(const std::string& role) {
  std::string sql = absl::StrFormat(
      "create role %1$s login; create schema authorization %1$s; set role %1$s;", role);
  for (const engine::postgres::Migration& migration : engine::postgres::EmbeddedMigrations()) {
    absl::StrAppendFormat(&sql,
                          "%s\n; insert into halo_schema_migrations (version, name, "
                          "min_binary_schema) values (%d, '%s', %d);",
                          migration.sql, migration.version, migration.name,
                          migration.min_binary_schema);
    for (const engine::postgres::Routine& routine : migration.routines) {
      sql += routine.sql;
    }
  }
  return sql;
}

}  // namespace

absl::StatusOr<Pair> Pair::Start() {
  Pair pair;
  // No machine crashes here, so nothing has to reach the disk.
  ASSIGN_OR_RETURN(pair.primary, support::PostgresCluster::Start(
                                     {.settings = {{"max_connections", "500"}, {"fsync", "off"}}}));
  ASSIGN_OR_RETURN(pair.standby, support::PostgresCluster::StartStandby(*pair.primary, "two"));
  RETURN_IF_ERROR(pair.primary->Set("synchronous_standby_names", "two"));
  pair.primary->Reload();
  const auto is_synchronous = [&pair] {
    return support::SqlValue(pair.primary->Url("postgres"),
                             "select sync_state from pg_stat_replication")
               .value_or("") == "sync";
  };
  if (!support::WaitFor(is_synchronous, support::Soon(), std::chrono::milliseconds(50))) {
    return absl::UnavailableError("the standby did not become synchronous");
  }
  support::PgBouncerOptions pooler{
      .pool_size = 2 * kMaxSessions,
      .settings = {{"max_client_conn", "500"}, {"server_login_retry", "1"}}};
  for (int site = 0; site < kMaxSites; ++site) {
    pooler.roles.push_back(RoleOf(site));
  }
  ASSIGN_OR_RETURN(pair.pooler, support::PgBouncer::Start(*pair.primary, pooler));
  return pair;
}

absl::Status Pair::FailOver() const {
  pooler->Kill();
  primary->Kill();
  RETURN_IF_ERROR(standby->StartAgain());
  return standby->Promote();
}

absl::StatusOr<std::unique_ptr<Site>> Site::Open(const Pair& pair, bool is_pooled) {
  static std::atomic<int> sites = 0;
  std::unique_ptr<Site> site(new Site());
  const std::string& role = site->role_ = RoleOf(sites++ % kMaxSites);
  site->is_pooled_ = is_pooled;
  site->observed_ = pair.primary.get();
  std::array urls = {site->url(), pair.primary->Url(role)};
  for (std::string& url : urls) {
    url = is_pooled ? pair.pooler->Through(url) : url;
  }
  RETURN_IF_ERROR(support::Sql(pair.primary->Url("postgres"), SchemaSql(role)).status());
  ASSIGN_OR_RETURN(site->cutter_, Cutter::Start(urls[0]));
  ASSIGN_OR_RETURN(site->victim_, Replica::Open(role, site->cutter_->Through(urls[0]),
                                                site->cutter_->Through(urls[1])));
  ASSIGN_OR_RETURN(site->other_, Replica::Open("other", urls[0], urls[1]));
  return site;
}

absl::StatusOr<Task> Site::Prepare(const Work& work) {
  if (work.is_migration && !std::exchange(has_second_, true)) {
    RETURN_IF_ERROR(Run("create database " + role_));
  }
  Task task{.id = absl::StrFormat("task-%d", ++tasks_)};
  if (work.prepare) {
    RETURN_IF_ERROR(work.prepare(*this, task));
  }
  return task;
}

absl::StatusOr<std::string> Site::Value(const std::string& sql, bool on_second) {
  std::unique_ptr<support::Session>& observer = observers_.at(on_second ? 1 : 0);
  if (observer == nullptr || !observer->connected()) {
    observer = std::make_unique<support::Session>(observed_->Url(on_second ? role_ : "postgres"));
    observer->Run("set search_path = " + role_);
  }
  const support::Answer answer = observer->Run(sql);
  if (!answer.ok) {
    return absl::UnavailableError(sql + ": " + answer.message);
  }
  return answer.rows.empty() ? "" : answer.rows[0][0];
}

int Site::Sessions(const std::string& condition) {
  return std::stoi(
      Value(absl::StrFormat(
                "select count(*) from pg_stat_activity where application_name = '%s' and %s",
                victim_->name(), condition))
          .value_or("-1"));
}

void Site::Observe(const support::PostgresCluster& cluster) {
  observed_ = &cluster;
  observers_ = {};
}

void InParallel(std::size_t count, const std::function<void(std::size_t)>& body) {
  std::vector<engine::Thread> threads;
  threads.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    threads.emplace_back("sweep", [&body, i] { body(i); });
  }
}

}  // namespace sweep
