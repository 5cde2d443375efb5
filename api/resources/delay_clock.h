// DelayClock tells the time and the store's incarnation for the delays of deletions.

#pragma once

#include "api/replica/store.h"
#include "projections/resources/rules.h"

namespace api {

// Thread-safe.
class DelayClock {
 public:
  // Asks the store, and blocks. Fails as engine::TrustedClock does.
  absl::StatusOr<projections::DelayStart> Read(Store& store);

  // Goes on from the last reading by the boot clock, so a jump of a clock does not change it. The
  // incarnation is 0 if there is no reading or the last one has failed. Never blocks.
  projections::DelayStart Estimate(Store& store) const;

 private:
  mutable engine::Mutex mutex_;
  // This is the trusted time less the boot time.
  std::optional<std::int64_t> offset_micros_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
