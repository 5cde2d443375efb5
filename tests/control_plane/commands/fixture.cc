#include "tests/control_plane/commands/fixture.h"

#include "engine/base/bytes.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {

ON_STORES(CommandTest, "Files");

void CommandTest::SetUp() {
  Plane::SetUp();
  token = engine::ToHex(kAlice);
}

std::string CommandTest::Shell(const std::string& script) {
  std::vector<std::string> env = forge ? forge->Environment() : std::vector<std::string>();
  env.insert(env.end(),
             {"HALO=" + support::Program("halo"), "HALO_TOKEN=" + token, "HALO_SESSION=" + session,
              "HALO_SERVER=" + (a().server ? a().server->url() : "")});
  const support::Finished run = RunToEnd({{"sh", "-ec", R"(halo() { "$HALO" "$@"; }; )" + script},
                                          env,
                                          PathOf(forge ? "forge/checkout" : "policy")});
  return std::to_string(run.exit.code) + " " + run.out + run.err;
}

std::string CommandTest::Halo(const std::string& arguments) {
  return Shell("halo " + arguments);
}

Answer CommandTest::Json(const std::string& arguments) {
  const std::string said = Halo(arguments + " --output json");
  EXPECT_THAT(said, StartsWith("0 ")) << arguments;
  return {{}, api::ParseJson(said.substr(2)).value.value_or(nullptr)};
}

void CommandTest::UseSession(const std::string& user, const std::vector<std::string>& groups) {
  token.clear();
  session = SessionValue(user, groups);
}

void CommandTest::UseForge() {
  forge.emplace(PathOf("forge"), PathOf("policy")).Clone("checkout");
  Shell("git config user.name Bob; git config user.email bob@example.com");
}

testing::Matcher<std::string> Prints(std::initializer_list<std::string_view> parts) {
  std::vector<testing::Matcher<std::string>> matchers;
  for (const std::string_view part : parts) {
    matchers.push_back(HasSubstr(std::string(part)));
  }
  const auto squeeze = [](std::string text) {
    const auto are_blanks = [](char left, char right) { return left == ' ' && right == ' '; };
    text.erase(std::unique(text.begin(), text.end(), are_blanks), text.end());
    return text;
  };
  return testing::ResultOf(squeeze, testing::AllOfArray(matchers));
}

}  // namespace plane
