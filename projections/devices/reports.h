// Reports: the newest report of each host, and where its earlier ones are in the journal.
//
// The shared fold of keyed streams would keep all 50 reports of a host in memory, so this stream
// has a fold of its own. A report that repeats the last one takes no number and no slot: a renewal
// holds the times of several such repeats.

#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "schemas/fleet_generated.h"
#include "schemas/host_renewal.h"
#include "schemas/streams.h"

namespace projections {

inline constexpr std::size_t kReportsKept = 50;
inline constexpr std::size_t kRepeatsInRenewal = 7;
inline constexpr std::size_t kHostRenewalsKept = 8;
static_assert(((kHostRenewalsKept - 1) * kRepeatsInRenewal) + 1 >= kReportsKept);
inline constexpr std::string_view kDeviceHostPrefix = "device:";

// Returns the key of a host's report, which is that of its slot.
std::string ReportKey(std::string_view host, std::uint64_t number);
std::string HostRenewalKey(std::string_view host, std::uint64_t number);

struct HostRenewals {
  // The position of renewal n is in slot n modulo kHostRenewalsKept.
  std::array<engine::Position, kHostRenewalsKept> slots = {};
  engine::Payload newest = {};  // Empty if the host has never repeated a report.
};

// table() is the newest report. If that is a repeat, position() is its renewal's.
struct HostEntry : KeyedEntry<schemas::HostReport> {
  using KeyedEntry::KeyedEntry;

  // The position of report n is in slot n modulo kReportsKept.
  std::array<engine::Position, kReportsKept> slots = {};
  HostRenewals renewals;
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
    friend bool operator==(const Versions&, const Versions&) = default;
  };
  std::string host, time, hostname, user, ring, digest, last_error, error_code, experiment, variant;
  std::map<std::string, Versions> harnesses;
  std::vector<std::string> drift;
  bool killed = false;
  friend bool operator==(const NewReport&, const NewReport&) = default;
};
NewReport FieldsOf(const schemas::HostReport& report);

// Returns the payload that `report` would have with the times of `repeat`.
engine::Payload WithTimesOf(const schemas::HostRepeat& repeat, const schemas::HostReport& report);

// Drafts the whole report. host_renewals.h drafts a repeat.
engine::RecordDraft DraftHostReport(const Reports& reports, const NewReport& report,
                                    engine::Timestamp received_at, engine::Footprint& footprint);

}  // namespace projections
