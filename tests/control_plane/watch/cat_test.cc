// `halo journal cat` and `tail` on a server.

#include "tests/control_plane/watch/fixture.h"

namespace plane::watching {
namespace {

class ServedJournalTest : public WatchPlane {};
ON_STORES(ServedJournalTest, "Files");

TEST_P(ServedJournalTest, CatPrintsWhatItDoesForTheStore) {
  flags.clear();
  portal.clear();
  StartInThePast();
  const std::string spec = R"("spec":{"password":"hunter2","n":9007199254740993,"x":"\u009b<"})";
  Create("Cluster", "kept", spec);
  Send("DELETE", Create("Channel", "removed"));
  Create("Channel", "last");
  Compact("resources");
  for (std::vector<std::string> args : std::vector<std::vector<std::string>>{
           {}, {"--show-secrets"}, {"--stream", "audit", "--from", "2", "--to", "3", "--follow"}}) {
    args.insert(args.begin(), {"journal", "cat"});
    const support::Finished served = Halo(args);
    args.insert(args.end(), {"--data-dir", store->data_dir()});
    EXPECT_EQ(served.exit.code, 0) << served.err;
    EXPECT_EQ(served.out, Halo(args).out);
    EXPECT_NE(served.out, "");
  }
  EXPECT_THAT(Halo({"journal", "cat"}).out, HasSubstr("***"));
  EXPECT_EQ(a().Get("/api/v1/streams/resources/records?from=1").status, 410);
  EXPECT_EQ(a().Get("/api/v1/streams/resources/records?below_floor=1").status, 400);
}

TEST_P(ServedJournalTest, FromMustLieInTheServersHistory) {
  Start();
  Create("Channel", "first");
  Create("Channel", "second");
  const auto cat = [&](const std::string& from) {
    return Halo({"journal", "cat", "--stream", "resources", "--from", from});
  };
  const std::string both = cat("1").out;
  const std::string digest = both.substr(both.find(R"("digest":")") + 10, 16);
  EXPECT_EQ(cat("1-" + digest).out, both.substr(both.find('\n') + 1));
  for (const std::string& other : {"0-" + digest, "2-" + digest, "3-" + digest}) {
    EXPECT_THAT(cat(other).err, HasSubstr("history changed"));
  }
  EXPECT_EQ(cat("3").exit.code, 0);
  EXPECT_THAT(cat("4").err, HasSubstr("beyond the end"));
}

TEST_P(ServedJournalTest, TailPrintsOnlyNewRecords) {
  Start();
  Create("Channel", "old");
  const auto tail = Must(support::Process::Start(
      HaloWith({"journal", "tail", "--server", a().server->url(), "--stream", "resources"})));
  int made = 0;
  ASSERT_TRUE(Eventually([&] {
    Create("Channel", "new-" + std::to_string(++made));
    return !tail->Stdout().empty();
  })) << tail->Stderr();
  EXPECT_THAT(tail->Stdout(), testing::StartsWith(R"({"stream":"resources","position":)"));
  EXPECT_THAT(tail->Stdout(), Not(HasSubstr("\"old\"")));

  EXPECT_EQ(Halo({"journal", "tail", "--stream", "none"}).err, "error: there is no stream none\n");
  EXPECT_EQ(Halo({"journal", "tail", "--server", a().server->url(), "--data-dir", "x"}).exit.code,
            2);
  EXPECT_THAT(Halo({"journal", "tail"}, {"HALO_SERVER="}).err, HasSubstr("and --server"));
  EXPECT_THAT(Halo({"journal", "tail", "--log-masking-sensitive-fields", "pin"}).err,
              HasSubstr("a server masks records by its own setting"));
  EXPECT_THAT(Halo({"journal", "tail"}, {"HALO_SERVER=" + a().server->url(), "HALO_TOKEN=x"}).err,
              HasSubstr("the server answered 401"));
}

}  // namespace
}  // namespace plane::watching
