// The check of the forge at the start.

#include "tests/control_plane/requests/forges_fixture.h"

namespace plane {
namespace {

TEST_P(ForgesTest, GhGetsTheRepositoryThatWasPushedToAndIsCheckedAtTheStart) {
  forge->Clone("a");
  forge->Run(R"(cd a; git remote set-url origin git@git.example.com:acme/policy.git
      git remote add upstream git@git.example.com:public/policy.git; git config ssh.variant simple
      git config core.sshCommand 'f() { ${2%% *} ../remote; }; f')");
  forge->BeforeGh(R"(echo "$GH_REPO" > repository; [ $2 = create ] || exit 1)");
  a() = StartWriter("a", {"GH_REPO=git.example.com/public/policy"});
  ASSERT_EQ(Decide(a(), AskAs("ann")).Said(), "200");
  ASSERT_EQ(forge->Run("sort -u repository"), "git.example.com/acme/policy\n");
  EXPECT_TRUE(Eventually([&] { return HasLogged("with forgeTokenFile Halo needs no gh"); }));
}

}  // namespace
}  // namespace plane
