// `halo init`, and the servers that start from what it writes.

#include "api/cli/init/setup.h"
#include "api/policy/evidence/queries.h"
#include "tests/control_plane/init/fixture.h"

namespace plane::setting_up {
namespace {

class InitTest : public AsUser {};
ON_STORES(InitTest, "Files");

TEST_P(InitTest, FiveCommandsLeadToAnEnrolledDeviceAndAKill) {
  ASSERT_THAT(Sh("halo init acme --url " + address.url()),
              HasSubstr("\n  halo-server serve --config acme/halo.yaml &\n  halo login " +
                        address.url() + " --with-token <acme/admin-tokens\n"));
  const auto server = Serve("--config $here/acme/halo.yaml");
  UseInstallation("acme");
  const std::string enrolled = Sh("halo devices enroll");
  ASSERT_THAT(enrolled, HasSubstr(" of operator, in the ring team.\n"));
  ASSERT_THAT(Sh("halo kill new-checkout --reason broken"), StartsWith("0 "));

  const auto printed_command = [&enrolled](std::size_t start) {
    return enrolled.substr(start, enrolled.find("\n\n", start) - start);
  };
  EXPECT_THAT(Sh(printed_command(enrolled.find("sed -n"))), HasSubstr(R"("ring":"team")"));
  EXPECT_THAT(Sh(printed_command(enrolled.rfind("sed -n"))),
              HasSubstr(R"("toggles":["new-checkout"])"));
  EXPECT_EQ(Sh("curl -s $HALO_SERVER/enroll/killswitch.pub"), "0 " + Read("acme/kill.pub"));
  EXPECT_THAT(Sh("halo doctor --config acme/halo.yaml"),
              testing::AllOf(StartsWith("0 "), Not(HasSubstr("warn "))));
  EXPECT_EQ(server->Stderr(), "");
  EXPECT_THAT(Sh("curl -si $HALO_SERVER/api/hyperfleet/v1/clusters"), HasSubstr(" 401 "));
  EXPECT_THAT(Sh("curl -s -H \"X-Halo-Gateway-Token: $(cat acme/gateway-token)\" "
                 "-H 'X-Halo-Subject: boss' $HALO_SERVER/api/v1/gateway/check"),
              HasSubstr("needs --gateway-trust-subject"));
}

TEST_P(InitTest, SecretsArePrivateAndThePolicyHasEachKindAndNoIssue) {
  ASSERT_THAT(Sh("umask 0; halo init acme"), HasSubstr(api::cli::init::kLocalUrl));
  EXPECT_EQ(Sh("cd acme; find * -maxdepth 0 -type f -perm 600 | sort | xargs"),
            "0 admin-tokens audit.pem gateway-token kill.pem session-key workload.pem\n");
  EXPECT_EQ(Sh("find acme -perm /022"), "0 ");
  EXPECT_EQ(
      Sh("cd acme; git init -q; git ls-files -o --exclude-standard | grep -v ^policy/ | xargs"),
      "0 .gitignore audit.pub halo.yaml kill.pub portal.json workload.pub\n");
  EXPECT_EQ(Sh("grep -rh ^kind: acme/policy | cut -c7- | sort -u | xargs"),
            "0 Experiment Gateway Halos Profile Ring Rollout Toggle Unit\n");
  EXPECT_THAT(Sh("halo policy check acme/policy -o json"), HasSubstr(R"("issues":[])"));
  EXPECT_THAT(Sh("halo doctor --config acme/halo.yaml"), StartsWith("0 "));
  EXPECT_EQ(Sh("halo init other >/dev/null; cat */*.pem */*-token* */*-key | grep -v ^- | "
               "sort | uniq -d"),
            "0 ");
}

TEST_P(InitTest, BadInputIsNamedAndLeavesNothingBehind) {
  Write("two-lines", "hush\nhush\n");
  Write("absent", support::SharedCluster().Url("absent"));
  const std::string provider = "--issuer https://login.example.com --client-id halo ";
  for (const auto& [given, refusal] : std::map<std::string, std::string>{
           {"--url http://halo.example.com", "--url must be an https URL"},
           {"--url halo.example.com", "--url must be"},
           {"--url https://me:hush@halo.example.com", "--url must be"},
           {"--url http://localhost:8080/halo", "--url must be"},
           {"--url http://localhost:0", "--url must be"},
           {"--org 'A b'", "--org must"},
           {"--issuer '' --client-id '' --allowed-domain example.com", "--issuer must be"},
           {"--issuer https://login.example.com", "--client-id must be"},
           {"--issuer http://login.example.com --client-id halo", "--issuer must be"},
           {"--issuer https://accounts.google.com --client-id halo", "with --allowed-domain"},
           {provider + "--allowed-domain '*.example.com'", "identity.allowedDomains"},
           {provider + "--allowed-domain ,", "--allowed-domain must be"},
           {provider + "--client-secret-file two-lines", "must be one line"},
           {"--database-url-file two-lines", "postgresql://"},
           {"--database-url-file missing", "cannot read missing"},
           {"--database-url-file absent", "cannot make the store"},
           {"--kind database", "--kind must be"},
           {"--kind Cluster", "Cluster: kind is registered twice"},
           {"--kind Database:a,a", "Database"}}) {
    EXPECT_THAT(Sh("halo init new/acme " + given),
                testing::AllOf(HasSubstr(" error: "), HasSubstr(refusal), Not(HasSubstr("hush"))));
    ASSERT_FALSE(std::filesystem::exists(PathOf("new"))) << given;
  }
}

TEST_P(InitTest, AnswersStayTextAndAPublicUrlIsServedBehindAProxy) {
  const std::string directory = "it's: #1 \"@KILL@\" é";
  Write("secret", "\xEF\xBB\xBFhush\r\n");
  variables = {"DIRECTORY=" + directory};
  ASSERT_THAT(Sh("halo init \"$DIRECTORY\" --url https://halo.example.com/ --org no --issuer " +
                 address.url() + " --client-id 1.10 --client-secret-file secret --admin-group " +
                 "'CN=a: b,DC=#x' --admin-group null --allowed-domain example.com"),
              testing::AllOf(HasSubstr("Let a proxy on this machine serve"),
                             HasSubstr("redirect URI https://halo.example.com/auth/callback")));
  const std::string policy = Sh("halo policy compile \"$DIRECTORY/policy\"");
  for (const char* text : {R"("no")", R"("1.10")", R"("CN=a: b,DC=#x")", R"("null")"}) {
    EXPECT_THAT(policy, HasSubstr(text));
  }
  EXPECT_EQ(Sh("cd \"$DIRECTORY\"; grep -rl hush . | xargs stat -c '%n %a %s'"),
            "0 ./client-secret 600 5\n");
  EXPECT_THAT(Read(directory + "/halo.yaml"), HasSubstr("  host: \"127.0.0.1\"\n  port: 8080\n"));
  const auto server = Serve("--config \"$here/$DIRECTORY/halo.yaml\" --listen " + address.text());
  UseInstallation(directory);
  EXPECT_THAT(Sh("curl -si $HALO_SERVER/metrics"), HasSubstr(" 404 "));
  EXPECT_THAT(Sh("curl -s $HALO_SERVER/auth/methods"), HasSubstr(R"("oidc":true)"));
  EXPECT_THAT(server->Stderr(), Not(HasSubstr(R"("level":"warn)")));
}

TEST_P(InitTest, ATerminalGetsQuestionsAndShowsNoSecret) {
  OnTerminal ended(InShell("halo init acme"));
  ended.Answer("8080]: ", "\x04");
  EXPECT_THAT(ended.Until("exit 1."), HasSubstr("nothing was written"));

  const std::string database =
      Must(support::SharedCluster().CreateDatabase("init")) + "&password=hush";
  OnTerminal terminal(InShell("halo init acme"));
  terminal.Answer("8080]: ", "halo.example.com\n");
  terminal.Answer("8080]: ", "https://halo.example.com\n");
  terminal.Answer("only a token]: ", "https://login.example.com\n");
  terminal.Answer("client there: ", "halo\n");
  terminal.Answer("public client]: ", "hush\n");
  terminal.Answer("admins [none]: ", "Platform Team\n");
  terminal.Answer("[any]: ", "\n");
  terminal.Answer("local files]: ", database + "\n");
  terminal.Answer("adapters [yes]: ", "never\n");
  terminal.Answer("adapters [yes]: ", "No\n");
  EXPECT_THAT(terminal.Until("exit 0."),
              testing::AllOf(HasSubstr("This must be an https URL"), HasSubstr("Platform Team"),
                             HasSubstr("This must be yes or no"), Not(HasSubstr("hush"))));
  EXPECT_THAT(Read("acme/halo.yaml"), HasSubstr("\nentities: []\n"));
  EXPECT_EQ(Read("acme/client-secret") + Read("acme/database-url"), "hush\n" + database + "\n");
  EXPECT_THAT(Read("acme/policy/halos.yaml"), HasSubstr("adminGroups: [\"Platform Team\"]"));
}

TEST_P(InitTest, AKindOfOnesOwnIsServedBesideTheStockKinds) {
  ASSERT_THAT(Sh("halo init acme --kind Database:provisioner,backup --kind Policy --kind Mailbox "
                 "--url " +
                 address.url()),
              StartsWith("0 "));
  const auto server = Serve("--config $here/acme/halo.yaml");
  for (const auto& [kind, plural] : std::map<std::string, std::string>{{"Database", "databases"},
                                                                       {"Policy", "policies"},
                                                                       {"Mailbox", "mailboxes"},
                                                                       {"Cluster", "clusters"}}) {
    EXPECT_EQ(Create(kind, plural, Bearer(OperatorToken("acme"))), 201) << kind;
  }
  EXPECT_THAT(Read("acme/halo.yaml"), HasSubstr("required_adapters: [provisioner, backup]"));
  EXPECT_THAT(server->Stderr(), Not(HasSubstr(R"("level":"warn)")));
}

TEST_P(InitTest, WithoutTheStockKindsOnlyOnesOwnAreServed) {
  ASSERT_THAT(Sh("halo init acme --no-stock-kinds --kind Channel --url " + address.url()),
              StartsWith("0 "));
  const auto server = Serve("--config $here/acme/halo.yaml");
  EXPECT_EQ(Create("Channel", "channels", Bearer(OperatorToken("acme"))), 201);
  EXPECT_EQ(Create("Cluster", "clusters", Bearer(OperatorToken("acme"))), 404);
  EXPECT_THAT(server->Stderr(), Not(HasSubstr(R"("level":"warn)")));
}

TEST_P(InitTest, TheExampleExperimentHasAMetricThatGatewaysReport) {
  ASSERT_THAT(Sh("halo init acme"), StartsWith("0 "));
  const std::string metric = Sh("grep -o 'metric: [^,]*' acme/policy/experiments.yaml | xargs");
  EXPECT_THAT(api::evidence::SourcesOf(metric.substr(10, metric.size() - 11)),
              testing::Contains("gateway"));
}

TEST_P(InitTest, AServerServesNeitherAnUnmountedVolumeNorAnotherStore) {
  ASSERT_THAT(Sh("halo init acme --url " + address.url()), StartsWith("0 "));
  const std::string id = Sh("halo store id --data-dir acme/data").substr(2, 36);
  EXPECT_THAT(Read("acme/halo.yaml"), testing::ContainsRegex("expect_store: \"?" + id));
  ASSERT_EQ(Sh("mv acme/data volume && mkdir -m 700 acme/data"), "0 ");
  const std::string serve = "timeout 50 halo-server serve --listen " + address.text();
  for (const std::string& command :
       {serve + " --config acme/halo.yaml", serve + " --data-dir acme/data --expect-store " + id,
        serve + " --data-dir acme/data --audit-signing-key-file acme/audit.pem",
        std::string("halo-server migrate --data-dir acme/data")}) {
    EXPECT_THAT(Sh(command), testing::AllOf(StartsWith("1 "), HasSubstr("acme/data has no store")));
    ASSERT_TRUE(std::filesystem::is_empty(PathOf("acme/data"))) << command;
  }
  EXPECT_EQ(Sh("for i in 1 2; do halo-server migrate --new-store --data-dir acme/data; done"),
            "0 made a store in acme/data\nnothing to apply\n");
  const auto server = Serve("--config $here/acme/halo.yaml");
  EXPECT_THAT(Sh("curl -s " + address.url() + "/readyz"), HasSubstr("belongs to store " + id));
}

TEST_P(InitTest, AStoreThatIsThereAlreadyStaysAndIsExpected) {
  ASSERT_THAT(Sh("halo init first && mkdir acme && mv first/data acme && halo init acme"),
              StartsWith("0 "));
  EXPECT_EQ(Sh("grep -h expect_store */halo.yaml | uniq -d | wc -l"), "0 1\n");
}

class InitOnPostgresTest : public AsUser {};
ON_STORES(InitOnPostgresTest, "Postgres");

TEST_P(InitOnPostgresTest, TheDataMovesToADatabaseAndTwoReplicasWithoutAnEdit) {
  Write("owner-url", store->owner_url());
  Write("url", store->url());
  ASSERT_THAT(Sh("halo init acme --url " + address.url()), StartsWith("0 "));
  auto first = Serve("--config $here/acme/halo.yaml");
  UseInstallation("acme");
  ASSERT_THAT(Sh("halo kill new-checkout --reason broken"), StartsWith("0 "));
  first->Signal(SIGINT);
  Must(first->Wait(Patience()));
  ASSERT_THAT(Sh("halo-server migrate --config acme/halo.yaml --database-url-file owner-url && "
                 "halo-server import --config acme/halo.yaml --from-data-dir acme/data "
                 "--database-url-file url"),
              StartsWith("0 "));
  for (const char* command :
       {"serve --config acme/halo.yaml", "import --from-data-dir acme/data --data-dir again"}) {
    EXPECT_THAT(Sh(std::string("timeout 50 halo-server ") + command),
                testing::AllOf(StartsWith("1 "), HasSubstr("has moved the store")));
  }
  EXPECT_EQ(Sh("rm acme/data/moved; halo-server migrate --data-dir acme/data"),
            "0 nothing to apply\n");
  ASSERT_EQ(Sh("rm -r acme/data"), "0 ");
  const std::string shared = "--config $here/acme/halo.yaml --database-url-file $here/url";
  const support::ReservedAddress other;
  first = Serve(shared);
  const auto second = Serve(shared + " --listen " + other.text());
  EXPECT_THAT(Sh("halo kills --server " + other.url()), HasSubstr("new-checkout"));
  EXPECT_THAT(Sh("halo doctor --config acme/halo.yaml --database-url-file url"), HasSubstr("ok "));
  EXPECT_FALSE(std::filesystem::exists(PathOf("acme/data")));
}

TEST_P(InitOnPostgresTest, OnlyInitAndNewStoreMakeAStoreInAnEmptyDatabase) {
  Write("url", Must(support::SharedCluster().CreateDatabase("first")));
  ASSERT_THAT(
      Sh("halo init acme --database-url-file url --database-insecure-tls --url " + address.url()),
      StartsWith("0 "));
  EXPECT_THAT(Read("acme/halo.yaml"),
              HasSubstr(Sh("halo store id --database-url-file url").substr(2, 36)));
  Write("acme/database-url", Must(support::SharedCluster().CreateDatabase("empty")));
  for (const std::string command : {"serve", "migrate"}) {
    EXPECT_THAT(Sh("timeout 50 halo-server " + command + " --config acme/halo.yaml"),
                testing::AllOf(StartsWith("1 "), HasSubstr("the database has no store"),
                               HasSubstr("halo-server migrate --new-store")));
  }
  EXPECT_THAT(Sh("halo-server migrate --new-store --config acme/halo.yaml"),
              StartsWith("0 applied 0001"));
}

TEST_P(InitOnPostgresTest, ReplicasStartFromOneFileThatNamesTheDatabase) {
  Write("url", store->url());
  ASSERT_THAT(Sh("halo init acme --database-url-file url --url " + address.url() + " && rm url"),
              StartsWith("0 "));
  const support::ReservedAddress other;
  const auto first = Serve("--config $here/acme/halo.yaml");
  const auto second = Serve("--config $here/acme/halo.yaml --listen " + other.text());
  UseInstallation("acme");
  EXPECT_THAT(Sh("halo devices enroll && halo devices show $(uname -n) --server " + other.url()),
              StartsWith("0 "));
  EXPECT_THAT(Sh("halo-server migrate --config acme/halo.yaml"), HasSubstr("nothing to apply"));
  EXPECT_THAT(Sh("halo-server serve --config acme/halo.yaml --data-dir elsewhere"),
              StartsWith("2 error: only one of"));
}

}  // namespace
}  // namespace plane::setting_up
