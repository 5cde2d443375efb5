#include "bench/fleet/common.h"

#include <fstream>
#include <iostream>

#include <absl/strings/str_replace.h>
#include <unistd.h>

#include "api/common/json_path.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "engine/base/text.h"

namespace bench {

// The default bodies are about as large as those with which HyperFleet tests its API.
std::string LoadPayload(const char* kind, int default_fields) {
  if (const char* const folder = std::getenv("BENCH_PAYLOADS")) {
    const std::string path = absl::StrFormat("%s/%s.json", folder, engine::LowerCase(kind));
    std::ifstream input(path);
    std::string body(std::istreambuf_iterator<char>(input), {});
    if (body.find("NAME") == std::string::npos) {
      OrDie(absl::InvalidArgumentError(path + " is unreadable, or has no NAME to replace"));
    }
    body.erase(0, body.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    if (!api::ParseJson(WithName(body, 1)).value) {
      OrDie(absl::InvalidArgumentError(path + " is not valid JSON"));
    }
    return body;
  }
  std::string spec = R"("version":"1.30")";
  for (int i = 0; i < default_fields; ++i) {
    absl::StrAppendFormat(&spec, R"(,"network-%1$d":{"cidr":"10.%1$d.0.0/16"})", i);
  }
  return absl::StrFormat(R"({"kind":"%s","name":"fleet-NAME","spec":{%s},
                             "labels":{"env":"prod","shard":"1","team":"core"}})",
                         kind, spec);
}

std::string WithName(const std::string& payload, std::size_t number) {
  return absl::StrReplaceAll(payload, {{"NAME", std::to_string(number)}});
}

std::string IdOfResource(const std::string& document) {
  return api::TextAt(api::ParseJson(document).value.value_or(nullptr), "id");
}

std::string ReportBody(const char* adapter, const std::string& id, bool is_available) {
  return absl::StrFormat(
      R"({"adapter":"%1$s","observed_generation":1,"conditions":[
          {"type":"Applied","status":"True","reason":"JobCreated",
           "message":"The namespace has the job and the settings that it needs"},
          {"type":"Available","status":"%3$s","reason":"JobFinished",
           "message":"The job has finished, and this is its result"},
          {"type":"Health","status":"True","reason":"NoErrors",
           "message":"No step of the adapter has reported an error"}],
          "data":{"namespace":{"name":"%2$s","phase":"Active"},
                  "job":{"name":"%1$s-%2$s","attempts":1}}})",
      adapter, id, is_available ? "True" : "False");
}

double StoredBytes(const std::string& database_url) {
  return std::stod(OrDie(support::SqlValue(
      database_url, "select sum(pg_total_relation_size(relid)) from pg_stat_user_tables")));
}

double ResidentBytes(support::HaloServer& server) {
  double pages = 0;
  std::ifstream(absl::StrFormat("/proc/%d/statm", server.process().pid())) >> pages >> pages;
  return pages * getpagesize();
}

void PrintResultHeader() {
  std::cout << "| work | figure | spread | must | result |\n| --- | --: | --: | --: | --- |\n";
}

void PrintResult(const std::string& work, const std::vector<double>& values, const char* unit,
                 std::optional<double> must) {
  const double median = Median(values);
  const auto [least, most] = std::ranges::minmax(values);
  std::string verdict = "|";
  if (must) {
    verdict = absl::StrFormat("≤ %g%s | %s", *must, unit, median <= *must ? "met" : "MISSED");
  }
  std::cout << absl::StrFormat("| %s | %s%s | %s | %s |\n", work, Rounded(median), unit,
                               values.size() > 1 ? Rounded(least) + " to " + Rounded(most) : "",
                               verdict)
            << std::flush;
}

}  // namespace bench
