// DelayClock tells the time for the delays of deletions, and a number for the store's present
// period. A period ends whenever the store may have lost a cancellation that no replica has seen.

#pragma once

#include "api/replica/store.h"
#include "projections/resources/rules.h"

namespace api {

// Thread-safe.
class DelayClock {
 public:
  // Asks the store, and blocks. Fails as engine::TrustedClock does, and with kUnavailable until
  // somebody has vouched for the database's present timeline.
  absl::StatusOr<projections::DelayStart> Read(Store& store);

  // Goes on from the last reading by the boot clock, so a jump of a clock does not change it. The
  // period is 0 if the last reading has failed, or is of another incarnation. Never blocks.
  projections::DelayStart Estimate(Store& store) const;

 private:
  struct Reading {
    std::int64_t offset_micros;  // This is the trusted time less the boot time.
    engine::Life life;
    std::uint64_t period;
  };

  static absl::StatusOr<Reading> Ask(Store& store);

  mutable engine::Mutex mutex_;
  std::optional<Reading> last_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
