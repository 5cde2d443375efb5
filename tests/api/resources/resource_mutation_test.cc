#include "api/resources/resource_mutation.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <gtest/gtest.h>

#include "tests/api/dispatch/hooked_engine.h"

namespace api {
namespace {

// A patch that is validated in its commit is decided by a temporary mutation, which has its own
// copy of the ResourceApi.
TEST(DecisionOfTest, ACommitIsCountedAfterTheMutationThatDecidedItIsGone) {
  dispatch_test::HookedEngine engine;
  const std::unique_ptr<Store> store =
      Store::Open(engine, projections::MainProjections(), projections::AuditProjections(), {})
          .value();
  KindCatalog catalog(*store, Kinds{projections::Registry::Create({}).value()});
  const TenantOptions tenants;
  Workers validators(1, 1);
  std::optional api(ResourceApi{*store, catalog, tenants, validators});
  const std::weak_ptr<Reconciliations> counts = api->reconciliations;
  projections::Judgement judgement;
  judgement.reconciliations = {{"Cluster"}};

  const Decision decision = DecisionOf(*api, Call{}, std::move(judgement), "id", 200);
  api.reset();
  ASSERT_FALSE(counts.expired());
  decision.committed(engine::Tx::kBeforeFirst);

  Samples samples;
  counts.lock()->AddSamples(*store->main().Last(), std::chrono::minutes(10), samples);
  EXPECT_EQ(samples.at(0).name, "hyperfleet_api_reconciliation_started_total");
  EXPECT_EQ(samples.at(0).value, 1);
}

}  // namespace
}  // namespace api
