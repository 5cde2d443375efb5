#include "api/server/maintenance/order_time.h"

#include "engine/base/logging.h"

namespace api {

OrderTimeMonitor::OrderTimeMonitor(const engine::Follower& follower, const engine::ClockSkew& skew)
    : follower_(follower),
      skew_(skew),
      ticker_("order-time", std::chrono::seconds(1), [this] { Check(); }) {}

double OrderTimeMonitor::SecondsAhead() const {
  const engine::Timestamp newest = follower_.view()->at;
  const auto micros = static_cast<double>(newest.micros - engine::SystemClock().Now().micros);
  const double seconds = micros / 1e6 - skew_.seconds().value_or(0);
  return seconds > 1 ? seconds : 0;
}

void OrderTimeMonitor::Check() {
  if (!skew_.seconds() || (quiet_until_ && !quiet_until_->HasPassed())) {
    return;
  }
  if (const double seconds = SecondsAhead(); seconds > 0) {
    engine::Log(
        engine::Severity::kWarning,
        "the newest row lies in the future: the store's clock was ahead or is behind",
        {{"seconds", seconds}, {"row_time", engine::FormatTimestamp(follower_.view()->at)}});
    quiet_until_ = engine::Deadline::After(std::chrono::minutes(1));
  }
}

}  // namespace api
