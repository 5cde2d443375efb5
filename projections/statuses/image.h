// StatusesImage: what adapters reported and the conditions that follow from it, at one position of
// the stream `statuses`, ready to be asked.
//
//   const auto image = view.Get<StatusesImage>();
//   const StatusEntry* status = (*image)->Find(cluster_id);
//   for (const ReportEntry* report : (*image)->Reports(cluster_id)) { ... }
//   for (const StatusEntry* stale : (*image)->WithCondition("Reconciled", kTrue, hour_ago)) { ... }
//
// How it is kept: projections/resources/README.md.

#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "engine/base/clock.h"
#include "engine/state/view.h"
#include "projections/keyed/image.h"
#include "projections/statuses/stream.h"
#include "schemas/streams.h"

namespace projections {

// The resources that have some condition, the one that was updated longest ago first. Valid while
// the image it came from lives.
class ConditionRange {
  using Inner = engine::TreeSnapshot<ConditionKey, ByCondition>::Iterator;

 public:
  class Iterator {
   public:
    using value_type = const StatusEntry*;
    using difference_type = std::ptrdiff_t;

    Iterator() = default;
    explicit Iterator(Inner at) : at_(at) {}
    const StatusEntry* operator*() const { return at_->entry; }
    Iterator& operator++() {
      ++at_;
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++at_;
      return before;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.at_ == b.at_; }

   private:
    friend class ConditionRange;
    Inner at_;
  };

  ConditionRange(Inner begin, Inner end) : begin_(begin), end_(end) {}

  std::size_t size() const { return end_.at_.rank() - begin_.at_.rank(); }  // O(1).
  Iterator begin() const { return begin_; }
  Iterator end() const { return end_; }

 private:
  Iterator begin_;
  Iterator end_;
};

// Immutable, so thread-safe; never blocks. Entries live as long as the image.
class StatusesImage final : public KeyedImage<StatusStream> {
 public:
  static constexpr engine::StreamId kStream = schemas::kStatusesStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  std::unique_ptr<engine::Projection> Fork() const override;

  // The conditions of a resource. Null when none were ever written, or the resource is gone.
  const StatusEntry* Find(std::string_view id) const { return Lookup<StatusTable>(id); }

  // Null when that adapter never reported about the resource.
  const ReportEntry* FindReport(std::string_view resource_id, std::string_view adapter) const;

  // All reports about a resource, by adapter.
  std::vector<const ReportEntry*> Reports(std::string_view resource_id) const;

  // Null when no report about the resource has that position any more.
  const ReportEntry* FindReportAt(std::string_view resource_id, engine::Position position) const;

  // The entries above already have the times of these renewals. `adapter` is as in RenewalKey.
  const RenewalEntry* FindRenewal(std::string_view resource_id,
                                  std::string_view adapter = {}) const;
  std::vector<const RenewalEntry*> Renewals(std::string_view resource_id) const;

  // Returns a position that rises whenever the conditions or their times change; kBeforeFirst for
  // null.
  engine::Position VersionOf(const StatusEntry* status) const;

  // The resources whose condition `type` has that status; with `before`, only those where it was
  // last updated before that time.
  ConditionRange WithCondition(std::string_view type, schemas::ConditionStatus status) const;
  ConditionRange WithCondition(std::string_view type, schemas::ConditionStatus status,
                               engine::Timestamp before) const;

  // Everything, by resource (and adapter).
  std::vector<const StatusEntry*> AllConditions() const;
  std::vector<const ReportEntry*> AllReports() const;

  // How many resources have conditions, and how many reports there are.
  std::size_t size() const { return tree<ByStatusId>().size(); }
  std::size_t reports() const { return tree<ByReport>().size(); }
};

}  // namespace projections
