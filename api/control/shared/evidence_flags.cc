#include "api/control/shared/evidence_flags.h"

namespace api {

std::vector<Flag> EvidenceCapability::Flags() {
  return {
      {{"verdicts-file", "", "halo.verdicts_file", "FILE",
        "a JSON file of verdicts that the server shows and the controller updates"},
       TextTo(verdicts_file)},
      {{"clickhouse-url", "", "halo.clickhouse_url", "URL",
        "the HTTP interface of the ClickHouse that has the controller's evidence"},
       [this](const std::string& url) {
         clickhouse.url = url;
         return evidence::CheckClickHouseUrl(url);
       }},
      {{"clickhouse-database", "", "halo.clickhouse_database", "NAME",
        "the database that has the table halo_metrics"},
       TextTo(clickhouse.database)},
      {{"clickhouse-user", "", "halo.clickhouse_user", "NAME", "the user for ClickHouse"},
       TextTo(clickhouse.user)},
      {{"clickhouse-password-file", "", "halo.clickhouse_password_file", "FILE",
        "a file with that user's password"},
       [this](const std::string& path) { return clickhouse.ReadPassword(path); }},
  };
}

}  // namespace api
