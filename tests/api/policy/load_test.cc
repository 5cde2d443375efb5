#include <filesystem>

#include <absl/strings/str_format.h>
#include <sys/stat.h>

#include "api/policy/directory.h"
#include "api/policy/snapshot.h"
#include "tests/api/policy/fixture.h"
#include "tests/support/seeded_random.h"

namespace api::policy {
namespace {

using PolicyLoadTest = PolicyTest;

const std::string kRingHead = "apiVersion: halos.dev/v1\nkind: Ring\nname: r\n";

TEST_F(PolicyLoadTest, M01ErrorsNameTheFileAndTheLine) {
  for (const Row& row :
       {Row{"membership:\n  precent: 5\n",
            "5: unknown field \"precent\" in membership; the fields"},
        {"order: 1\norder: 2\n", "5: duplicate key \"order\"; the first is on line 4"},
        {"order: '1'", "4: order must be a whole number"},
        {"order: 1.5", "4: order must be a whole number"},
        {"order: 99999999999999999999", "4: order must be a whole number"},
        {"membership: {percent: 5%}", "4: membership.percent must be a number"},
        {"membership: {percent: .inf}", "4: membership.percent must be a number"},
        {"membership: {default: 'true'}", "4: membership.default must be true or false"},
        {"membership: {users: alice}", "4: membership.users must be a list"},
        {"membership: []", "4: membership must be a mapping"},
        {"labels: a", "4: labels must be a mapping"},
        {"profile: {}", "4: profile must be text"},
        {"profile: 'base\norder: 1\n", "4: invalid YAML: a quote"},
        {"profile: \"base\n  ", "4: invalid YAML: a quote"},
        {"membership: {users: [a\n", "4: invalid YAML"},
        {"profile: *missing", "4: invalid YAML"},
        {"profile: caf\xE9", "4: the line has a control character or is not UTF-8"},
        {"\"\\e[2J\": 1", "4: unknown field \"\\x1b[2J\""},
        {"labels: &a {b: *a}", "4: an alias refers to a value that contains it"},
        {"labels:\n  a: b\n  c:d", "6: invalid YAML: the key needs a colon"},
        {"%order: 1", "4: invalid YAML: unknown directive"},
        {"order:\u00A01\nprofile: a", "4: invalid YAML: the key needs a colon"},
        {"<<: text", "4: `<<` needs a mapping"},
        {"[a]: b", "4: a key must be text"},
        {"---\n, a", "5: invalid YAML: remove the stray `,`"},
        {"---\n- a", "5: a document must be a mapping"},
        {"---\nkind: Budget", "5: unknown kind \"Budget\""},
        {"---\n{kind: Ring, name: a}", "5: apiVersion is required"},
        {"---\n{kind: Ring, apiVersion: v2}", "5: unknown apiVersion \"v2\""},
        {"---\n{kind: Ring, apiVersion: halos.dev/v1}", "5: name is required"}}) {
    Write("rings/r.yml", kRingHead + row.given);
    EXPECT_THAT(LoadError(), HasSubstr(std::string("rings/r.yml:") + row.expected)) << row.given;
  }
  Write("a.yaml", kRingHead + "order:\u00A01\nprofile: a");
  EXPECT_THAT(LoadError(), HasSubstr("(line 4 has a no-break space)"));
  Write("a.yaml", kRingHead + "membership:\n\tpercent: 5\n");
  EXPECT_THAT(LoadError(), HasSubstr("line 5 is indented with a tab"));
  EXPECT_THAT(LoadError(), HasSubstr("\nrings/r.yml:5"));
}

TEST_F(PolicyLoadTest, SomeDuplicatesFailAndOthersAreIssues) {
  for (const std::string kind : {"Profile", "Toggle", "Unit", "Gateway"}) {
    Write("a.yaml", Doc(kind, "x") + Doc(kind, kind == "Gateway" ? "y" : "x"));
    EXPECT_THAT(LoadError(), HasSubstr("a.yaml:4: duplicate " + kind));
  }
  for (const char* kind : {"Ring", "Experiment", "Rollout"}) {
    Write("a.yaml", Doc(kind, "x") + Doc(kind, "x"));
    EXPECT_TRUE(IssuePaths().ends_with("s[x]")) << kind;
  }
}

TEST_F(PolicyLoadTest, OnlyTheFirstDocumentOfTheRootCounts) {
  for (const Row& row :
       {Row{"", "halos.yaml:1: org is required"},
        {"kind: Halos\n---\norg: a", "halos.yaml:1: org is required"},
        {"org: a\napiVersion: v2", "halos.yaml:2: unknown apiVersion"},
        {"  org: a\nsafety: strict\n", "halos.yaml:2: this text is outside"},
        {"org: a\nidentity: {roles: {owner: [a]}}", "halos.yaml:2: unknown field"}}) {
    Write("halos.yaml", row.given);
    EXPECT_THAT(LoadError(), HasSubstr(row.expected));
  }
  Write("halos.yaml", "%YAML 1.1\n---\norg: zoë\n...\n---\n{{{ anything\n");
  EXPECT_EQ(Loaded().org, "zoë");
  EXPECT_TRUE(absl::IsNotFound(Load(Path("missing")).status()));
}

TEST_F(PolicyLoadTest, M03SkippedPathsAndNewerKeysLoadWithOneWarning) {
  WriteRoot(R"(apiVersion: halos.dev/v1alpha1
vendorAdmin: {a: [1, '1', on, true, ~, 0.5]}
cloudAgents: {a: b}
governance: {freezes: []}
mcp: {a: b}
supplyChain: {artifacts: [{name: a, path: ./skill/}, {name: b, path: agent.yaml}]}
identity: {groupsOverage: deny, requireAcr: [a], requireAmr: [b]})");
  for (const char* file :
       {"tests/a.yaml", ".git/a.yaml", "a/.b/c.yaml", "a.json", "skill/a.yaml", "agent.yaml"}) {
    Write(file, "{{{");
  }
  Write("empty.yaml", "---\n# comment\n---\nnull\n---\n");
  EXPECT_EQ(IssuePaths(), "?apiVersion");
  ExpectJson(Loaded().root.json, "vendorAdmin.a", "[1,'1','on',true,null,0.5]");
}

TEST_F(PolicyLoadTest, FilesAreReadInTheOrderOfTheirPaths) {
  Write("b/tests/a.yml", Doc("Toggle", "a"));
  Write(".store/b", Doc("Toggle", "b"));
  Link("b.yaml", ".store/b");
  Write(".c.yaml", Doc("Toggle", "c"));
  std::string files;
  for (const Toggle& toggle : Loaded().toggles) {
    files += toggle.file + " ";
  }
  EXPECT_EQ(files, ".c.yaml b.yaml b/tests/a.yml ");
}

TEST_F(PolicyLoadTest, AScalarTakesTheTypeOfItsField) {
  for (const Row& row :
       {Row{"users: [2.10, 007, no, ~, 'null']", "{'users':['2.10','007','no','null']}"},
        {"percent: 010, default: yes, optIn: Off", "{'percent':8,'default':true}"},
        {"percent: 0x1F, users: ", "{'percent':31}"},
        {"percent: 1_0", "{'percent':10}"},
        {"percent: -.5", "{'percent':-0.5}"},
        {"percent: +1E1", "{'percent':10}"},
        {"percent: 09", "{'percent':9}"},
        {"percent: !!int '5'", "{'percent':5}"},
        {"users: &a [x], groups: *a", "{'users':['x'],'groups':['x']}"},
        {"percent: 1, <<: {percent: 2, optIn: true}", "{'percent':1,'optIn':true}"},
        {"<<: [{percent: 2}, {percent: 3}]", "{'percent':2}"}}) {
    Write("a.yaml", kRingHead + "membership: {" + row.given + "}");
    ExpectJson(Loaded().rings.at(0).json, "membership", row.expected);
  }
}

TEST_F(PolicyLoadTest, TheDigestIgnoresEncodingAndLayout) {
  const std::string digest = Loaded().digest;
  for (const std::string& text : Names{"\xEF\xBB\xBF# a\r\norg: 'acme'\r\n", "# a\rorg: acme\r",
                                       std::string("\xFF\xFEo\0r\0g\0:\0 \0a\0c\0m\0e\0", 20)}) {
    Write("halos.yaml", text);
    EXPECT_EQ(Loaded().digest, digest);
  }
  WriteRoot("selfService: {enabled: true}");
  EXPECT_NE(Loaded().digest, digest);
}

TEST_F(PolicyLoadTest, AliasesCannotMakeAPolicyHuge) {
  for (const auto& [leaf_bytes, levels] : {std::pair(1, 6), {10'000, 4}}) {
    std::string text = "a0: &a0 " + Repeated("x", leaf_bytes);
    for (int i = 1; i <= levels; ++i) {
      text +=
          absl::StrFormat("\na%d: &a%d [%s]", i, i, Repeated(absl::StrFormat("*a%d,", i - 1), 10));
    }
    Write("a.yaml", text);
    EXPECT_THAT(LoadError(), HasSubstr("with aliases expanded"));
  }
}

TEST_F(PolicyLoadTest, DeepLargeAndSpecialFilesAreRefused) {
  Write("a.yaml", Repeated("[", 500'000));
  EXPECT_THAT(LoadError(), HasSubstr("deeper than 48"));
  std::filesystem::resize_file(Path("a.yaml"), kMaxFileBytes + 1);
  EXPECT_THAT(LoadError(), HasSubstr("a.yaml: a file may have 8 MiB"));
  Link("a.yaml", "pipe");
  EXPECT_THAT(LoadError(), HasSubstr("a.yaml: cannot be read"));
  ASSERT_EQ(mkfifo(Path("pipe").c_str(), 0600), 0);
  EXPECT_EQ(LoadError(), "a.yaml: is not a regular file");
  Write(Repeated("d/", 49) + "file", "");
  EXPECT_THAT(LoadError(), HasSubstr("48 levels"));
}

TEST_F(PolicyLoadTest, DamagedFilesGiveAnErrorOrAPolicyThatSurvivesASnapshot) {
  Write("r.yaml", kRingHead + "profile: p\nmembership:\n  users:\n    - a\n  percent: 5\n");
  Write("p.yaml", Doc("Profile", "p", "extends: base, harnesses: {codex: {overrides: {a: [1]}}}"));
  Write("t.yaml", Doc("Toggle", "t", "expires: 2030-01-01, rules: [{percent: 0, rings: [r]}]"));
  Write("u/u.yaml", Doc("Unit", "u", "overlay: {env: {A: b}, mcp: {servers: [{name: s}]}}"));
  const Contents original = ReadContents(Path(), [](const std::string&) {});
  const Names pieces = {"",   "~",   "[",   "]",    "{",  "}",       ",",    ": ", "- ",
                        "? ", "&a ", "*a ", "<<: ", "\n", "\n---\n", "|\n",  "'",  "\"",
                        "\\", "#",   "!",   "%",    "\t", "\xFF",    "9e99", "-1"};
  support::SeededRandom random;
  int loads = 0;
  for (int round = 0; round < 1500; ++round) {
    Contents contents = original;
    auto& [file, text] = *std::next(contents.files.begin(), round % std::ssize(contents.files));
    for (int edit = 0; edit <= round % 3; ++edit) {
      text.replace(random.Below(text.size()), random.Below(3), pieces[random.Below(pieces.size())]);
    }
    const auto loaded = LoadContents(contents);
    if (!loaded.ok()) {
      ASSERT_THAT(loaded.status().ToString(), HasSubstr(file + ":")) << text;
      continue;
    }
    ++loads;
    const auto read = ReadSnapshot(WriteSnapshot(**loaded));
    ASSERT_TRUE(read.ok()) << read.status() << text;
    ASSERT_EQ(WriteSnapshot(**read), WriteSnapshot(**loaded)) << text;
  }
  EXPECT_GT(loads, 0);
}

}  // namespace
}  // namespace api::policy
