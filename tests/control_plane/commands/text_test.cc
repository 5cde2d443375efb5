// What people type into flags and files, and what `halo` prints of it.

#include <filesystem>

#include "tests/control_plane/commands/fixture.h"

namespace plane {
namespace {

TEST_P(CommandTest, StoredTextKeepsItsWordsAndCannotActOnATerminal) {
  Start();
  a().Post("/api/v1/experiments/opus-canary/kill",
           R"({"reason":"too\r\nmany\terrors \u009b2J \u202eok"})");
  EXPECT_THAT(Halo("kills"), HasSubstr("too many errors 2J ok\n"));
  const std::string store_flags = " --data-dir " + store->data_dir();
  for (const std::string& command :
       {std::string("kills --output json"), "journal cat" + store_flags,
        "replay --print" + store_flags, "replay --print --output json" + store_flags}) {
    const std::string said = Halo(command);
    EXPECT_THAT(said, HasSubstr(R"(errors \u009b2J \u202eok)")) << command;
    EXPECT_THAT(said, Not(HasSubstr("\xC2\x9B"))) << command;
  }
  Write("policy/pairs.jsonl", "{\"prompt\":\"a\xC2\x9B\"}\n");
  EXPECT_EQ(Shell(support::Program("halo") + "-shadow decrypt-pairs pairs.jsonl"),
            "0 {\"prompt\":\"a\\u009b\"}\n");
}

TEST_P(CommandTest, AGroupWithCommasIsOneName) {
  const std::string admins = "CN=Admins,OU=Groups,DC=example,DC=com";
  const std::string eval = "toggle eval --user al --groups " + admins +
                           R"( --groups 'a, b\,c,' --groups 'CN=Doe\, J,DC=com')";
  EXPECT_EQ(Json(eval).At("/subject/groups"),
            "[\"" + admins + R"(","a","b,c","CN=Doe\\, J,DC=com"])");
  EXPECT_THAT(Halo(eval), HasSubstr('"' + admins + R"(", a, "b,c")"));
  Start();
  UseSession(kAlice, {admins});
  EXPECT_THAT(Halo("me"), HasSubstr(" \"" + admins + "\"\n"));
}

TEST_P(CommandTest, TokenFilesMayHaveCommentsAndQuotes) {
  const std::string secret = "5f1d83c0a97be246";
  flags["admin-token-file"] =
      Write("operators", "ann:1" + secret + "  # until June\n" +  //
                             "bob: \"2" + secret + "\"\n" +       //
                             "\"cy:3" + secret + "\" \r\n" +      //
                             "ops #4: “4" + secret + "”\u00A0\n" + "ed:5" + secret + " #part\n");
  flags["token-file"] = Write("fleet", "# the old hosts\n'" + secret + "' # since May\n");
  flags["gateway-token-file"] = Write("gateways", std::string(kGatewayToken) + " # all\n");
  Start();
  for (const std::string& sent :
       {"1" + secret, "2" + secret, "3" + secret, "4" + secret, "5" + secret + " #part"}) {
    EXPECT_EQ(a().Get("/api/v1/killswitch", Bearer(sent)).status, 200) << sent;
  }
  const auto report = [this](const std::string& sent) {
    return a().Post("/api/v1/fleet/report", R"({"hostname":"h"})", Bearer(sent)).status;
  };
  EXPECT_EQ(report(secret), 204);
  EXPECT_EQ(report("'" + secret + "' # since May"), 204);
  EXPECT_EQ(report("'' # since May"), 401);
  EXPECT_EQ(a().Get("/api/v1/gateway/killswitch", Bearer(kGatewayToken)).status, 200);
  token = "# from the vault\n\"1" + secret + "\" # mine\n";
  EXPECT_EQ(Halo("kills"), "0 nothing is killed\n");
}

TEST_P(CommandTest, ACommentWithoutATokenIsNoToken) {
  flags["admin-token-file"] = Write("operators", "ann:  # until the end of June\nbob:#todo\n");
  Start();
  for (const char* sent : {"# until the end of June", "#todo"}) {
    EXPECT_EQ(a().Get("/api/v1/killswitch", Bearer(sent)).status, 401) << sent;
  }
}

class FileFlagTest : public CommandTest {
 protected:
  std::string Serve(const std::string& arguments) {
    return Shell("timeout 10 " + support::Program("halo-server") +
                 " serve --memory --listen 127.0.0.1:0 " + arguments);
  }
};
ON_STORES(FileFlagTest, "Files");

TEST_P(FileFlagTest, AnUnclearFileStopsTheStart) {
  const char* const cases[][3] = {
      {"--admin-token-file", "ann:abc #defghijklmnopqrstuvwxyz",
       "line 1: the token can be guessed"},
      {"--fleet-token-file", "the old token\nthe-new-token", "several lines"},
      {"--config", "```yaml\nserver: {}\n```\n", "Markdown"},
      {"--fleet-token-file", "# no token yet", "empty"},
      {"--fleet-token-file", "#disabled", "commented out"},
      {"--gateway-token-file", "# the gateways'\nTOKEN=abc", "32 random"}};
  for (const auto& [flag, text, cause] : cases) {
    EXPECT_THAT(Serve(std::string(flag) + " " + Write("f", text)), Prints({"error: ", cause}));
  }
}

TEST_P(FileFlagTest, AHugeOrEndlessFileIsRefusedByName) {
  std::filesystem::resize_file(Write("huge", ""), std::uintmax_t{65} << 20);
  for (const auto& [file, cause] :
       {std::pair(PathOf("huge"), " is larger than"), {"/dev/zero", " is a device"}}) {
    for (const std::string flag :
         {"--config", "--admin-token-file", "--gateway-token-file", "--portal-config",
          "--server-https-enabled --server-https-key-file k --server-https-cert-file"}) {
      ASSERT_THAT(Serve(std::string(flag).append(" ").append(file)), HasSubstr(file + cause))
          << flag;
    }
    for (const char* command : {"journal verify --database-url-file ", "kills --ca-file "}) {
      EXPECT_THAT(Halo(command + file), HasSubstr(file + cause)) << command;
    }
  }
  // A copy of the audit may have any size.
  EXPECT_THAT(Halo("audit verify --file /dev/zero"), StartsWith("1 error: /dev/zero is a device"));
  EXPECT_THAT(Shell("yes | halo agents delegate a --credential-file /dev/stdin"),
              HasSubstr("larger than 1 MiB"));
}

}  // namespace
}  // namespace plane
