#include "engine/postgres/admin/loader.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/admin/journal_copy.h"
#include "engine/postgres/admin/long_transaction.h"
#include "engine/postgres/client/nested_limits.h"
#include "engine/postgres/journal/barrier.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

// The order is that of SideTable::Type.
constexpr std::pair<const char*, std::uint32_t> kSideTypes[] = {
    {"bytea", kByteaOid}, {"text", 25}, {"int8", kInt8Oid}, {"timestamptz", kTimestamptzOid}};

ArrayParam SideColumn(SideTable::Type type, std::span<const SideRow> rows, std::size_t column) {
  ArrayParam array(kSideTypes[type].second, rows.size());
  for (const SideRow& row : rows) {
    if (const auto* bytes = std::get_if<std::string>(&row[column])) {
      array.AddBytes(*bytes);
    } else if (const auto* number = std::get_if<std::int64_t>(&row[column])) {
      type == SideTable::kTime ? array.AddTimestamp({*number}) : array.AddInt64(*number);
    } else {
      array.AddNull();
    }
  }
  return array;
}

// `settings` makes unqualified names find our tables.
class PostgresLoader final : public Loader {
 public:
  PostgresLoader(std::unique_ptr<Connection> connection, const std::string& schema,
                 Catalogue catalogue)
      : transaction_(std::move(connection)),
        statements_(schema),
        catalogue_(std::move(catalogue)) {}

  absl::Status Begin(Duration lock_wait) {
    const Limits limits = LimitsFor(Deadline::After(lock_wait));
    ASSIGN_OR_RETURN(const EpochStatements* epochs,
                     statements_.EpochsFor(transaction_.connection(), Deadline::After(lock_wait)));
    note_life_ = {"", epochs->note.sql};
    RETURN_IF_ERROR(transaction_.Begin(statements_.begin));
    // It takes no mark, because a watchdog would end an import that waits for its source.
    Params settings;
    settings.Text(limits.LockText()).Text("0").Text(statements_.schema_path).Int64(0);
    RETURN_IF_ERROR(Run(statements_.settings, std::move(settings)).status());
    RETURN_IF_ERROR(Run({"", "set local idle_in_transaction_session_timeout = 0"}).status());
    RETURN_IF_ERROR(Run(statements_.lock, Params().Int64(limits.statement_ms)).status());
    // The lock has limited the time of statements, and an import's may take long.
    RETURN_IF_ERROR(Run({"", "set local statement_timeout = 0"}).status());
    RETURN_IF_ERROR(CheckEmpty("halo_journal"));
    // The mark of an earlier journal would hide the placed rows above it.
    RETURN_IF_ERROR(Run({"", "delete from halo_durable"}).status());
    // A verdict on the empty store must not stand in for the source's.
    RETURN_IF_ERROR(Run({"", "delete from halo_kv where key like 'recovery/%'"}).status());
    for (const SideTable& table : SideTables()) {
      RETURN_IF_ERROR(table.is_transient ? absl::OkStatus() : CheckEmpty(table.name));
    }
    RETURN_IF_ERROR(transaction_.connection().WithPqxx([this](pqxx::nontransaction& work) {
      return InsertCatalogue(work, statements_.schema, catalogue_);
    }));
    ASSIGN_OR_RETURN(const AllTails ends, transaction_.ReadTails(statements_, catalogue_));
    started_at_ = ends.clock;
    return absl::OkStatus();
  }

  Timestamp started_at() const override { return started_at_; }

  absl::Status SetFloor(StreamId stream, const Floor& floor) override {
    Params params;
    params.Int32(Signed(stream));
    for (const auto number : {Raw(floor.position), Raw(floor.digest), floor.rows, floor.sum}) {
      params.Int64(Signed(number));
    }
    return Run(statements_.raise_floor, std::move(params)).status();
  }

  absl::Status AddRecords(std::span<const Record> records) override { return copy_.Add(records); }

  absl::Status AddRows(const SideTable& table, std::span<const SideRow> rows) override {
    Params params;
    std::string arrays;
    for (std::size_t i = 0; i < table.columns.size(); ++i) {
      const SideTable::Type type = table.columns[i].type;
      params.Array(SideColumn(type, rows, i));
      arrays += absl::StrFormat("%s$%d::%s[]", i == 0 ? "" : ", ", i + 1, kSideTypes[type].first);
    }
    const std::string sql = absl::StrFormat("insert into %s (%s) select * from unnest(%s) %s",
                                            table.name, table.ColumnList(), arrays,
                                            table.is_transient ? "on conflict do nothing" : "");
    return Run({"", sql}, std::move(params)).status();
  }

  absl::Status ReadJournal(LoadSink& sink) override {
    RETURN_IF_ERROR(copy_.Finish());
    return transaction_.ReadJournal(statements_, catalogue_, sink);
  }

  absl::StatusOr<std::int64_t> CountRows(const SideTable& table) override {
    ASSIGN_OR_RETURN(const Result count,
                     Run({"", std::string("select count(*) from ") + table.name}));
    return count.Int64(0, 0);
  }

  absl::Status RaiseBarrier() override {
    const std::string sql = absl::StrFormat(
        "update halo_schema_migrations set min_binary_schema = %1$d"
        " where version = %1$d and min_binary_schema < %1$d",
        kBarrierSchema);
    return Run({"", sql}).status();
  }

  // A store that has brought no location gets this one, so that its first backup is known as one.
  absl::Status Commit() override {
    RETURN_IF_ERROR(Run(note_life_).status());
    RETURN_IF_ERROR(Run(statements_.record_location).status());
    return transaction_.Commit();
  }

 private:
  absl::StatusOr<Result> Run(const Statement& statement, Params params = {}) {
    RETURN_IF_ERROR(copy_.Finish());
    return transaction_.Run(statement, std::move(params));
  }

  absl::Status CheckEmpty(const std::string& table) {
    ASSIGN_OR_RETURN(const Result first, Run({"", "select 1 from " + table + " limit 1"}));
    return GUARD("import.empty-database", first.rows() == 0)
               ? absl::OkStatus()
               : TargetNotEmptyError(table + " has rows");
  }

  LongTransaction transaction_;
  JournalCopy copy_{transaction_.connection()};
  const Statements statements_;
  const Catalogue catalogue_;
  Statement note_life_;
  Timestamp started_at_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Loader>> BeginLoad(const Catalogue& catalogue, Options options) {
  options.stats = std::make_shared<Stats>();
  ASSIGN_OR_RETURN(auto servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  ASSIGN_OR_RETURN(auto connection, connector.ConnectPatiently(options));
  std::optional<std::string> schema;
  RETURN_IF_ERROR(connection->WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    ASSIGN_OR_RETURN(schema, FindSchema(*connection, work));
    ASSIGN_OR_RETURN(const auto applied,
                     schema ? ReadApplied(work, *schema) : std::vector<AppliedMigration>());
    return applied.size() >= EmbeddedMigrations().size()
               ? CheckApplied(EmbeddedMigrations(), applied)
               : absl::NotFoundError(
                     "the database has pending migrations; run `halo-server migrate` or add "
                     "--auto-migrate");
  }));
  WarnOfLoggedParameters(*connection, Deadline::After(options.request_timeout));
  auto loader = std::make_unique<PostgresLoader>(std::move(connection), *schema, catalogue);
  RETURN_IF_ERROR(loader->Begin(options.request_timeout));
  return loader;
}

}  // namespace engine::postgres::inline libhalo
