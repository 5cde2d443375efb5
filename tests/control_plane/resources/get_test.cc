// `halo get` and `halo history`, and who may call them.

#include "tests/control_plane/resources/fixture.h"
#include "tests/support/token_key.h"

namespace resource_cli {
namespace {

using testing::ContainsRegex;

TEST_P(ResourceCommandTest, GetFindsKindsNamesAndOwners) {
  Serve();
  EXPECT_EQ(Sh("halo get"),
            "0 KIND      PLURAL     OWNER\nCluster   clusters   -\nNodePool  nodepools  Cluster\n"
            "Machine   machines   NodePool\nChannel   channels   -\n");
  EXPECT_THAT(Sh("halo get pods"), HasSubstr("it has Cluster, NodePool, Machine, Channel"));
  EXPECT_EQ(Sh("halo get CLUSTERS"), "0 no clusters found\n");
  Apply(Doc("Cluster", "prod") + Doc("Cluster", "prod-eu") + Doc("Cluster", "test") +
        Doc("NodePool", "workers", "spec: {size: 3}, owner_references: {name: prod}") +
        Doc("NodePool", "workers", "spec: {size: 1}, owner_references: {name: test}"));
  const std::string id = IdOf("cluster prod");
  Report(id, 1);
  EXPECT_THAT(
      Sh("halo get clusters"),
      ContainsRegex("^0 NAME +STATE +GENERATION +CREATED +ID\nprod +reconciled +1 +20.*Z +" + id +
                    "\nprod-eu +pending"));
  EXPECT_EQ(Names("cluster te " + id), "prod test ");
  EXPECT_THAT(Sh("halo get cluster pro"), AllOf(StartsWith("1 error: cluster \"pro\" is ambiguous"),
                                                HasSubstr("prod  " + id), HasSubstr("prod-eu")));
  EXPECT_THAT(Sh("halo get nodepool workers"),
              AllOf(StartsWith("1 "), HasSubstr("prod/workers"), HasSubstr("test/workers")));
  EXPECT_EQ(Json("get nodepool workers --owner test").At("/spec/size"), "1");
  EXPECT_EQ(Json("get nodepool/prod/w").At("/spec/size"), "3");
  EXPECT_THAT(Sh("halo get nodepools --owner te"),
              AllOf(ContainsRegex("workers +test +active"), Not(HasSubstr("prod"))));
  for (const std::string name : {"x' or name = 'test", "t_st", "te%", "x\\\\"}) {
    EXPECT_THAT(Sh("halo get cluster \"" + name + '"'), StartsWith("1 error: there is no cluster"));
  }
}

TEST_P(ResourceCommandTest, GetSelectsAsKubectlDoes) {
  Serve();
  Apply(Doc("Channel", "a", "spec: {size: 1}, labels: {env: prod, example.com/v: 1.10}") +
        Doc("Channel", "b", "spec: {size: 2}, labels: {env: test, flag: ''}") +
        Doc("Channel", "c"));
  const std::pair<std::string, std::string> cases[] = {{"env=prod", "a "},
                                                       {"env == test", "b "},
                                                       {"env!=prod", "b c "},
                                                       {"env in (prod, test)", "a b "},
                                                       {"env notin (prod,test)", "c "},
                                                       {"flag", "b "},
                                                       {"flag=", "b "},
                                                       {"!env", "c "},
                                                       {"env,example.com/v=1.10", "a "},
                                                       {"example.com/v=1.1", ""}};
  for (const auto& [selector, names] : cases) {
    EXPECT_EQ(Names("channels -l '" + selector + "'"), names) << selector;
  }
  EXPECT_EQ(Names("channels -l env=test --search 'spec.size = 1 or spec.size = 2'"), "b ");
  EXPECT_THAT(Sh("halo get channels -l \"env=x' or 'a\""), StartsWith("2 error"));
  EXPECT_THAT(Sh("halo get channels --search 'spec.size = 1) or (spec.size = 2'"),
              StartsWith("2 error: --search"));
}

TEST_P(ResourceCommandTest, HistoryAndAsOfShowEarlierStates) {
  Serve();
  Apply(Doc("Channel", "stable", "spec: {size: 1}"));
  Apply(Doc("Channel", "stable", "spec: {size: 2}, labels: {env: prod}"));
  EXPECT_THAT(Sh("halo history channel sta"),
              AllOf(ContainsRegex("patch +alice@example.com +2 +labels.env: none -> \"prod\", "
                                  "spec.size: 1 -> 2\n.* create "),
                    HasSubstr("means channel/stable")));
  const std::string first = Json("history channel stable").At("/items/1/tx");
  EXPECT_EQ(Sh("halo delete channel stable"), "0 channel/stable deleted\n");
  EXPECT_THAT(Sh("halo history channel stable"), ContainsRegex("remove +alice@example.com"));
  EXPECT_EQ(Sh("halo get channel stable -o yaml --as-of " + first +
               " | sed /^generation/d | halo apply -f -"),
            "0 channel/stable created\n");
  EXPECT_EQ(Json("get channel stable").At("/spec/size"), "1");
}

TEST_P(ResourceCommandTest, AnIssuersTokenIsEnoughAndAMissingOneIsExplained) {
  const auto key = support::TokenKey::Make("ES256", "k");
  Serve("{jwt: {configs: [{issuer_url: 'https://sso.example', audience: halo, jwk_cert_file: " +
        Write("keys.json", support::KeySetText({&key})) + "}]}}");
  token = key.Token(
      R"({"iss":"https://sso.example","aud":"halo","exp":4102444800,"email":"bob@example.com"})");
  EXPECT_EQ(Apply(Doc("Channel", "a")), "0 channel/a created\n");
  EXPECT_EQ(Json("get channel a").At("/created_by"), "bob@example.com");
  token.clear();
  EXPECT_THAT(Sh("halo get channels"),
              AllOf(StartsWith("1 error: the server needs a credential"), HasSubstr("HALO_TOKEN")));
}

TEST_P(ResourceCommandTest, TenantsKeepTheirResourcesApart) {
  Serve(
      "{jwt: {enabled: false}, tenant: {enabled: true, system_header: X-System, dimensions: "
      "[{header: X-Org, key: org, required: true}]}}");
  flags["trusted-proxy-cidrs"] = "192.0.2.1";
  Start();
  url = a().server->url();
  EXPECT_THAT(Apply(Doc("Channel", "a")), HasSubstr("--tenant KEY=VALUE"));
  EXPECT_EQ(Sh("halo apply -f in.yaml --tenant X-Org=one"), "0 channel/a created\n");
  EXPECT_THAT(Sh("halo delete channel a --tenant Org=two"), HasSubstr("ignored --tenant"));
  EXPECT_THAT(Sh("halo get channels --tenant 'X-Org=one\r\nX-System: true'"), StartsWith("2 "));
  Sh("halo get channel a -o json > one.json");
  EXPECT_THAT(Sh("halo apply -f one.json --tenant X-Org=two"), HasSubstr("of another tenant"));
  EXPECT_EQ(Sh("HALO_TENANT=X-Org=two halo apply -f in.yaml"), "0 channel/a created\n");

  EXPECT_THAT(Sh("halo get channels"), ContainsRegex("TENANT.*org one"));
  EXPECT_THAT(Sh("halo apply -f in.yaml"), HasSubstr("is ambiguous"));
  EXPECT_EQ(Sh("halo get channels -o json | halo apply -f -"),
            "0 channel/a unchanged\nchannel/a unchanged\n");
  EXPECT_EQ(Sh("halo delete -f one.json"), "0 channel/a deleted\n");
  EXPECT_EQ(Sh("halo delete -f one.json --ignore-not-found"), "0 ");
  EXPECT_EQ(Json("get channel a").At("/tenancy/org"), "two");
}

TEST_P(ResourceCommandTest, ATenantOfTwoDimensionsIsNotTakenForAnother) {
  Serve(
      "{jwt: {enabled: false}, tenant: {enabled: true, system_header: X-System, dimensions: "
      "[{header: X-Org, key: org, required: true}, {header: X-Project, key: project}]}}");
  flags["trusted-proxy-cidrs"] = "192.0.2.1";
  Start();
  url = a().server->url();
  Write("a.yaml", Doc("Channel", "a", "spec: {}, tenancy: {org: one, project: two}"));
  EXPECT_THAT(Sh("halo apply -f a.yaml --tenant X-Org=one"), HasSubstr("all of its tenancy"));
  EXPECT_EQ(Sh("halo apply -f a.yaml --tenant X-Org=one,X-Project=two"), "0 channel/a created\n");
  EXPECT_THAT(Sh("halo delete channel a --tenant Org=two"), HasSubstr("ignored --tenant"));
  Write("org.yaml", Doc("Channel", "a", "spec: {of: org}"));
  EXPECT_EQ(Sh("halo apply -f org.yaml --tenant X-Org=one"), "0 channel/a created\n");
  EXPECT_EQ(Sh("halo apply -f org.yaml --tenant X-Org=one"), "0 channel/a unchanged\n");
  Write("b.yaml", Doc("Channel", "b"));
  EXPECT_THAT(Sh("halo apply -f b.yaml --tenant X-Org=one,X-Projekt=two"),
              AllOf(StartsWith("1 error"), HasSubstr("would be created in org=one")));
}

}  // namespace
}  // namespace resource_cli
