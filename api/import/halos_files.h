// The readers of Halos' files. Each adds what one file holds to the new store.

#pragma once

#include "api/common/json_fields.h"
#include "api/import/halos.h"
#include "api/import/journal_builder.h"

namespace api::importing {

// Halos keeps its incident freeze in the log of kills, under this name.
inline constexpr char kHalosFreezeKey[] = "freeze:incident";

struct HalosFile {
  // Calls `take` with each line, and counts it as skipped if it has a fault afterwards. So `take`
  // must read all members first, and keep nothing of a line with a fault.
  absl::Status ReadLines(const std::function<absl::Status(const JsonFields& line)>& take);

  std::string path;
  JournalBuilder& journal;
  engine::LoadSink& sink;
  std::uint64_t copied = 0;
  std::uint64_t skipped = 0;
};

// `segments` are file names, oldest first.
absl::Status ReadHalosAudit(const std::string& dir, const std::vector<std::string>& segments,
                            Covers covers, JournalBuilder& journal, Report& report);

// halos_fleet.cc
absl::Status ReadHalosDevices(HalosFile& file);
absl::Status ReadHalosReports(HalosFile& file);

// halos_people.cc
absl::Status ReadHalosRequests(HalosFile& file);
absl::Status ReadHalosSessions(HalosFile& file);
absl::Status ReadHalosRevocations(HalosFile& file);

// halos_controller.cc
absl::Status ReadHalosKills(HalosFile& file);
absl::Status ReadHalosActions(HalosFile& file);
absl::Status ReadHalosRollout(HalosFile& file);

// halos_reviews.cc
absl::Status ReadHalosApprovals(HalosFile& file);

// halos_governance.cc
absl::Status ReadHalosScim(HalosFile& file);
absl::Status ReadHalosBudgets(HalosFile& file);
absl::Status ReadHalosCursor(HalosFile& file);

}  // namespace api::importing
