#include "bench/console/pages.h"

#include <absl/strings/str_format.h>

namespace bench {
namespace {

// The names are those of the demo's policy.
std::vector<ConsolePage> PolicyPages() {
  return {
      {"overview",
       {{"summary", "fleet?limit=0", "kinds", "pending-resources?failed=true&limit=3", "killswitch",
         "releases", "experiments", "rollouts", "audit?limit=1"}}},
      {"kiosk", {{"me/devices?posture=true", "catalog", "requests?limit=50"}}},
      {"debug", {{"whoami?user=user-1@example.com"}}},
      {"kills", {{"killswitch", "experiments", "toggles", "reach"}}},
      {"experiments", {{"experiments", "rollouts", "killswitch", "reach"}}},
      {"experiments/NAME",
       {{"experiments/medium-2", "rollouts", "effects", "killswitch",
         "experiments/medium-2/history", "reach"}}},
      {"toggles", {{"toggles", "reach"}}},
      {"toggles/NAME", {{"toggles/docs-search", "reach"}}},
      {"rollouts", {{"rollouts"}}},
      {"rollouts/NAME", {{"rollouts/medium-2-upgrade", "killswitch", "releases", "effects"}}},
      {"effects", {{"effects"}}},
      {"releases", {{"releases"}}},
      {"approvals", {{"requests?limit=50", "reach", "effects"}}},
      {"budgets", {{"policy", "budgets?limit=0"}}},
      {"policy", {{"policy", "harnesses"}}},
  };
}

std::vector<ConsolePage> FleetPages(const ConsoleSubjects& subjects) {
  return {
      {"fleet", {{"summary", "fleet?limit=50"}}},
      {"fleet, searched", {{"summary", "fleet?limit=50&q=laptop&sort=-lastSeen"}}},
      {"fleet, enrolled", {{"summary", "devices?state=active&limit=50"}}},
      {"devices/ID", {{"devices/" + subjects.device + "?posture=true"}}},
      {"users", {{"users?limit=50"}}},
      {"users/ID", {{"users/" + subjects.user + "?posture=true"}}},
      {"directory", {{"directory", "directory/users?limit=50"}}},
      {"revocations", {{"revocations"}}},
      {"tokens", {{"service-tokens"}}},
      {"the search box", {{"search?q=user-1"}}},
  };
}

std::vector<ConsolePage> JournalPages(const ConsoleSubjects& subjects) {
  const std::string resource = "/api/hyperfleet/v1/resources/" + subjects.cluster;
  const std::string clusters =
      "/api/hyperfleet/v1/clusters?size=50&cursor=+&order=name+asc"
      "&fields=name,generation,updated_time,deleted_time,status.conditions";
  const std::string as_of = absl::StrFormat("as_of=%d", subjects.middle_tx);
  const std::string reports = "streams/reports/records?below_floor=true&from=";
  return {
      {"resources", {{"kinds"}, {"pending-resources?kind=Cluster"}, {clusters}}},
      {"resources, earlier", {{"kinds"}, {clusters + "&" + as_of}}},
      {"resources/ID",
       {{"kinds", resource + "/history?limit=20"},
        {resource, "pending-resources?q=" + subjects.cluster}}},
      {"audit", {{"audit?limit=200"}}},
      {"audit, searched", {{"audit?limit=200&verb=create&about=" + subjects.cluster_name}}},
      {"sinks", {{"audit/sinks"}}},
      {"replicas", {{"replicas"}}},
      {"streams", {{"streams"}}},
      {"streams/NAME",
       {{reports + "9007199254740991&limit=1"},
        {absl::StrFormat("%s%d&limit=50", reports, subjects.reports_head - 49)}}},
      {"transactions/TX", {{absl::StrFormat("transactions/%d", subjects.middle_tx)}}},
  };
}

}  // namespace

std::vector<ConsolePage> ConsolePages(const ConsoleSubjects& subjects) {
  std::vector<ConsolePage> pages;
  for (const auto& group : {PolicyPages(), FleetPages(subjects), JournalPages(subjects)}) {
    pages.insert(pages.end(), group.begin(), group.end());
  }
  for (ConsolePage& page : pages) {
    page.steps.front().emplace_back("summary");
    page.steps.insert(page.steps.begin(), {"me"});
  }
  return pages;
}

}  // namespace bench
