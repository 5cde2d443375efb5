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
      {"overview, its budgets", {{"budgets?use=full&sort=-used&limit=3"}}},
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
      {"budgets/NAME", {{"policy"}, {"budgets?budget=each-user&sort=-used&limit=50"}}},
      {"policy", {{"policy", "harnesses"}}},
  };
}

std::vector<ConsolePage> FleetPages(const ConsoleSubjects& subjects) {
  const std::string group = "directory/groups/" + subjects.group;
  return {
      {"fleet", {{"summary", "fleet?limit=50"}}},
      {"fleet, searched", {{"summary", "fleet?limit=50&q=laptop&sort=-lastSeen"}}},
      {"fleet, enrolled", {{"summary", "devices?state=active&limit=50"}}},
      {"devices/ID", {{"devices/" + subjects.device + "?posture=true"}}},
      {"users", {{"users?limit=50"}, {"directory"}}},
      {"users/ID",
       {{"users/" + subjects.user + "?posture=true"}, {"budgets?key=user:" + subjects.user}}},
      {"directory", {{"directory", "directory/users?sort=userName&limit=50"}}},
      {"directory, groups", {{"directory", "directory/groups?sort=displayName&limit=50"}}},
      {"directory/GROUP", {{group, group + "/members?sort=userName&limit=50"}}},
      {"revocations", {{"revocations"}}},
      {"tokens", {{"service-tokens"}}},
      {"the search box", {{"search?q=user-1"}}},
  };
}

std::vector<ConsolePage> ResourcePages(const ConsoleSubjects& subjects) {
  const std::string resource = "/api/hyperfleet/v1/resources/" + subjects.cluster;
  const std::string clusters =
      "/api/hyperfleet/v1/clusters?size=50&cursor=+&order=name+asc"
      "&fields=name,generation,updated_time,deleted_time,status.conditions";
  const std::vector<std::string> history = {"kinds", resource + "/history?limit=20"};
  const std::string search = "search=name+ilike+'%25777%25'";
  const std::string waits = "pending-resources?search=id+%3D+'" + subjects.cluster + "'";
  const std::vector<std::string> present = {resource, waits};
  // The points rise, so none is rewound from a cached one. The middle is the slowest.
  const auto as_of = [&subjects](std::size_t percent) {
    const std::size_t span = subjects.last_tx - subjects.tx_before_clusters;
    return absl::StrFormat("as_of=%d", subjects.tx_before_clusters + (span * percent / 100));
  };
  return {
      {"resources", {{"kinds"}, {clusters}, {waits}}},
      {"resources, searched", {{"kinds"}, {"kinds?" + search}, {clusters + "&" + search}, {waits}}},
      {"resources, failed", {{"kinds"}, {"pending-resources?kind=Cluster&failed=true&limit=50"}}},
      {"resources, removed",
       {{"kinds"}, {"/api/hyperfleet/v1/resources/removed?kind=Cluster&limit=50"}}},
      {"resources/ID", {history, present, {resource + "/statuses?size=100"}}},
      {"resources at 48 %", {{"kinds"}, {clusters + "&" + as_of(48)}}},
      {"resources/ID at 52 %",
       {history,
        present,
        {resource + "?" + as_of(52)},
        {resource + "/statuses?size=100&" + as_of(52)}}},
      {"resources at 99 %", {{"kinds"}, {clusters + "&" + as_of(99)}}},
  };
}

std::vector<ConsolePage> JournalPages(const ConsoleSubjects& subjects) {
  const std::string reports = "streams/reports/records?below_floor=true&from=";
  return {
      {"audit", {{"audit?limit=200"}}},
      {"audit, searched", {{"audit?limit=200&verb=create&about=" + subjects.cluster_name}}},
      {"sinks", {{"audit/sinks"}}},
      {"replicas", {{"replicas"}}},
      {"streams", {{"streams"}}},
      {"streams/NAME",
       {{reports + "9007199254740991&limit=1"},
        {absl::StrFormat("%s%d&limit=50", reports, subjects.reports_head - 49)}}},
      {"transactions/TX", {{absl::StrFormat("transactions/%d", subjects.last_tx / 2)}}},
  };
}

}  // namespace

std::vector<ConsolePage> ConsolePages(const ConsoleSubjects& subjects) {
  std::vector<ConsolePage> pages;
  for (const auto& group :
       {PolicyPages(), FleetPages(subjects), ResourcePages(subjects), JournalPages(subjects)}) {
    pages.insert(pages.end(), group.begin(), group.end());
  }
  for (ConsolePage& page : pages) {
    page.steps.front().emplace_back("summary");
    page.steps.insert(page.steps.begin(), {"me"});
  }
  return pages;
}

}  // namespace bench
