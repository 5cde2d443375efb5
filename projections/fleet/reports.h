// Reports: the newest report of each host, and where its earlier ones are in the journal.
//
// The shared fold of keyed streams would keep all 50 reports of a host in memory, so this stream
// has a fold of its own.

#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "schemas/fleet_generated.h"
#include "schemas/streams.h"

namespace projections {

inline constexpr std::size_t kReportsKept = 50;
inline constexpr std::string_view kDeviceHostPrefix = "device:";

// Returns the key of a host's report, which is that of its slot.
std::string ReportKey(std::string_view host, std::uint64_t number);

// table() is the newest report.
struct HostEntry : KeyedEntry<schemas::HostReport> {
  using KeyedEntry::KeyedEntry;

  // The position of report n is in slot n modulo kReportsKept.
  std::array<engine::Position, kReportsKept> slots = {};
};

// Immutable, so thread-safe; never blocks.
class Reports final : public engine::ProjectionImage {
 public:
  static constexpr engine::StreamId kStream = schemas::kReportsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
  using Tree = OrderedTree<ByRecordKey<HostEntry>>;

  Reports(Tree::Snapshots hosts, std::uint64_t digest)
      : hosts_(std::move(hosts)), digest_(digest) {}

  std::uint64_t StateDigest() const override { return digest_; }
  absl::Status Save(const engine::StatePartSink& sink) const override;

  // Returns the newest report of each host, sorted by `host`.
  std::vector<const schemas::HostReport*> Newest() const;
  // These return null if the host has never reported.
  const HostEntry* Find(std::string_view host) const;
  const HostEntry* OfDevice(std::string_view id) const;

 private:
  Tree::Snapshots hosts_;
  std::uint64_t digest_;
};

std::unique_ptr<engine::Projection> MakeReportsProjection();

// The members are those of schemas::HostReport.
struct NewReport {
  struct Versions {
    std::string want, installed;
  };
  std::string host, time, hostname, user, ring, digest, last_error, error_code, experiment, variant;
  std::map<std::string, Versions> harnesses;
  std::vector<std::string> drift;
  bool killed = false;
};
engine::RecordDraft DraftHostReport(const Reports& reports, const NewReport& report,
                                    engine::Timestamp received_at, engine::Footprint& footprint);

}  // namespace projections
