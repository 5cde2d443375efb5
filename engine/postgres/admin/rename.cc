// A process that has a stream under its former name would write other records into it, and fold
// those of the new one. So it must have fallen silent. If it comes back, it has to connect again
// (engine/postgres/journal/presence.cc), and each new connection checks the names.

#include "engine/postgres/admin/rename.h"

#include <absl/strings/str_format.h>

#include "engine/backend/stream_renaming.h"
#include "engine/base/await.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/readers.h"
#include "engine/postgres/journal/catalogue.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kRenamingPause = std::chrono::seconds(1);

// The three take the schema and the stream's number. A row counts even if it may yet be lost.
constexpr char kHasHadRowsSql[] =
    "select 1 from %1$s.halo_streams s where s.stream_id = %2$d and (s.floor > 0"
    " or exists (select from %1$s.halo_journal j where j.stream_id = s.stream_id))";
constexpr char kGrantedRoleSql[] =
    "select role_name from %s.halo_readers where stream_id = %d order by 1 limit 1";
constexpr char kNewestBeatOfStreamSql[] =
    "select at::text, coalesce(nullif(host, ''), replica) from %s.halo_beats"
    " where %d = any(streams) and at > pg_catalog.clock_timestamp() - interval '%d seconds'"
    " and at < pg_catalog.clock_timestamp() + interval '1 second'"
    " order by at desc limit 1";

class Renamer {
 public:
  explicit Renamer(const Catalogue& wanted) : wanted_(wanted) {}

  // Makes one transaction. It changes nothing while it waits for a process to stay silent.
  absl::Status Try(const Connection& connection, pqxx::nontransaction& work) {
    work.exec("begin isolation level read committed");
    work.exec(StallLimitSql());
    ASSIGN_OR_RETURN(const std::optional<std::string> schema, FindSchema(connection, work));
    if (!schema.has_value()) {
      return NoStoreError();
    }
    ASSIGN_OR_RETURN(const std::vector<AppliedMigration> applied, ReadApplied(work, *schema));
    RETURN_IF_ERROR(CheckApplied(EmbeddedMigrations(), applied));
    const std::string in = work.quote_name(*schema);
    // No row and no heartbeat can then be committed between the checks and the renaming.
    work.exec("set local lock_timeout = '1s'");
    work.exec(absl::StrFormat(
        "select pg_catalog.pg_advisory_xact_lock(%s::pg_catalog.regclass::pg_catalog.oid::int4, 0)",
        work.quote(in + ".halo_journal")));
    work.exec(absl::StrFormat("lock table %s.halo_beats in share mode", in));
    ASSIGN_OR_RETURN(const std::vector<StreamRenaming> renamings,
                     FindRenamings(ListStreams(work, *schema, Access::kServing), wanted_));
    waits_ = false;
    for (const StreamRenaming& renaming : renamings) {
      RETURN_IF_ERROR(Check(work, in, renaming));
      work.exec(absl::StrFormat("update %s.halo_streams set name = %s where stream_id = %d", in,
                                work.quote(renaming.wanted.name), Raw(renaming.wanted.id)));
    }
    work.exec(waits_ ? "rollback" : "commit");
    if (!waits_) {
      LogRenamings(renamings);
    }
    return absl::OkStatus();
  }

  bool waits() const { return waits_; }

 private:
  absl::Status Check(pqxx::nontransaction& work, const std::string& in,
                     const StreamRenaming& renaming) {
    const StreamId id = renaming.wanted.id;
    if (!GUARD("postgres.renames-empty",
               work.exec(absl::StrFormat(kHasHadRowsSql, in, Raw(id))).empty())) {
      return RenamingWithRowsError(renaming);
    }
    const pqxx::result role = work.exec(absl::StrFormat(kGrantedRoleSql, in, Raw(id)));
    if (!GUARD("postgres.renames-ungranted", role.empty())) {
      return RenamingError(renaming,
                           absl::StrFormat("the role %s may read it, so take that grant back first",
                                           role[0][0].as<std::string>()));
    }
    const pqxx::result beat = work.exec(absl::StrFormat(
        kNewestBeatOfStreamSql, in, Raw(id), kSilenceBeforeRenaming / std::chrono::seconds(1)));
    if (GUARD("postgres.renames-unused", beat.empty())) {
      return absl::OkStatus();
    }
    waits_ = true;
    const auto at = beat[0][0].as<std::string>();
    if (const auto [first, is_new] = first_beats_.try_emplace(id, at); first->second != at) {
      return RenamingError(renaming,
                           absl::StrFormat("it is empty, and takes the new name once the process "
                                           "%s and all others that declare it have stopped",
                                           beat[0][1].as<std::string>()));
    }
    return absl::OkStatus();
  }

  const Catalogue& wanted_;
  std::map<StreamId, std::string> first_beats_;  // A later one shows that a process is running.
  bool waits_ = false;
};

}  // namespace

absl::Status RenameEmptyStreams(Options options, const Catalogue& wanted) {
  options.stats = std::make_shared<Stats>();
  ASSIGN_OR_RETURN(std::vector<ServerParams> servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  Renamer renamer(wanted);
  const auto rename = [&renamer](Connection& connection) {
    return connection.WithPqxx(
        [&](pqxx::nontransaction& work) { return renamer.Try(connection, work); });
  };
  while (true) {
    RETURN_IF_ERROR(connector.ConnectPatiently(options, rename).status());
    if (!renamer.waits()) {
      return absl::OkStatus();
    }
    SleepFor(kRenamingPause);
  }
}

}  // namespace engine::postgres::inline libhalo
