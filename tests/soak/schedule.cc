#include "tests/soak/schedule.h"

#include <utility>

#include <absl/strings/str_format.h>

namespace soak {

std::string Step::Text() const {
  constexpr const char* kNetworks[] = {"", ", slow network", ", cut commits"};
  return absl::StrFormat("step %d: %s, replica %d, variant %d, %d ms%s", number, fault, replica,
                         variant, duration.count(), kNetworks[static_cast<int>(network)]);
}

LossPlan::LossPlan(const Step& step) {
  int rest = step.variant;
  const auto below = [&rest](int bound) { return std::exchange(rest, rest / bound) % bound; };
  const int count = 1 + below(kReplicas);
  for (int i = 0; i < kReplicas; ++i) {
    (i < count ? witnesses : others).push_back((step.replica + i) % kReplicas);
  }
  denials_of_each_kind = 1 + below(kMostDenialsOfEachKind);
  loses_load = below(3) != 0;
  witnesses_come_late = below(2) == 0 && !others.empty();
  stops_others = below(3) == 0 && !others.empty();
  dismisses = below(2) == 0;
}

std::string LossPlan::Text() const {
  std::string text = absl::StrFormat("loses %d denials of each kind%s; seen by",
                                     denials_of_each_kind, loses_load ? " and the load" : "");
  for (const int replica : witnesses) {
    text += absl::StrFormat(" replica-%d", replica);
  }
  return text + (witnesses_come_late ? ", who come late" : "") +
         (stops_others ? "; the others are stopped" : "");
}

Schedule::Schedule(std::uint64_t seed, std::vector<std::string> faults,
                   std::chrono::milliseconds longest, bool disturbs_network)
    : random_(seed),
      faults_(std::move(faults)),
      longest_(longest),
      disturbs_network_(disturbs_network) {}

Step Schedule::Next() {
  const auto below = [this](std::size_t bound) { return static_cast<int>(random_.Below(bound)); };
  if (round_.empty()) {
    round_ = faults_;
  }
  const auto drawn = round_.begin() + below(round_.size());
  Step step{.number = ++steps_, .fault = *drawn};
  round_.erase(drawn);
  step.replica = below(kReplicas);
  step.variant = below(1000);
  step.duration = longest_ * (20 + below(81)) / 100;
  constexpr Network kDrawn[] = {Network::kSound, Network::kSound, Network::kSlow,
                                Network::kCutsCommits};
  step.network = disturbs_network_ ? kDrawn[below(std::size(kDrawn))] : Network::kSound;
  return step;
}

}  // namespace soak
