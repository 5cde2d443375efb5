#include "engine/postgres/postgres.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/backend/activity.h"
#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/admin/readers.h"
#include "engine/postgres/client/address.h"
#include "engine/postgres/journal/append_probe.h"
#include "engine/postgres/journal/budgets.h"
#include "engine/postgres/journal/catalogue.h"
#include "engine/postgres/journal/journal.h"
#include "engine/postgres/journal/key_value.h"
#include "engine/postgres/journal/leases.h"
#include "engine/postgres/journal/listener.h"
#include "engine/postgres/journal/notifier.h"
#include "engine/postgres/journal/barrier.h"
#include "engine/postgres/journal/presence.h"
#include "engine/postgres/pool/incarnation.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/migration_file.h"
#include "engine/postgres/sql/reading.h"
#include "engine/postgres/sql/routines.h"
#include "engine/postgres/sql/rows.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {
namespace {

// One for each lane of the pool.
constexpr int kLeastConnections = 5;
// Short, because the readiness ping waits for the same connection.
constexpr Duration kNotifyTimeout = std::chrono::milliseconds(500);

constexpr int kLifetimeInPauses = 5;

// The listener's connection counts towards max_conns.
Options PoolOptions(Options options, bool listens) {
  options.max_conns -= listens ? 1 : 0;
  return options;
}

// The first connection reads these facts about the store.
struct FoundStore {
  std::string schema;
  Catalogue catalogue;
  Access access = Access::kServing;
  bool is_partial = false;
};

class PostgresEngine final : public Engine, public ActivityReader {
 public:
  // Leases go by `direct`, and so does the listener if there is one.
  PostgresEngine(const FoundStore& found, const Options& options, Connector connector,
                 Connector direct, bool listens, std::shared_ptr<Shutdown> shutdown)
      : catalogue_(found.catalogue),
        is_partial_(found.is_partial),
        shutdown_(std::move(shutdown)),
        stats_(options.stats),
        listens_(listens),
        request_timeout_(options.request_timeout),
        connector_(std::move(connector)),
        direct_(std::move(direct)),
        statements_(StatementsFor(found.schema, found.access)),
        pool_(
            PoolOptions(options, listens),
            [this](Lane lane, Deadline deadline) {
              return Connect(lane == Lane::kLease ? direct_ : connector_, deadline);
            },
            [this] {
              connector_.RefreshUrl();
              direct_.RefreshUrl();
            },
            shutdown_),
        notifier_(options.wake_ups
                      ? std::make_unique<Notifier>(std::bind_front(&PostgresEngine::Notify, this))
                      : nullptr),
        journal_(catalogue_, statements_, pool_, lives_, notifier_.get(), options.request_timeout,
                 kLifetimeInPauses * options.streak_pause),
        key_value_(statements_, pool_, lives_, options.request_timeout),
        leases_(statements_, pool_, lives_),
        presence_(catalogue_, statements_, pool_, lives_, journal_.guesser()),
        budgets_(MakeBudgets(statements_, pool_, lives_, options.request_timeout)) {}

  Journal& journal() override { return journal_; }
  KeyValue& key_value() override { return key_value_; }
  Leases& leases() override { return leases_; }
  Presence& presence() override { return presence_; }
  Budgets* budgets() override { return budgets_.get(); }

  // A schema or a server that does not fit any more is told apart from one that is away: it needs
  // an administrator.
  absl::Status CheckReady(Deadline deadline) override {
    absl::Status status = Ping(deadline);
    if (GUARD_AGAINST("postgres.prepare-commits", status.ok())) {
      pool_.PrepareCommits(deadline);
    }
    if (status.ok() || absl::IsFailedPrecondition(status)) {
      return status;
    }
    return WithReasonOf(status, absl::UnavailableError(MessageOf(status)));
  }

  std::unique_ptr<WakeUpSubscription> SubscribeToWakeUps(const WakeUpTarget& target) override {
    if (notifier_ == nullptr) {
      return nullptr;
    }
    ListenerBackend backend;
    if (listens_) {
      backend.connect = [this](Deadline deadline) { return Connect(direct_, deadline); };
    }
    backend.check = std::bind_front(&PostgresEngine::CheckIsCurrent, this);
    return std::make_unique<Listener>(std::move(backend), *notifier_, target, stats_);
  }

  absl::StatusOr<bool> RaiseBarrier(Deadline deadline) override {
    return presence_.KeepBarrierRaised(deadline.EarlierOf(Deadline::After(request_timeout_)));
  }

  absl::Status RaiseRetirementBarrier(Deadline deadline) override {
    return presence_.RaiseBarrier(kRetirementSchema, deadline).status();
  }

  absl::StatusOr<Activity> ReadActivity(Deadline deadline) override {
    return presence_.ReadActivity(deadline);
  }

  // Fails as AdmitServer does.
  absl::Status Admit(Connection& connection, Deadline deadline) {
    return AdmitServer({connection, statements_, lives_, deadline});
  }

  absl::StatusOr<std::uint64_t> ClearFreeSpace(std::uint64_t /*done*/, Deadline deadline) override {
    RETURN_IF_ERROR(journal_.ClearFacts(deadline));
    return 0;
  }

  void BeginShutdown() override { shutdown_->Begin(); }
  std::string backend() const override { return "postgres"; }
  bool is_partial() const { return is_partial_; }

 private:
  absl::StatusOr<std::unique_ptr<Connection>> Connect(const Connector& way, Deadline deadline) {
    const auto admit = std::bind_front(&PostgresEngine::Admit, this);
    ASSIGN_OR_RETURN(auto connection, way.Connect(statements_, deadline, admit));
    if (statements_.access == Access::kServing) {
      RETURN_IF_ERROR(RegisterMissingStreams(*connection, statements_, catalogue_, deadline));
    }
    return connection;
  }

  absl::Status Ping(Deadline deadline) {
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kReady, deadline));
    ASSIGN_OR_RETURN(const Result result,
                     AskOn(*lease, statements_, {statements_.ping, {}}, deadline));
    const absl::StatusOr<Origin> origin = OriginOf(result, 0);
    RETURN_IF_ERROR(lease->CloseOnError(origin.status()));
    RETURN_IF_ERROR(CheckIncarnation({*lease, statements_, lives_, deadline}, *origin));
    return append_probe_.Check(*lease, statements_, deadline);
  }

  absl::Status CheckIsCurrent(Connection& connection, Deadline deadline) {
    ASSIGN_OR_RETURN(const Result result,
                     AskOn(connection, statements_, {statements_.ping, {}}, deadline));
    ASSIGN_OR_RETURN(const Origin origin, OriginOf(result, 0));
    return CheckIncarnation({connection, statements_, lives_, deadline}, origin);
  }

  absl::Status Notify(const WakeUp& news) {
    const Deadline deadline = Deadline::After(kNotifyTimeout);
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(Lane::kReady, deadline));
    if (news.origin.id.empty()) {
      RETURN_IF_ERROR(lease->Run({{kNotifySql, {}}}, deadline).status);
    } else {
      RETURN_IF_ERROR(lease->Prepare({&statements_.notify}, deadline));
      const Step naming{statements_.notify,
                        Params().Text(news.origin.id).Int64(Signed(Raw(news.tx)))};
      RETURN_IF_ERROR(lease->Run({naming}, deadline).status);
    }
    ++stats_->wake_ups_sent;
    return absl::OkStatus();
  }

  const Catalogue catalogue_;  // The watchdog may still connect when the journal is gone.
  const bool is_partial_;
  const std::shared_ptr<Shutdown> shutdown_;
  const std::shared_ptr<Stats> stats_;
  const bool listens_;
  const Duration request_timeout_;
  const Connector connector_;
  const Connector direct_;
  const Statements statements_;
  Lives lives_;
  Pool pool_;
  const std::unique_ptr<Notifier> notifier_;  // Null: wake-ups are off.
  PostgresJournal journal_;
  PostgresKeyValue key_value_;
  PostgresLeases leases_;
  PostgresPresence presence_;
  const std::unique_ptr<Budgets> budgets_;
  AppendProbe append_probe_;
};

absl::Status CheckOptions(const Options& options) {
  if (options.max_conns < kLeastConnections) {
    return absl::InvalidArgumentError("at least 5 database connections are needed");
  }
  if (options.connect_attempts < 1) {
    return absl::InvalidArgumentError("at least 1 attempt to connect is needed");
  }
  return absl::OkStatus();
}

absl::Status ChooseStreams(pqxx::transaction_base& work, const CatalogueChooser& choose,
                           FoundStore& found) {
  ASSIGN_OR_RETURN(found.access, FindAccess(work, found.schema));
  const Catalogue stored = ListStreams(work, found.schema, found.access);
  ASSIGN_OR_RETURN(found.catalogue, choose(stored));
  if (found.access != Access::kServing) {
    const std::size_t missing = std::erase_if(found.catalogue, [&stored](const StreamSpec& spec) {
      return std::ranges::count(stored, spec.id, &StreamSpec::id) == 0;
    });
    found.is_partial = missing > 0 || found.access == Access::kGranted;
  }
  return absl::OkStatus();
}

// Finds our tables and makes sure that they and the catalogue are as we need them. Without
// `choose`, `found` has the catalogue already.
absl::Status PrepareSchema(Connection& connection, const CatalogueChooser& choose,
                           FoundStore& found) {
  return connection.WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    work.exec("begin isolation level read committed");
    work.exec("select " + NoTransactionTimeoutSql("true"));
    work.exec(StallLimitSql());
    ASSIGN_OR_RETURN(const std::optional<std::string> schema, FindSchema(connection, work));
    if (!schema.has_value()) {
      return NoStoreError();
    }
    found.schema = *schema;
    RETURN_IF_ERROR(choose ? ChooseStreams(work, choose, found) : absl::OkStatus());
    // The pool checks the migrations too, on each connection and in a way that is open to any role.
    if (found.access != Access::kGranted) {
      ASSIGN_OR_RETURN(const std::vector<AppliedMigration> applied, ReadApplied(work, *schema));
      RETURN_IF_ERROR(CheckApplied(EmbeddedMigrations(), applied));
      RETURN_IF_ERROR(InsertCatalogue(work, *schema, found.catalogue));
    }
    work.exec("commit");
    return absl::OkStatus();
  });
}

// What is the same on two ways to one database, and on no two databases: the cluster, and the
// journal's table in it.
absl::StatusOr<std::string> IdentityOf(Connection& connection, const std::string& schema) {
  const Statements statements(schema);
  std::string identity;
  RETURN_IF_ERROR(connection.WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    const pqxx::result row =
        Exec(work,
             "select (select system_identifier from pg_catalog.pg_control_system())::text || ' '"
             " || (select oid from pg_catalog.pg_database where datname ="
             " pg_catalog.current_database())::text || ' '"
             " || coalesce(pg_catalog.to_regclass($1)::pg_catalog.oid::text, '')",
             statements.quoted_schema + ".halo_journal");
    identity = row[0][0].as<std::string>();
    return absl::OkStatus();
  }));
  return identity;
}

absl::Status CheckDirect(const Connector& direct, const Options& options, Connection& connection,
                         const std::string& schema) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Connection> other, direct.ConnectPatiently(options));
  ASSIGN_OR_RETURN(const std::string here, IdentityOf(connection, schema));
  ASSIGN_OR_RETURN(const std::string there, IdentityOf(*other, schema));
  if (!GUARD("postgres.direct", here == there)) {
    return absl::FailedPreconditionError(
        "the direct database URL leads to another database than the database URL");
  }
  if (other->pooled()) {
    Log(Severity::kWarning, "the direct database URL leads through a pooler",
        {{"cure", "name the database's own host and port, unless the pooler is in session mode"}});
  }
  return CheckSearchPath(*other, schema, Deadline::After(options.request_timeout));
}

absl::StatusOr<std::unique_ptr<Engine>> OpenEngine(FoundStore found, const CatalogueChooser& choose,
                                                   const Options& given) {
  RETURN_IF_ERROR(CheckOptions(given));
  Options options = given;
  if (options.stats == nullptr) {
    options.stats = std::make_shared<Stats>();
  }
  options.stats->log_statements = options.log_statements;
  ASSIGN_OR_RETURN(std::vector<ServerParams> servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const bool has_direct = !options.direct_url.empty();
  ASSIGN_OR_RETURN(std::vector<ServerParams> direct_servers,
                   ParseAddress(has_direct ? options.direct_url : options.url, options.insecure_tls,
                                options.application_name));
  auto shutdown = std::make_shared<Shutdown>();
  Connector connector(std::move(servers), options.pooler, options, options.read_url, shutdown);
  Connector direct = has_direct ? Connector(std::move(direct_servers), Pooler::kAuto, options,
                                            options.read_direct_url, shutdown)
                                : connector;
  const auto prepare = [&](Connection& connection) {
    return PrepareSchema(connection, choose, found);
  };
  ASSIGN_OR_RETURN(const std::unique_ptr<Connection> connection,
                   connector.ConnectPatiently(options, prepare));
  const std::string& schema = found.schema;
  if (has_direct) {
    RETURN_IF_ERROR(CheckDirect(direct, options, *connection, schema));
  }
  const RunOutcome forbidden = connection->Run({FindForbiddenRoutines(Statements(schema))},
                                               Deadline::After(options.request_timeout));
  RETURN_IF_ERROR(forbidden.status);
  if (const absl::Status may_call = CheckMayCallRoutines(forbidden.results[0]);
      !may_call.ok() && found.access == Access::kServing) {
    RETURN_IF_ERROR(choose ? absl::OkStatus() : may_call);
    found.access = Access::kSelecting;
  }
  WarnOfLoggedParameters(*connection, Deadline::After(options.request_timeout));
  Log(Severity::kInfo, "database opened",
      {{"schema", schema}, {"pooler", connection->pooled()}, {"direct", has_direct}});
  const bool listens = options.wake_ups && options.max_conns > kLeastConnections &&
                       (has_direct || !connection->pooled());
  auto opened = std::make_unique<PostgresEngine>(found, options, std::move(connector),
                                                 std::move(direct), listens, std::move(shutdown));
  // If this server goes away now, the engine must not fall back to a former primary.
  RETURN_IF_ERROR(opened->Admit(*connection, Deadline::After(options.request_timeout)));
  return opened;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Engine>> Open(Catalogue catalogue, const Options& options) {
  return OpenEngine({"", std::move(catalogue)}, nullptr, options);
}

absl::StatusOr<std::unique_ptr<Engine>> OpenForReading(const CatalogueChooser& choose,
                                                       const Options& options) {
  return OpenEngine({}, choose, options);
}

bool SeesOnlySomeStreams(const Engine& engine) {
  const auto* const postgres = dynamic_cast<const PostgresEngine*>(&engine);
  return postgres != nullptr && postgres->is_partial();
}

}  // namespace engine::postgres::inline libhalo
