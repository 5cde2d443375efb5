#include "engine/postgres/admin/sql_pool.h"

#include <deque>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/pool/pool.h"
#include "engine/postgres/pool/session.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/schema.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {
namespace {

struct ParameterEncoder {
  void operator()(const std::string& text) { params.Text(text); }
  void operator()(std::int64_t number) { params.Int64(number); }
  void operator()(Timestamp time) { params.Time(time); }
  void operator()(const std::vector<std::string>& texts) { params.Array(TextArray(texts)); }

  Params params;
};

Params EncodeParameters(const SqlQuery& query) {
  ParameterEncoder encoder;
  for (const SqlQuery::Parameter& parameter : query.parameters) {
    std::visit(encoder, parameter);
  }
  return std::move(encoder.params);
}

class PostgresSqlResult final : public SqlResult {
 public:
  explicit PostgresSqlResult(Result result) : result_(std::move(result)) {}

  int rows() const override { return result_.rows(); }
  std::string_view Bytes(int row, int column) const override { return result_.Bytes(row, column); }
  std::int64_t Int64(int row, int column) const override { return result_.Int64(row, column); }
  bool Bool(int row, int column) const override { return result_.Bool(row, column); }
  Timestamp Time(int row, int column) const override { return result_.Time(row, column); }

 private:
  const Result result_;
};

class PostgresSqlPool final : public SqlPool {
 public:
  PostgresSqlPool(const Options& options, const Connector& connector, const std::string& schema)
      : statements_(schema),
        pool_(
            options,
            [this, connector](Lane, Deadline deadline) {
              return connector.Connect(statements_, deadline);
            },
            [connector] { connector.RefreshUrl(); }) {}

  ResultOr Read(const SqlQuery& query, Deadline deadline) override {
    return ReadInLane(Lane::kShared, query, deadline);
  }

  ResultOr ReadFromPrimary(const SqlQuery& query, Deadline deadline) override {
    return ReadInLane(Lane::kReady, query, deadline);
  }

  ResultOr Write(const std::vector<SqlQuery>& queries, Deadline deadline) override {
    return WriteInLane(Lane::kWrite, queries, deadline);
  }

  ResultOr WriteUrgent(const std::vector<SqlQuery>& queries, Deadline deadline) override {
    return WriteInLane(Lane::kLease, queries, deadline);
  }

 private:
  static constexpr Duration kLockTimeout = std::chrono::seconds(30);

  ResultOr ReadInLane(Lane lane, const SqlQuery& query, Deadline deadline) {
    const Statement statement{"", query.sql};
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(lane, deadline));
    ASSIGN_OR_RETURN(Result result,
                     AskOn(*lease, statements_, {statement, EncodeParameters(query)}, deadline));
    if (lane == Lane::kReady && result.Bool(0, result.columns() - 1)) {
      return lease->CloseOnError(absl::UnavailableError("the database is a standby"));
    }
    return std::make_unique<PostgresSqlResult>(std::move(result));
  }

  ResultOr WriteInLane(Lane lane, const std::vector<SqlQuery>& queries, Deadline deadline) {
    std::deque<Statement> statements;  // The steps refer to them, so they must not move.
    std::vector<Step> steps;
    for (const SqlQuery& query : queries) {
      statements.push_back({"", query.sql});
      steps.push_back({statements.back(), EncodeParameters(query)});
    }
    ASSIGN_OR_RETURN(const Pool::Lease lease, pool_.Acquire(lane, deadline));
    ASSIGN_OR_RETURN(auto results, WriteOn(*lease, statements_, steps, kLockTimeout, deadline));
    return std::make_unique<PostgresSqlResult>(std::move(results.back()));
  }

  const Statements statements_;
  Pool pool_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<SqlPool>> OpenSqlPool(Options options) {
  options.stats = std::make_shared<Stats>();
  ASSIGN_OR_RETURN(auto servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  const Connector connector(std::move(servers), options.pooler, options, options.read_url);
  ASSIGN_OR_RETURN(const auto connection, connector.ConnectPatiently(options));
  std::optional<std::string> schema;
  RETURN_IF_ERROR(connection->WithPqxx([&](pqxx::nontransaction& work) -> absl::Status {
    ASSIGN_OR_RETURN(schema, FindSchema(*connection, work));
    ASSIGN_OR_RETURN(const auto applied,
                     schema ? ReadApplied(work, *schema) : std::vector<AppliedMigration>());
    return CheckApplied(EmbeddedMigrations(), applied);
  }));
  WarnOfLoggedParameters(*connection, Deadline::After(options.request_timeout));
  return std::make_unique<PostgresSqlPool>(options, connector, *schema);
}

}  // namespace engine::postgres::inline libhalo
