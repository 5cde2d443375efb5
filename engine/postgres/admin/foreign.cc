#include "engine/postgres/admin/foreign.h"

#include "engine/base/status_macros.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/admin/long_transaction.h"
#include "engine/postgres/client/sqlstate.h"

namespace engine::postgres::inline libhalo {
namespace {

// A pooler may have dropped the search path of the URL.
absl::Status SetSearchPath(LongTransaction& transaction) {
  const auto& path = transaction.connection().search_path();
  if (!path.has_value()) {
    return absl::OkStatus();
  }
  const Statement set{"",
                      "select pg_catalog.set_config('search_path',"
                      " pg_catalog.string_agg(pg_catalog.quote_ident(s), ','), true)"
                      " from pg_catalog.unnest($1::pg_catalog.text[]) s"};
  return transaction.Run(set, Params().Array(TextArray(*path))).status();
}

struct ForeignTransaction final : SqlTransaction {
  explicit ForeignTransaction(std::unique_ptr<Connection> connection)
      : transaction(std::move(connection)) {}

  absl::StatusOr<std::vector<SqlRow>> Run(const std::string& sql,
                                          const SqlRow& parameters) override {
    Params params;
    for (const std::string& parameter : parameters) {
      params.Text(parameter);
    }
    const absl::StatusOr<Result> answer = transaction.Run({"", sql}, std::move(params));
    RETURN_IF_ERROR(WithoutAdvice(answer.status()));
    const Result& result = *answer;
    std::vector<SqlRow> rows(static_cast<std::size_t>(result.rows()));
    for (int row = 0; row < result.rows(); ++row) {
      for (int column = 0; column < result.columns(); ++column) {
        rows[static_cast<std::size_t>(row)].emplace_back(result.Bytes(row, column));
      }
    }
    return rows;
  }

  absl::Status Commit() override { return transaction.Commit(); }

  LongTransaction transaction;
};

absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeignWith(const Options& options,
                                                                 bool writes,
                                                                 const std::string& begin) {
  ASSIGN_OR_RETURN(auto connection, ConnectForTool(options, writes));
  if (writes) {
    WarnOfLoggedParameters(*connection, Deadline::After(options.request_timeout));
  }
  auto foreign = std::make_unique<ForeignTransaction>(std::move(connection));
  RETURN_IF_ERROR(foreign->transaction.Begin({"", writes ? begin : begin + " read only"}));
  RETURN_IF_ERROR(SetSearchPath(foreign->transaction));
  for (const char* setting : {"set local time zone 'UTC'", "set local jit = off"}) {
    RETURN_IF_ERROR(foreign->Run(setting, {}).status());
  }
  RETURN_IF_ERROR(foreign->Run("set local row_security = off", {}).status());
  return foreign;
}

}  // namespace

absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeign(const Options& options, bool writes) {
  return BeginForeignWith(options, writes, "begin isolation level repeatable read");
}

absl::StatusOr<std::unique_ptr<SqlTransaction>> BeginForeignInTurn(const Options& options,
                                                                   const std::string& name) {
  ASSIGN_OR_RETURN(auto foreign, BeginForeignWith(options, /*writes=*/true,
                                                  "begin isolation level read committed"));
  RETURN_IF_ERROR(
      foreign->Run("select pg_advisory_xact_lock(hashtextextended($1, 0))::text", {name}).status());
  return foreign;
}

}  // namespace engine::postgres::inline libhalo
