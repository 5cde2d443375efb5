// These tests check what a change of a kind conflicts with, on a store in this process.

#include "api/admin/kinds/change.h"

#include "api/dispatch/commit.h"
#include "api/resources/resource_mutation.h"
#include "api/spec_schema/kind_definition.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/control_plane/kinds/fixture.h"

namespace plane::kind_cases {
namespace {

class KindChangeTest : public testing::Test {
 protected:
  absl::Status Commit(const api::Proposer& propose) {
    return api::Commit(store_->committer(), propose, engine::Deadline::Infinite());
  }
  absl::Status Apply(const api::KindChange& change) {
    return Commit(std::bind_front(&api::KindChange::Propose, change, "ann"));
  }
  api::KindChange Prepare(const api::KindDefinition* definition) {
    return Must(api::KindChange::Prepare(catalog_, *store_->main().Last(), "Database", definition));
  }

  dispatch_test::HookedEngine engine_;
  const std::unique_ptr<api::Store> store_ = Must(api::Store::Open(
      engine_, projections::MainProjections(), projections::AuditProjections(), {}));
  api::KindCatalog catalog_{*store_, {projections::Registry::Stock()}};
  const api::KindDefinition database_ = Must(api::KindDefinition::Parse(Database(MaxSize(1))));
};

TEST_F(KindChangeTest, NeedsTheKindsThatItWasCheckedAgainst) {
  const api::KindChange change = Prepare(&database_);
  Must(Apply(change));
  EXPECT_EQ(Apply(change), api::PrepareAgainError());
  EXPECT_NE(catalog_.NewestNames()->registry.FindPlural("databases"), nullptr);
}

TEST_F(KindChangeTest, ADeletionAndACreateConflictInEitherOrder) {
  Must(Apply(Prepare(&database_)));
  const engine::ViewPtr view = store_->main().Last();
  const api::KindsPtr kinds = Must(catalog_.Load(*view));
  engine::Footprint deletion;
  engine::Footprint create;
  Must(Prepare(nullptr).Propose("ann", {*view, view->at, deletion}));
  JudgeCreate({"id", "Database", "main", "", "{}", {}, {}, {}, "ann"},
              Must(api::RulesOf(*kinds, "", {*view, view->at, create})));
  for (const auto& [first, second] : {std::pair(deletion, create), std::pair(create, deletion)}) {
    engine::ChangedFacts changed;
    changed.Add(first);
    EXPECT_TRUE(changed.Touch(second));
  }
}

TEST_F(KindChangeTest, SpecsOfAKindWithRulesAreValidatedOnWorkers) {
  api::Workers validators(1, 1);
  const api::TenantOptions tenants;
  api::Call call{dispatch_test::MakeRequest("POST", kDatabases), {}};
  call.kinds = std::make_shared<api::Kinds>(
      Must(catalog_.WithChange(*store_->main().Last(), "Database", &database_)));
  std::vector<std::string> slow;
  for (const api::ResourceOperation& operation : api::ResourceOperations(call.kinds->registry)) {
    const api::Route route = RouteOf({*store_, catalog_, tenants, validators}, operation);
    const auto* mutate = std::get_if<api::Mutate>(&route.action);
    if (mutate != nullptr && mutate->pool && mutate->pool(call) == &validators) {
      slow.push_back(operation.pattern.substr(std::string_view("/api/hyperfleet/v1/").size()));
    }
  }
  EXPECT_THAT(slow,
              testing::ElementsAre("resources", "resources/{id}", "databases", "databases/{id}"));
}

}  // namespace
}  // namespace plane::kind_cases
