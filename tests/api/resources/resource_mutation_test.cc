#include "api/resources/resource_mutation.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "api/resources/spec_check.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/projections/resources/store.h"

namespace api {
namespace {

class ResourceMutationTest : public testing::Test {
 protected:
  // Decides the mutation as the committer does, on a view of the state in `resources_`.
  absl::StatusOr<Decision> Decide(const ResourceMutation& mutation, const Call& call) {
    engine::View view = *store_->main().Last();
    for (engine::StreamView& stream : view.streams) {
      if (stream.stream == projections::ResourcesImage::kStream) {
        stream.image = resources_.image();
      } else if (stream.stream == projections::StatusesImage::kStream) {
        stream.image = resources_.statuses();
      }
    }
    engine::Footprint footprint;
    return mutation(call, {view, resources_.now(), footprint});
  }

  dispatch_test::HookedEngine engine_;
  const std::unique_ptr<Store> store_ =
      Store::Open(engine_, projections::MainProjections(), projections::AuditProjections(), {})
          .value();
  KindCatalog catalog_{*store_, Kinds{projections::Registry::Create({}).value()}};
  const TenantOptions tenants_;
  Workers validators_{1, 1};
  std::optional<ResourceApi> api_ = ResourceApi{*store_, catalog_, tenants_, validators_};
  projections::TestStore resources_;
};

TEST_F(ResourceMutationTest, OnlyTheThirdTryOfAnOvertakenPatchIsValidatedInItsCommit) {
  Kinds kinds{resources_.registry()};
  kinds.schemas.Set("Cluster", "ClusterSpec",
                    SpecSchema::Compile(boost::json::object(), true).value());
  Call call;
  call.kinds = std::make_shared<const Kinds>(std::move(kinds));
  const std::string id = resources_.Add("Cluster", "main");
  const projections::PatchRequest patch{{id, {}, {}}, {}, R"({"size":3})", {}, "bob"};
  std::string validated_against;
  const auto validate = [&](const Call&, const projections::ResourceEntry& stored) -> Prepared {
    validated_against = SpecOf(&stored);
    return ResourceMutation{*api_, patch, validated_against};
  };
  const ResourceMutation overtaken{*api_, patch, "{}", validate};
  ASSERT_FALSE(resources_.PatchSpec(id, R"({"size":2})").refusal);

  for (; call.retries < 2; ++call.retries) {
    EXPECT_EQ(Decide(overtaken, call).status(), PrepareAgainError());
  }
  EXPECT_EQ(validated_against, "");

  ASSERT_OK_AND_ASSIGN(const Decision decision, Decide(overtaken, call));
  EXPECT_EQ(validated_against, R"({"size":2})");
  resources_.Commit(decision.proposal);
  EXPECT_EQ(SpecOf(resources_.Find(id)), R"({"size":3})");
}

// A patch that is validated in its commit is decided by a temporary mutation, which has its own
// copy of the ResourceApi.
TEST_F(ResourceMutationTest, ACommitIsCountedAfterTheMutationThatDecidedItIsGone) {
  const std::weak_ptr<Reconciliations> counts = api_->reconciliations;
  projections::Judgement judgement;
  judgement.reconciliations = {{"Cluster"}};

  const Decision decision = DecisionOf(*api_, Call{}, std::move(judgement), "id", 200);
  api_.reset();
  ASSERT_FALSE(counts.expired());
  decision.committed(engine::Tx::kBeforeFirst);

  Samples samples;
  counts.lock()->AddSamples(*store_->main().Last(), std::chrono::minutes(10), samples);
  EXPECT_EQ(samples.at(0).name, "hyperfleet_api_reconciliation_started_total");
  EXPECT_EQ(samples.at(0).value, 1);
}

}  // namespace
}  // namespace api
