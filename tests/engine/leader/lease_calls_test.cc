#include "engine/leader/lease_calls.h"

#include <latch>

#include <gmock/gmock.h>

namespace engine::inline libhalo {
namespace {

// It answers with each term's own token, and holds its first call back.
class HeldLeases final : public Leases {
 public:
  std::vector<absl::StatusOr<LeaseAnswer>> CallForAll(LeaseCall /*call*/,
                                                      std::span<const Fence> terms,
                                                      Duration /*ttl*/,
                                                      Deadline /*deadline*/) override {
    sizes.push_back(terms.size());
    if (sizes.size() == 1) {
      has_begun.count_down();
      may_end.wait();
    }
    std::vector<absl::StatusOr<LeaseAnswer>> answers;
    for (const Fence& term : terms) {
      answers.emplace_back(LeaseAnswer{true, term.token, {}, {}});
    }
    return answers;
  }
  absl::StatusOr<LeaseAnswer> Acquire(const std::string& /*name*/, const std::string& /*holder*/,
                                      Duration /*ttl*/, Deadline /*deadline*/) override {
    return absl::UnimplementedError("alone");
  }
  absl::StatusOr<LeaseAnswer> Renew(const Fence& /*term*/, Duration /*ttl*/,
                                    Deadline /*deadline*/) override {
    return absl::UnimplementedError("alone");
  }
  absl::Status Release(const Fence& /*term*/, Deadline /*deadline*/) override {
    return absl::UnimplementedError("alone");
  }

  std::vector<std::size_t> sizes;
  std::latch has_begun{1};
  std::latch may_end{1};
};

TEST(LeaseCallsTest, CallsOfOneKindThatHaveWaitedGoTogether) {
  HeldLeases leases;
  LeaseCalls calls(leases, std::chrono::seconds(15));
  std::vector<std::uint64_t> answered;
  const auto ask = [&](LeaseCall call, std::uint64_t token) {
    calls.Ask(call, {"lease", "holder", token}, [&, token](const auto& answer) {
      EXPECT_EQ(answer.value().token, token);
      answered.push_back(token);
    });
  };
  ask(LeaseCall::kRenew, 1);
  leases.has_begun.wait();
  ask(LeaseCall::kRenew, 2);
  ask(LeaseCall::kAcquire, 3);
  ask(LeaseCall::kRenew, 4);
  leases.may_end.count_down();
  calls.Finish();
  EXPECT_THAT(leases.sizes, testing::ElementsAre(1, 2, 1));
  EXPECT_THAT(answered, testing::ElementsAre(1, 2, 4, 3));
}

}  // namespace
}  // namespace engine::inline libhalo
