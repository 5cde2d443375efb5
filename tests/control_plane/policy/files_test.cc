// Policy directories as people keep and type them, through `halo`.

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "api/policy/snapshot.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {
namespace {

class PolicyFilesTest : public Plane {
 protected:
  support::Finished Run(std::vector<std::string> args) {
    args.insert(args.begin(), support::Program("halo"));
    return RunToEnd({.argv = args, .working_directory = PathOf("policy")});
  }
  // Returns the exit code, a blank, standard output and standard error.
  std::string Said(const std::vector<std::string>& args) {
    const support::Finished run = Run(args);
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
  std::string Check() { return Said({"policy", "check"}); }
  Answer Json(std::vector<std::string> args) {
    args.emplace_back("--output=json");
    return {{}, api::ParseJson(Run(args).out).value.value_or(nullptr)};
  }
};
ON_STORES(PolicyFilesTest, "Files");

using testing::StartsWith;

TEST_P(PolicyFilesTest, FilesOfOtherToolsAreSkipped) {
  const std::string valid = Check();
  Write("policy/.gitlab-ci.yml", "stages: [test]\ncheck:\n  script: !reference [.setup, script]\n");
  Write("policy/.yamllint.yml", "extends: default\n");
  Write("policy/.semgrep.yml", "rules: [{id: a, pattern: b}]\n");
  Write("policy/._policy.yaml", std::string("\0\5\26\7", 4));
  std::filesystem::create_symlink("pat@laptop.123", PathOf("policy/.#policy.yaml"));
  EXPECT_EQ(Check(), valid);
  const std::pair<std::string, const char*> files[] = {
      {"mkdocs.yml", "site_name: Policy\nemoji_index: !!python/name:material.emoji.twemoji\n"},
      {"kustomization.yaml",
       "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [a]"},
      {"k8s/rollout.yaml", "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: a}"},
      {"chart/Chart.yaml", "apiVersion: v2\nname: policy\nversion: 1.0.0\n"},
      {"chart/templates/a.yaml", "{{- if .Values.on }}\na: b: c\n{{- end }}\n"},
      {"cloudbuild.yaml", "steps: [{name: halo, args: [policy, check]}]\n"},
      {"playbook.yml", "- hosts: all\n  tasks: []\n"}};
  for (const auto& [file, text] : files) {
    Write("policy/" + file, text);
    EXPECT_THAT(Check(), HasSubstr(file + ": warning: Halo skips"));
  }
  EXPECT_THAT(Check(), testing::EndsWith(valid.substr(2)));
}

TEST_P(PolicyFilesTest, WhatIsNotReadIsNamed) {
  const std::string deny = Document("Profile", "strict", "permissions: {deny: [Bash]}");
  Write("policy/halos.yaml", "org: acme\n---\n# nothing\n");
  EXPECT_THAT(Check(), StartsWith("0 the policy is valid"));
  Write("policy/halos.yaml", "org: acme\n" + deny);
  Write("policy/profile.YAML", deny);
  Write("policy/profile.yaml.txt", deny);
  Write("common/profile.yaml", deny);
  std::filesystem::create_directory_symlink("../common", PathOf("policy/linked"));
  const std::string check = Check();
  for (const std::string place : {"halos.yaml:3", "profile.YAML", "profile.yaml.txt", "linked"}) {
    EXPECT_THAT(check, HasSubstr(place + ": warning: Halo skips"));
  }
}

TEST_P(PolicyFilesTest, TheLogNamesSkippedFilesAndWarningsAboutLogins) {
  Write("policy/profile.YAML", Document("Profile", "strict", "permissions: {deny: [Bash]}"));
  Replace("policy/halos.yaml", "identity:", "identity:\n  allowedDomains: []");
  Start();
  const std::string log = a().server->process().Stderr();
  EXPECT_THAT(log, HasSubstr("profile.YAML: warning: Halo skips"));
  EXPECT_THAT(log, HasSubstr("nobody can log in"));
}

TEST_P(PolicyFilesTest, OddValuesGiveAWarningWithTheirLine) {
  for (const auto& [given, expected] : std::map<std::string, std::string>{
           {"percent: 025", "8: warning: rings[z].membership.percent: a leading zero"},
           {"groups: [!include groups.txt]",
            "8: warning: rings[z].membership.groups[0]: Halo ignores"},
           {"users:\n    - a@x, b@x", "9: warning: rings[z].membership.users[0]: this is one"},
           {"users:\n    - a@x\n      b@x",
            "9: warning: rings[z].membership.users[0]: the next line"},
           {"users: [a@x\u00A0]",
            "8: warning: rings[z].membership.users[0]: the value has a no-break"},
           {"groups: [“staff”]", "8: warning: rings[z].membership.groups[0]: curly quotes"},
           {"percent: 1\n  # users: [a]", "9: warning: rings[z].membership.users: the field is"}}) {
    Write("policy/z.yaml",
          Document("Ring", "z", "order: 9\nprofile: base\nmembership:\n  " + given));
    EXPECT_THAT(Check(), StartsWith("0 z.yaml:" + expected));
  }
}

TEST_P(PolicyFilesTest, ErrorsOfSyntaxNameTheCauseAndTheCure) {
  for (const auto& [given, expected] : std::map<std::string, std::string>{
           {"egress: {allowedDomains: [*.example.com]}", "starts with `*` needs quotes"},
           {"labels: {team: @platform}", "starts with `@`, `%` or a backtick needs quotes"},
           {"login: @platform", "starts with `@`, `%` or a backtick needs quotes"},
           {"instructions: Note: be brief", "contains `: ` needs quotes"},
           {"permissions: {deny: [Note: be brief]}", "with `: `, `[` or `{` needs quotes"},
           {"instructions: \"C:\\Users\"", "use single quotes"},
           {"instructions: \"Be\" brief", "put the whole value in quotes"},
           {"agents: {maxDepth: 20,000}", "a comma splits a number"}}) {
    Write("policy/z.yaml", Document("Profile", "z", given));
    EXPECT_THAT(Check(), testing::AllOf(StartsWith("1 z.yaml:5: error"), HasSubstr(expected)));
  }
}

TEST_P(PolicyFilesTest, EscapedEmojiAndJoinedFilesLoadAndCanBeEdited) {
  const std::string mark = "\xEF\xBB\xBF";
  Write("policy/z.yaml", mark + Document("Profile", "y", R"(instructions: "\ud83d\ude00")") + mark +
                             Document("Experiment", "z", "status: running"));
  EXPECT_EQ(Json({"policy", "compile"}).At("/org/Profiles/y/instructions"), "😀");
  EXPECT_THAT(Said({"exp", "pause", "z"}), StartsWith("0 "));
  EXPECT_EQ(Json({"policy", "compile"}).At("/org/Experiments/1/status"), "paused");
}

TEST_P(PolicyFilesTest, AThousandUnitsWithFiftyProfilesLoad) {
  std::string profiles = Document("Profile", "common", "instructions: " + std::string(12'000, 'x'));
  for (int i = 0; i < 50; ++i) {
    const std::string name = absl::StrFormat("p%d", i);
    profiles += Document("Profile", name, "extends: common\nenv: {PROFILE: " + name + "}") +
                Document("Ring", name, absl::StrFormat("order: %d\nprofile: %s", 10 + i, name));
  }
  Write("policy/profiles.yaml", profiles);
  for (int i = 0; i < 1000; ++i) {
    const std::string name = absl::StrFormat("u%d", i);
    std::filesystem::create_directories(PathOf("policy/" + name));
    std::ofstream(PathOf("policy/" + name + "/unit.yaml"))
        << Document("Unit", name,
                    "owners: [pat]\nmembers: {groups: [g]}\noverlay: {instructions: Be brief, "
                    "permissions: {mode: plan, deny: [Bash]}, telemetry: {attributes: {a: b}}}");
  }
  EXPECT_THAT(Check(), StartsWith("0 the policy is valid"));
}

TEST_P(PolicyFilesTest, AnIdInAnotherCaseIsPointedOut) {
  Replace("policy/policy.yaml", "{groups: [platform]}", "{groups: [platform], users: [dana@x]}");
  const std::string miss = R"(rings[team].membership.users[0]: "dana@x" does not match "Dana@x")";
  EXPECT_THAT(Said({"whoami", "--user=Dana@x"}), HasSubstr(miss));
  EXPECT_THAT(Said({"whoami", "--user=dana@x"}), Not(HasSubstr("warning")));
  EXPECT_THAT(Said({"whoami", "--user=a", "--groups=Platform"}), HasSubstr("not match \"Platform"));
  EXPECT_THAT(Said({"policy", "check", "--user", "Dana@x", "."}), HasSubstr(miss));
  Start();
  EXPECT_THAT(a().Get("/api/v1/whoami?user=Dana@x").At("/warnings/0"), HasSubstr(miss));
  EXPECT_EQ(a().Get("/api/v1/whoami?user=Dana@x", Session("Dana@x")).At("/warnings"), "<absent>");
  Replace("policy/policy.yaml", "percent: 50}", "users: [Dana@x]}");
  EXPECT_THAT(Check(), HasSubstr(R"(users[0]: "Dana@x" is written "dana@x" in policy.yaml)"));
  Replace("policy/policy.yaml", "dana@x", "Dana@x");
  EXPECT_THAT(Check(), HasSubstr("\"Dana@x\" matches only a login with the same capitals"));
}

TEST_P(PolicyFilesTest, AGroupWithCommasIsOneName) {
  const std::string group = "CN=Admins,OU=Groups,DC=example,DC=com";
  Replace("policy/policy.yaml", "[platform]", "['" + group + "']");
  const Answer answer =
      Json({"whoami", "--user=a", "--groups", group, "--groups=a, b", R"(--groups=c\,d)"});
  EXPECT_EQ(answer.At("/groups"), "[\"" + group + R"(","a","b","c,d"])");
  EXPECT_EQ(answer.At("/ring"), "team");
  Start();
  EXPECT_EQ(a().Get("/api/v1/whoami?user=a&groups=" + group + "&groups=a,b&groups=c%5C,d").At(""),
            answer.At(""));
  const support::Finished me =
      RunToEnd({.argv = {support::Program("halo"), "me", "--server", a().server->url()},
                .env = {"HALO_SESSION=" + SessionValue("a", {group, "admins"})}});
  EXPECT_THAT(me.out, HasSubstr("\"" + group + "\""));
}

TEST_P(PolicyFilesTest, CarriedSectionsHaveTheTypesThatGatewaysExpect) {
  Replace("policy/policy.yaml",
          "upstreams:", "dlp: {scanResponses: no, rules: [{secrets: off}]}\nupstreams:");
  Write("policy/halos.yaml", R"(org: acme
mcp: {servers: [{version: 1.10, headers: {X-Id: 7}, package: {args: [--port, 80]}, new: 1.10}]}
cloudAgents: {claude: {enabled: yes, timeoutMinutes: 30}}
vendorAdmin: {cursor: {org: 12345}})");
  const Answer snapshot = Json({"policy", "compile"});
  EXPECT_EQ(snapshot.At("/org/Gateway/dlp"),
            R"({"rules":[{"secrets":"off"}],"scanResponses":false})");
  EXPECT_EQ(snapshot.At("/org/MCP/servers/0/headers"), R"({"X-Id":"7"})");
  EXPECT_EQ(snapshot.At("/org/MCP/servers/0/package/args"), R"(["--port","80"])");
  EXPECT_EQ(snapshot.At("/org/MCP/servers/0/version"), "1.10");
  EXPECT_TRUE(snapshot.json.at_pointer("/org/MCP/servers/0/new").is_number());
  EXPECT_EQ(snapshot.At("/org/CloudAgents/claude"), R"({"enabled":true,"timeoutMinutes":30})");
  EXPECT_EQ(snapshot.At("/org/VendorAdmin/cursor"), R"({"org":"12345"})");
}

TEST_P(PolicyFilesTest, CharactersThatATerminalActsOnAreEscaped) {
  Write("policy/z.yaml", Document("Ring", "z", R"(order: 9
profile: "a\u009b\u202eb")"));
  const std::string snapshot = Run({"policy", "compile"}).out;
  EXPECT_THAT(snapshot, HasSubstr(R"("a\u009b\u202eb")"));
  EXPECT_TRUE(api::policy::ReadSnapshot(snapshot).ok());
  EXPECT_THAT(Check(), HasSubstr(R"(unknown profile "a\xc2\x9b\u202eb")"));
}

TEST_P(PolicyFilesTest, AHugeFileIsRefusedByItsSize) {
  const auto make_huge = [this](const std::string& name) {
    std::filesystem::resize_file(Write("policy/" + name, ""), std::uint64_t{3} << 30);
  };
  make_huge(".cache.yaml");
  make_huge("skill.bin");
  Write("policy/halos.yaml", "org: a\nsupplyChain: {artifacts: [{name: a, path: skill.bin}]}");
  EXPECT_THAT(Check(), HasSubstr(".cache.yaml: warning: Halo skips"));
  EXPECT_THAT(Check(), HasSubstr("skill.bin: a file may have 8 MiB"));
  for (const std::string name : {"z.yaml", "halos.yaml"}) {
    make_huge(name);
    EXPECT_THAT(Check(), StartsWith("1 " + name + ": error: a file may have 8 MiB"));
  }
}

TEST_P(PolicyFilesTest, AnIssuerThatServesEverybodyIsAnError) {
  Replace("policy/halos.yaml", "identity:", "identity:\n  issuer: https://accounts.google.com");
  EXPECT_THAT(Check(), StartsWith("1 halos.yaml:4: error: identity.issuer: this issuer serves"));
}

}  // namespace
}  // namespace plane
