// The benchmarks of a fleet share these functions. Each one ends the program on an error.

#pragma once

#include <optional>

#include "tests/support/halo_server.h"

namespace bench {

// The sentinel wakes the adapters of every resource once in such a period.
inline constexpr std::chrono::minutes kResyncPeriod(30);
inline constexpr std::size_t kResyncsPerDay = std::chrono::days(1) / kResyncPeriod;
inline constexpr double kMaxReportBytes = 460;  // A repeated report may store this much.
inline constexpr char kResourceApi[] = "/api/hyperfleet/v1/";
inline const std::vector<const char*> kClusterAdapters = {"validation", "dns", "pullsecret",
                                                          "hypershift"};

// Returns the body of a create, in which NAME stands for the unique part of the name.
std::string LoadPayload(const char* kind, int default_fields);
std::string WithName(const std::string& payload, std::size_t number);
std::string IdOfResource(const std::string& document);
std::string ReportBody(const char* adapter, const std::string& id, bool is_available);

// Counts Halo's tables and their indexes, but neither Postgres' catalog nor its write-ahead log.
double StoredBytes(const std::string& database_url);
double ResidentBytes(support::HaloServer& server);

void PrintResultHeader();
// Prints the median and the range of the values, and whether the median is at most `must`.
void PrintResult(const std::string& work, const std::vector<double>& values, const char* unit,
                 std::optional<double> must = {});

}  // namespace bench
