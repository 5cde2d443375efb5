// The requests with which the console loads each of its pages.

#pragma once

#include <string>
#include <vector>

namespace bench {

// Paths without a leading slash are below /api/v1.
struct ConsolePage {
  std::string name;
  // The requests of one step go out together, and a step waits for the one before it.
  std::vector<std::vector<std::string>> steps;
};

// The pages of one device, user, group or cluster show these.
struct ConsoleSubjects {
  std::string device;
  std::string user;
  std::string group;
  std::string cluster;
  std::string cluster_name;
  std::size_t reports_head = 0;
  std::size_t tx_before_clusters = 0;
  std::size_t last_tx = 0;
};

// Each page is opened afresh, so it also reads `me` and the menu's `summary`.
std::vector<ConsolePage> ConsolePages(const ConsoleSubjects& subjects);

}  // namespace bench
