#include "api/policy/teams.h"

#include "api/policy/assign.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

using PolicyTeamsTest = PolicyTest;

TEST_F(PolicyTeamsTest, AFaultyEntryGrantsNothingAndTheOthersHold) {
  for (const std::string entry :
       {"{groups: [g], role: editor, tenant: }", "{groups: [g], role: editor, tenant: {}}",
        "{groups: [g], role: editor, tenant: pay}", "{groups: [g], role: editor, tenant: {team: }}",
        "{groups: [g], role: editor, tenant: {team: [a, b]}}",
        "{groups: [g], role: editor, tennant: {team: pay}}", "{groups: [g], role: editor, kinds: }",
        "{groups: [g], role: editor, kinds: []}", "{groups: [g], role: editor, kinds: [~]}",
        "{groups: [g], role: admin}", "{groups: [g], role: viewer}", "{groups: [g]}",
        "{groups: g, role: editor}", "{groups: [g, ~], role: editor}", "g"}) {
    WriteRoot("identity: {teams: [" + entry +
              ", {groups: [g, 12], role: viewer, tenant: {team: 007}, kinds: [A]}]}");
    EXPECT_THAT(IssuePaths(), testing::HasSubstr("identity.teams[0]")) << entry;
    const Policy& policy = Loaded();
    EXPECT_EQ(policy.Refusal(), nullptr) << entry;
    EXPECT_THAT(GrantsOf(policy, "u", Names{"g"}),
                testing::ElementsAre(Grant{"viewer", {{"team", "007"}}, {"A"}}))
        << entry;
    EXPECT_TRUE(policy.groups.contains("12"));
  }
}

}  // namespace
}  // namespace api::policy
