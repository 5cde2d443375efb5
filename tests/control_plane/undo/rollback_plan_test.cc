// What happens to a resource between the plan of its restore and the commit.

#include "api/resources/rollback_plan.h"

#include "api/dispatch/commit.h"
#include "api/resources/resource_mutation.h"
#include "engine/memory/memory.h"
#include "projections/all.h"
#include "projections/resources/rollback.h"
#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

using projections::RuleContext;

class UndoRollbackPlanTest : public testing::Test {
 protected:
  static std::unique_ptr<api::Store> OpenStore(engine::Engine& engine) {
    return Must(api::Store::Open(engine, projections::MainProjections(),
                                 projections::AuditProjections(), {}));
  }

  // Returns the refusal, if there is one.
  std::string Run(const std::function<projections::Judgement(const RuleContext&)>& rule,
                  api::RollbackPlan* plan = nullptr) {
    std::string refusal;
    const auto propose = [&](const engine::DecideContext& context) {
      Must(plan == nullptr ? absl::OkStatus() : plan->Follow(context.view));
      projections::Judgement judgement = rule(Must(api::RulesOf(catalog_.of_file(), "", context)));
      refusal = judgement.refusal ? judgement.refusal->detail : "";
      return std::move(judgement.proposal);
    };
    Must(api::Commit(store_->committer(), propose, engine::Deadline::Infinite()));
    return refusal;
  }

  void Delete() {
    Run([](const RuleContext& rules) { return JudgeDelete({{"id", "", ""}, {}, "ann"}, rules); });
  }

  // Creates and deletes a resource, which takes the positions 1 and 2.
  void CreateAndDelete(const std::string& kind) {
    Run([&](const RuleContext& rules) {
      return JudgeCreate({"id", kind, "name", "", "{}", {}, {}, {}, "ann"}, rules);
    });
    const engine::ViewPtr view = store_->main().Last();
    earlier_ = Must(engine::ImageIn<projections::ResourcesImage>(*view))->Find("id")->payload();
    Delete();
  }

  api::RollbackPlan Plan() {
    return {api_, *store_->main().Last(), {{"id", earlier_, engine::Position{2}, 2}}};
  }

  std::string Restore(api::RollbackPlan& plan) {
    return Run([&](const RuleContext& rules) { return JudgeRollback({{&plan.steps()[0]}}, rules); },
               &plan);
  }

  const std::unique_ptr<engine::Engine> engine_ = engine::memory::Open(schemas::Streams());
  const std::unique_ptr<api::Store> store_ = OpenStore(*engine_);
  const api::TenantOptions tenants_;
  api::KindCatalog catalog_{*store_, {projections::Registry::Stock()}};
  api::Workers workers_{1, 1};
  const api::ResourceApi api_{*store_, catalog_, tenants_, workers_};
  engine::Payload earlier_;
};

TEST_F(UndoRollbackPlanTest, AResourceThatCameAndWentAgainIsNotRestoredFromTheOldPlan) {
  CreateAndDelete("Channel");
  api::RollbackPlan first = Plan();
  api::RollbackPlan second = Plan();
  api::RollbackPlan third = Plan();
  EXPECT_EQ(Restore(first), "");
  Delete();
  EXPECT_EQ(Restore(second), "it was changed meanwhile");
  Must(third.CatchUp(engine::Deadline::Infinite()));
  EXPECT_TRUE(third.steps()[0].is_outdated);
}

TEST_F(UndoRollbackPlanTest, TheEndOfTheFinalizationDoesNotDefeatARestore) {
  CreateAndDelete("Cluster");
  api::RollbackPlan plan = Plan();
  for (const std::string& adapter :
       catalog_.of_file().registry.FindKind("Cluster")->required_adapters) {
    projections::ReportRequest report{{"id", "", ""}, {}, adapter, 2};
    for (const char* type : {"Available", "Applied", "Health", "Finalized"}) {
      report.conditions.push_back({type, schemas::ConditionStatus::kTrue, {}, {}, {}});
    }
    report.data = "{}";
    EXPECT_EQ(Run([&](const RuleContext& rules) { return JudgeReport(report, rules); }), "");
  }
  EXPECT_EQ(Restore(plan), "");
  EXPECT_EQ(plan.steps()[0].last, engine::Position{3});
}

}  // namespace
}  // namespace undo_cases
