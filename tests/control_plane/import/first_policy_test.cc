// The first policy of a store whose data comes from Halos.

#include <cstdlib>
#include <filesystem>

#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

constexpr char kBudgetWithoutAction[] =
    "budgets: [{name: daily, scope: org, window: day, limitUSD: 1}]\nupstreams:";

class FirstPolicyTest : public Importing {
 protected:
  void SetUp() override {
    Importing::SetUp();
    WriteExample();
    Replace("policy/policy.yaml", "upstreams:", kBudgetWithoutAction);
  }

  std::string ImportInto(const std::string& dir) const {
    return Outcome({.argv = {support::Program("halo-server"), "import", "--from-data-dir",
                             PathOf("source"), "--data-dir", dir}});
  }

  // Returns why the server does not start, or else `started`.
  std::string TryToStart() {
    try {
      Start();
      return "started";
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  }
};
ON_BOTH_STORES(FirstPolicyTest);

TEST_P(FirstPolicyTest, ItMustHaveNoErrorAndLaterOnesMay) {
  ASSERT_THAT(Import(), testing::StartsWith("0 "));
  Replace("policy/halos.yaml", "identity:", "identity:\n  groupsOverage: graph");
  EXPECT_THAT(TryToStart(),
              testing::AllOf(HasSubstr("comes from Halos"), HasSubstr("gateway.budgets[0].action"),
                             HasSubstr("identity.groupsOverage")));
  Replace("policy/halos.yaml", "graph", "deny");
  // A policy that cannot be loaded, or none at all, does not lift the demand.
  Write("policy/broken.yaml", "kind: Ring\nname: [");
  EXPECT_THAT(TryToStart(), HasSubstr("broken.yaml"));
  Write("policy/broken.yaml", "");
  Must(support::HaloServer::Start(*store)).reset();
  EXPECT_THAT(TryToStart(), HasSubstr("gateway.budgets[0].action"));

  Replace("policy/policy.yaml", "limitUSD: 1", "limitUSD: 1, action: warn");
  ASSERT_EQ(TryToStart(), "started");
  EXPECT_EQ(a().Get("/api/v1/policy").At("/gateway/budgets/0/action"), "warn");
  Replace("policy/policy.yaml", ", action: warn", "");
  ASSERT_EQ(TryToStart(), "started");
  EXPECT_EQ(a().Get("/api/v1/policy").At("/gateway/budgets/0/action"), "enforce");
}

TEST_P(FirstPolicyTest, AMoveBeforeTheFirstStartKeepsTheDemand) {
  ASSERT_THAT(ImportInto(PathOf("own")), testing::StartsWith("0 "));
  ASSERT_THAT(Import({"--from-data-dir", PathOf("own")}), testing::StartsWith("0 "));
  EXPECT_THAT(TryToStart(), HasSubstr("comes from Halos"));
}

TEST_P(FirstPolicyTest, AMoveAfterTheFirstStartDemandsNothing) {
  const auto own = Must(support::TestStore::OnFiles());
  std::filesystem::remove_all(own->data_dir());
  ASSERT_THAT(ImportInto(own->data_dir()), testing::StartsWith("0 "));
  Replace("policy/policy.yaml", "limitUSD: 1", "limitUSD: 1, action: warn");
  Must(support::HaloServer::Start(*own, {"--policy-dir", PathOf("policy")})).reset();
  Replace("policy/policy.yaml", ", action: warn", "");
  ASSERT_THAT(Import({"--from-data-dir", own->data_dir()}), testing::StartsWith("0 "));
  EXPECT_EQ(TryToStart(), "started");
}

TEST_P(ImportToFilesTest, EachExamplePolicyOfHalosIsServedAfterAnImport) {
  const char* const data = std::getenv("HALO_TEST_DATA");
  const std::string releases =
      std::string(data != nullptr ? data : HALO_SOURCE_ROOT "/../shared/data") + "/policies/halos/";
  if (!std::filesystem::exists(releases)) {
    GTEST_SKIP() << "The example policies are not here.";
  }
  WriteExample();
  int served = 0;
  for (const char* release : {"v0.4.0", "v0.8.1"}) {
    for (const auto& example : std::filesystem::directory_iterator(releases + release)) {
      SCOPED_TRACE(example.path());
      a() = {};
      std::filesystem::remove_all(store->data_dir());
      ASSERT_THAT(Import(), testing::StartsWith("0 "));
      flags["policy-dir"] = example.path();
      Start();
      EXPECT_THAT(a().Get("/api/v1/policy").At("/issues"), Not(HasSubstr(R"("error")")));
      for (const char* path : {"policy", "me", "experiments", "rollouts", "toggles"}) {
        EXPECT_EQ(a().Get(std::string("/api/v1/") + path).status, 200) << path;
      }
      ++served;
    }
  }
  EXPECT_EQ(served, 19);
}

}  // namespace
}  // namespace plane
