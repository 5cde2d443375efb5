// `halo revert`, `halo restore` and `halo undo`.

#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

using testing::ContainsRegex;
using testing::EndsWith;

TEST_P(UndoTest, HaloRevertShowsTheDifferenceAndAsks) {
  Serve();
  const Answer channel = Make("Channel", "stable", nullptr, R"("spec":{"size":1})");
  Write("in.yaml", "{kind: Channel, name: stable, spec: {size: 2}}");
  Sh("halo apply -f in.yaml --reason 'größer: 100%'");
  const std::string preview = "channel/stable would change\n- spec.size: 2\n+ spec.size: 1\n";
  EXPECT_EQ(Sh("halo revert channel stable --dry-run"), "0 " + preview);
  EXPECT_THAT(Sh("halo revert channel stable"),
              StartsWith("2 " + preview + "error: there is no term"));
  EXPECT_THAT(Sh("halo revert channel stab --yes"), StartsWith("1 error: there is no channel"));
  EXPECT_THAT(Sh("echo n | script -qec 'halo revert channel stable' /dev/null"),
              AllOf(StartsWith("1 "), HasSubstr("[y/N]"), HasSubstr("nothing was changed")));
  EXPECT_EQ(Show(channel).At("/generation"), "2");
  EXPECT_THAT(Sh("echo y | script -qec 'halo revert channel stable --reason oops' /dev/null"),
              AllOf(StartsWith("0 "), HasSubstr("channel/stable (org=one) reverted")));
  EXPECT_EQ(Sh("halo revert channel stable --generation 1"), "0 channel/stable unchanged\n");
  EXPECT_THAT(
      Sh("halo history channel stable"),
      ContainsRegex("revert .* 3 +spec.size: 2 -> 1: oops\n.*patch .*-> 2: größer: 100%\n"));
  EXPECT_THAT(Sh("halo revert channel stable --generation 2 --yes -o json"),
              AllOf(StartsWith("0 {"), HasSubstr(R"("result":"reverted")")));
}

TEST_P(UndoTest, HaloRestoreTakesTheNamesOfRemovedResources) {
  Serve();
  const Answer channel = Make("Channel", "stable");
  const Answer version = Make("Version", "v1", &channel);
  Make("Cluster", "prod");
  Sh("halo delete channel stable --reason tidy; halo delete cluster prod");
  EXPECT_THAT(Sh("halo restore channels"), ContainsRegex("\nstable +removed .* alice@example.com"));
  EXPECT_THAT(Sh("halo restore clusters"), ContainsRegex("\nprod +deleting "));
  EXPECT_THAT(Sh("halo history version stable/v1"), HasSubstr("cascaded: tidy"));
  EXPECT_THAT(Sh("halo restore version stable/v1 --yes"), HasSubstr("its owner, Channel"));
  EXPECT_THAT(Sh("halo restore channel stable --dry-run"),
              AllOf(StartsWith("0 channel/stable would be restored\n  deleted at "),
                    HasSubstr("\n+ version/v1\nHalo restores the record")));
  EXPECT_EQ(Show(version).status, 404);
  EXPECT_THAT(Sh("halo restore channel stable --yes"), EndsWith("\nchannel/stable restored\n"));
  EXPECT_EQ(Sh("halo restore channel stable --yes"), "0 channel/stable is not deleted\n");
  EXPECT_THAT(Sh("halo restore cluster/prod --yes"), EndsWith("\ncluster/prod restored\n"));
  EXPECT_THAT(Sh("halo restore channel stab --yes"), StartsWith("1 error: no deleted Channel"));
  EXPECT_THAT(Sh("halo restore channels --yes"), StartsWith("2 error: name one resource"));

  Delete(version);
  Delete(Make("Version", "v1", &channel));
  EXPECT_THAT(Sh("halo restore version v1 --owner stable --yes"),
              AllOf(StartsWith("1 "), HasSubstr("is ambiguous"), HasSubstr(version.At("/id"))));
  EXPECT_THAT(Sh("halo restore version --yes " + version.At("/id")),
              EndsWith("\nversion/stable/v1 restored\n"));
}

TEST_P(UndoTest, HaloUndoShowsItsPlan) {
  Serve();
  const Answer patched = Make("Channel", "patched", nullptr, R"("spec":{"size":1})");
  const Answer shared = Make("Channel", "shared");
  const Answer foreign = Make("Channel", "foreign", nullptr, "", By(plane::kCarol, "two"));
  const std::string undo = "halo undo --actor script --since " + NextTx();
  Patch(patched, R"("spec":{"size":2})", By(kScript));
  Patch(shared, R"("spec":{"size":2})", By(kScript));
  Patch(shared, R"("spec":{"size":3})");
  Delete(foreign, By(kScript, "two"));
  EXPECT_THAT(Sh(undo + " --yes"), StartsWith("2 error: give --reason"));
  EXPECT_THAT(Sh(undo + " --reason r --yes --tenant Org=one"), HasSubstr("ignored --tenant"));
  EXPECT_THAT(
      Sh(undo + " --dry-run"),
      AllOf(StartsWith("0 channel/patched (" + patched.At("/id") +
                       ") would be reverted\n- spec.size: 2\n+ spec.size: 1\nchannel/shared"),
            HasSubstr(") stays: alice@example.com changed it at ")));
  EXPECT_THAT(Sh(undo + " --reason r --yes"),
              AllOf(StartsWith("1 "),
                    EndsWith("1 resource was taken back\nerror: 1 resource was not taken back\n")));
  EXPECT_EQ(Show(patched).At("/spec/size"), "1");
  EXPECT_EQ(Show(foreign).status, 404);
  EXPECT_THAT(Sh("HALO_TENANT=X-Org=two " + undo + " --reason r --yes"),
              AllOf(StartsWith("0 "), HasSubstr(") would be restored\nHalo restores the record")));
}

}  // namespace
}  // namespace undo_cases
