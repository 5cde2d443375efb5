#include "engine/state/view_publisher.h"

#include <gmock/gmock.h>

#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

class ViewPublisherTest : public testing::Test {
 protected:
  static constexpr StreamId kNamed{1};
  static constexpr StreamId kUnnamed{2};

  ViewPublisherTest() { publisher_.SetStreamsToWithhold({kNamed}); }

  void Publish() {
    View view;
    view.streams.emplace_back().stream = kNamed;
    view.streams.emplace_back().stream = kUnnamed;
    publisher_.Publish(std::move(view));
  }
  absl::Status Health(StreamId stream) const { return publisher_.view()->Find(stream)->health; }

  ViewPublisher publisher_;
};

TEST_F(ViewPublisherTest, WithholdsTheNamedStreamsFromReadersUntilTheLastRelease) {
  publisher_.Withhold();
  publisher_.Withhold();
  publisher_.Release();
  Publish();
  EXPECT_EQ(Health(kNamed), RecoveringError());
  EXPECT_OK(Health(kUnnamed));
  EXPECT_OK(publisher_.ViewForWriters()->Whole());
  EXPECT_TRUE(publisher_.ViewForWriters()->is_recovering);

  publisher_.Release();
  Publish();
  EXPECT_OK(Health(kNamed));
  EXPECT_EQ(publisher_.view(), publisher_.ViewForWriters()) << "the view is not copied";
}

TEST_F(ViewPublisherTest, ARefusalWithholdsEveryStreamFromReadersAndTheObserver) {
  ViewPtr observed;
  publisher_.SetObserver([&](const ViewPtr& view) {
    EXPECT_EQ(view, publisher_.view());
    observed = view;
  });
  publisher_.SetStoreCheck([](const View&) { return absl::UnavailableError("another store"); });
  Publish();
  EXPECT_EQ(Health(kNamed), absl::UnavailableError("another store"));
  EXPECT_EQ(Health(kUnnamed), Health(kNamed));
  EXPECT_EQ(observed, publisher_.view());
  EXPECT_EQ(publisher_.ViewForWriters()->refusal, Health(kNamed));
}

TEST_F(ViewPublisherTest, ALostHistoryNeedsNoRecoveryIfItWasRefusedOrNoStreamIsNamed) {
  View refused;
  refused.refusal = absl::UnavailableError("another store");
  publisher_.WithholdForLostHistory(refused);
  publisher_.SetStreamsToWithhold({});
  publisher_.WithholdForLostHistory(View());
  Publish();
  EXPECT_FALSE(publisher_.view()->is_recovering);
}

}  // namespace
}  // namespace engine::inline libhalo
