// The readers of Halos' files. Each adds what one file holds to the new store. Halos' database has
// the same JSON in its rows, so they read those too.

#pragma once

#include <set>

#include "api/common/json_fields.h"
#include "api/import/checker.h"
#include "api/import/halos.h"
#include "api/import/journal_builder.h"
#include "api/import/lines.h"

namespace api::importing {

// Halos keeps its incident freeze in the log of kills, under this name.
inline constexpr char kHalosFreezeKey[] = "freeze:incident";
inline constexpr char kHalosServiceTokensFile[] = "service-tokens.jsonl";

struct HalosFile {
  // Calls `take` with each line, and counts it as skipped if it has a fault afterwards. So `take`
  // must read all members first, and keep nothing of a line with a fault.
  absl::Status ReadLines(const std::function<absl::Status(const JsonFields& line)>& take);
  // The same for a log with lines `{"erase": [ids]}`, which `take` does not get. Returns those ids.
  // They stay removed even if a later line has them.
  absl::StatusOr<std::set<std::string>> ReadLinesAndRemovals(
      const std::function<absl::Status(const JsonFields& line)>& take);

  // A log is read by its `lines`. A document is read by its `name` and `text`.
  LineSource lines;
  std::string name;
  std::function<absl::StatusOr<std::string>()> text;
  JournalBuilder& journal;
  engine::LoadSink& sink;
  // The check of an export reads Halo's own approvals back. An import leaves out those of Halos
  // that would not count.
  bool keeps_all_approvals = false;
  std::uint64_t copied = 0;
  std::uint64_t skipped = 0;
  std::uint64_t void_approvals = 0;
};

// Marks the new store, so that no server starts on it with a faulty policy (CheckFirstPolicy).
absl::Status DemandSoundPolicy(engine::LoadSink& sink);

// Adds what the file has skipped and left out to the report.
void ReportLossesOf(const HalosFile& file, const std::string& name, Report& report);

// Halos skips a line that a crash has torn, and a record of another shape. Any other line that
// cannot be read shows that a tool has rewritten the file, and then this fails.
absl::Status CheckSkippedLine(std::string_view line);
// Fails if a log has lines, and none of them is a record.
absl::Status CheckSomeLineRead(std::uint64_t copied, std::uint64_t skipped);

struct HalosAudit {
  std::vector<std::pair<std::string, LineSource>> segments;  // By name, oldest first.
  Covers covers = Covers::kRefuse;
  std::string remedy;               // It says what to do if the oldest entries are missing.
  std::string signing_record = {};  // Halos keeps this JSON beside a chain that it signs.
};
absl::StatusOr<AuditChain> ReadHalosAudit(const HalosAudit& audit, JournalBuilder& journal,
                                          Report& report);

// halos_fleet.cc
absl::Status ReadHalosDevices(HalosFile& file);
absl::Status ReadHalosReports(HalosFile& file);

// halos_people.cc
absl::Status ReadHalosRequests(HalosFile& file);
absl::Status ReadHalosSessions(HalosFile& file);
absl::Status ReadHalosRevocations(HalosFile& file);
absl::Status ReadHalosServiceTokens(HalosFile& file);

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
