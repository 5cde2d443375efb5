#include "engine/postgres/admin/foreign_session.h"

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/exposure.h"
#include "engine/postgres/client/server_picker.h"
#include "engine/postgres/client/sqlstate.h"
#include "engine/postgres/client/url_source.h"

namespace engine::postgres::inline libhalo {
namespace {

class ForeignSession final : public SqlSession {
 public:
  ForeignSession(std::unique_ptr<Connection> connection, Connection::OnBlocked check)
      : connection_(std::move(connection)), check_(std::move(check)) {}

  absl::StatusOr<std::vector<SqlRow>> Run(const std::vector<SqlStep>& steps,
                                          Deadline deadline) override {
    RETURN_IF_ERROR(check_());
    std::vector<Statement> statements;
    std::vector<Step> pipeline;
    statements.reserve(steps.size());  // The pipeline points into it.
    pipeline.reserve(steps.size());
    for (const SqlStep& step : steps) {
      Params params;
      for (const std::string& parameter : step.parameters) {
        params.Text(parameter);
      }
      statements.push_back({"mirror", step.sql});
      pipeline.push_back({statements.back(), std::move(params)});
    }
    const RunOutcome outcome = connection_->Run(pipeline, deadline);
    RETURN_IF_ERROR(WithoutAdvice(connection_->CloseOnError(outcome.status)));
    const Result& last = outcome.results.back();
    std::vector<SqlRow> rows(static_cast<std::size_t>(last.rows()));
    for (int row = 0; row < last.rows(); ++row) {
      for (int column = 0; column < last.columns(); ++column) {
        rows[static_cast<std::size_t>(row)].emplace_back(last.Bytes(row, column));
      }
    }
    return rows;
  }

 private:
  const std::unique_ptr<Connection> connection_;
  const Connection::OnBlocked check_;
};

absl::StatusOr<std::unique_ptr<SqlSession>> OpenOnPrimary(const std::shared_ptr<UrlSource>& url,
                                                          const std::function<bool()>& is_wanted) {
  const auto check = [is_wanted] {
    return GUARD("mirror.gives-up", is_wanted())
               ? absl::OkStatus()
               : absl::CancelledError("the session is no longer wanted");
  };
  RETURN_IF_ERROR(check());
  absl::StatusOr<PickedServer> picked =
      ServerPicker(std::make_shared<Stats>()).PickEvenStandby(url->Read(), check);
  RETURN_IF_ERROR(picked.ok() ? picked->CheckIsNoStandby() : picked.status());
  WarnOfLoggedParameters(*picked->connection, Deadline::After(kConnectAttempt));
  return std::make_unique<ForeignSession>(std::move(picked->connection), check);
}

}  // namespace

absl::StatusOr<SqlConnector> ForeignConnector(const Options& options) {
  ASSIGN_OR_RETURN(auto servers,
                   ParseAddress(options.url, options.insecure_tls, options.application_name));
  return SqlConnector(std::bind_front(
      OpenOnPrimary, std::make_shared<UrlSource>(std::move(servers), options.read_url, options)));
}

}  // namespace engine::postgres::inline libhalo
