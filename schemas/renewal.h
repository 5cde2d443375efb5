// Renewal: the content of a StatusRenewal record. docs/reference/formats/records.md describes its
// bytes.
//
// Pure functions; thread-safe, never block.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "schemas/codec.h"

namespace schemas {

// It replaces the last renewal of its key, so it repeats the times of that one which still count.
struct Renewal {
  struct Report {
    engine::Position position = {};
    std::int64_t last_report_time = 0;
    friend bool operator==(const Report&, const Report&) = default;
  };

  // The record changes the first report's time, the conditions' times, or both.
  bool renews_report = false;
  bool renews_conditions = false;
  std::vector<Report> reports = {};
  // kBeforeFirst if there are no times of conditions.
  engine::Position conditions = engine::Position::kBeforeFirst;
  std::vector<std::int64_t> last_updated_times = {};

  friend bool operator==(const Renewal&, const Renewal&) = default;
};

std::string PackRenewal(const Renewal& renewal);
// Fails with kDataLoss if the bytes are no renewal.
absl::StatusOr<Renewal> UnpackRenewal(std::string_view packed);

// Returns the payload of a record.
std::string EncodeRenewal(std::string_view packed);
std::string_view PackedIn(const StatusRenewal& table);
// Fails as DecodeAs and UnpackRenewal do.
absl::StatusOr<Renewal> DecodeRenewal(const engine::Payload& payload);

// Returns the object that tools show.
std::string RenewalJson(const Renewal& renewal);

}  // namespace schemas
