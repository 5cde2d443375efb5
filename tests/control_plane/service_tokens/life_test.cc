// How a service token is made, kept secret, revoked and ended.

#include "api/control/service_tokens/token.h"
#include "api/identity/secrets.h"
#include "engine/base/bytes.h"
#include "tests/api/http/raw_client.h"
#include "tests/control_plane/service_tokens/fixture.h"

namespace plane::service_token_cases {

ON_STORES(ServiceTokenTest, "Files");
ON_STORES(ServiceTokenReplicasTest, "Postgres");

namespace {

std::int64_t HoursOfLife(const Answer& made) {
  const auto micros = [&made](const std::string& member) {
    return engine::ParseTimestamp(made.At("/serviceToken/" + member))
        .value_or(engine::Timestamp())
        .micros;
  };
  return (micros("expiresAt") - micros("createdAt")) / 3'600'000'000;
}

support::RawClient OpenStream(const Replica& replica, const char* path, const std::string& token) {
  support::RawClient client(replica.server->url().substr(std::string_view("http://").size()));
  client.Request("GET", path, "Authorization: Bearer " + token + "\r\n");
  EXPECT_EQ(client.Read().status, 200) << path;
  return client;
}

TEST_P(ServiceTokenTest, ATokenHasTheWireFormsOfHalos) {
  Start();
  const Answer made =
      Order("ci", "operator", R"(,"ttl":"720h","owner":" team ","description":"Käse")",
            Session(kCarol, {"admins"}));
  ASSERT_EQ(made.Said(), "201");
  const std::string token = made.At("/token");
  const std::string principal = "service-account:ci:" + IdOf(token);
  EXPECT_THAT(token, testing::MatchesRegex("halo_sat_[0-9a-f]{80}"));
  EXPECT_EQ(api::ServiceTokenIdIn(token), made.At("/serviceToken/id"));
  EXPECT_EQ(HoursOfLife(made), 720);
  for (const auto& [member, value] : HttpHeaders{{"principal", principal},
                                                 {"role", "operator"},
                                                 {"scope", "{}"},
                                                 {"owner", "team"},
                                                 {"description", "Käse"},
                                                 {"createdBy", kCarol},
                                                 {"expired", "false"},
                                                 {"revoked", "false"},
                                                 {"revokedAt", "<absent>"}}) {
    EXPECT_EQ(made.At("/serviceToken/" + member), value);
  }
  EXPECT_EQ(a().Get(kTokens).At("/tokens/0"), made.At("/serviceToken"));
  const Answer me = a().Get("/api/v1/me", Bearer(token));
  EXPECT_EQ(me.At("/id") + " " + me.At("/kind"), principal + " service-account");
  EXPECT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", R"({"reason":"x"})", Bearer(token)).status,
            200);

  const Answer revoked = Revoke(token);
  EXPECT_EQ(revoked.At("/revokedBy") + " " + revoked.At("/revokeReason"), "ops leaked");
  EXPECT_EQ(Revoke(token, "again").body, revoked.body);
  EXPECT_EQ(a().Get(kTokens).At("/tokens/0"), revoked.At(""));
  EXPECT_EQ(a().Get("/api/v1/audit?action=toggle.kill").At("/entries/0/actor"), principal);
  for (const std::string action : {"create", "revoke"}) {
    const Answer audit = a().Get("/api/v1/audit?action=service-token." + action);
    ASSERT_EQ(audit.Count("/entries"), 1);
    EXPECT_EQ(audit.At("/entries/0/target"), IdOf(token));
    EXPECT_EQ(audit.At("/entries/0/details/principal"), principal);
  }
}

TEST_P(ServiceTokenTest, BadInputIsNamedAndChangesNothing) {
  flags["service-token-max-ttl"] = "2d";
  Start();
  for (const auto& [more, cause] :
       HttpHeaders{{R"(,"ttl":"59m")", "from 1h to 2d"},
                   {R"(,"ttl":"48h1s")", "from 1h to 2d"},
                   {R"(,"ttl":"-5h")", "from 1h to 2d"},
                   {R"(,"ttl":"99999999999d")", "from 1h to 2d"},
                   {R"(,"ttl":7200)", "ttl must be of type string"},
                   {R"(,"scope":{"rings":["ga"]})", "cannot enforce a scope"},
                   {R"(,"Scope":{})", "cannot enforce a scope"},
                   {R"(,"scopes":["ga"])", "scopes"},
                   {R"(,"owner":"a\nb")", "no control characters"},
                   {R"(,"owner":")" + std::string(257, 'x') + "\"", "256 characters"}}) {
    EXPECT_THAT(Order("ci", "viewer", more).Said(), AllOf(StartsWith("400 "), HasSubstr(cause)));
  }
  for (const std::string& name : std::vector<std::string>{"", "CI", "a:b", std::string(64, 'a')}) {
    EXPECT_THAT(Order(name, "viewer").Said(), StartsWith("400 name must"));
  }
  EXPECT_THAT(Order("ci", "root").Said(), StartsWith("400 role must"));
  EXPECT_EQ(a().Get(kTokens).Count("/tokens"), 0);

  EXPECT_EQ(HoursOfLife(Order("ci", "viewer")), 48);
  const std::string token = Make("viewer");
  EXPECT_THAT(Revoke(token, " ").Said(), StartsWith("400 reason is required"));
  EXPECT_THAT(Revoke(token, std::string(1001, 'x')).Said(), StartsWith("400 reason is required"));
  EXPECT_THAT(Revoke("halo_sat_xyz").Said(), StartsWith("400 id must"));
  EXPECT_EQ(Revoke("halo_sat_0123456789abcdef").Said(), "404 service token not found");
  EXPECT_EQ(SaidTo(token), "200");
  for (const std::string life : {"59m", "366d", "soon"}) {
    EXPECT_THAT(Shell("unset HALO_SERVER HALO_TOKEN; timeout 20 \"$SERVER\" serve --memory "
                      "--listen=127.0.0.1:0 --service-token-max-ttl=" +
                      life),
                HasSubstr("must be a duration from 1h to 365d"));
  }
}

TEST_P(ServiceTokenTest, TheTokenIsShownOnceAndItsHashNever) {
  flags["log-level"] = "debug";
  Start();
  const HttpHeaders once = {As(kAlice)[0], {"Idempotency-Key", "k"}};
  const Answer made = Order("ci", "admin", "", once);
  EXPECT_EQ(HoursOfLife(made), 90 * 24);
  EXPECT_EQ(made.Header("cache-control"), "no-store");
  const std::string token = made.At("/token");
  EXPECT_NE(Order("ci", "admin", "", once).At("/token"), token);
  support::RawClient watch = OpenStream(a(), "/api/v1/watch?streams=documents", token);
  const std::string other = Make("viewer");
  const std::string secret = token.substr(25);
  const std::string hash = api::TokenHash(other);
  std::string event = watch.ReadPast("service-token/");
  event += watch.ReadPast("\n\n");
  const std::string records = a().Get("/api/v1/streams/documents/records").body;
  const std::string audit = a().Get("/api/v1/audit").body;
  Must(a().server->Stop());
  for (const std::string& shown :
       {event, records, Shell(R"(halo journal cat --stream documents --show-secrets "$@")"),
        Shell(R"(halo replay --print --stream documents --show-secrets "$@")")}) {
    EXPECT_THAT(shown, AllOf(HasSubstr(IdOf(other)), HasSubstr(R"("body":"***")"),
                             Not(HasSubstr(hash)), Not(HasSubstr(engine::ToHex(hash)))));
  }
  const support::Process& process = a().server->process();
  EXPECT_THAT(audit + process.Stdout() + process.Stderr(),
              AllOf(Not(HasSubstr(secret)), Not(HasSubstr(hash))));
  EXPECT_EQ(Shell("grep -rl " + secret + " " + store->data_dir()), "1 ");
  EXPECT_THAT(Shell("grep -rl " + hash + " " + store->data_dir()), StartsWith("0 "));
}

TEST_P(ServiceTokenTest, ATokenEndsWithItsLife) {
  Start();
  const std::string brief = Order("ci", "viewer", R"(,"ttl":"1h")").At("/token");
  const std::string lasting = Order("ci", "viewer", R"(,"ttl":"1d")").At("/token");
  Start(ClockOffBy("+61m"));
  EXPECT_EQ(SaidTo(brief), "401 the service token has expired");
  EXPECT_EQ(a().Get(kClusters, Bearer(brief)).At("/code"), "HYPERFLEET-AUT-003");
  EXPECT_EQ(SaidTo(lasting), "200");
  EXPECT_EQ(a().Get(kTokens).At("/tokens/0/expired"), "true");
}

TEST_P(ServiceTokenReplicasTest, EveryReplicaRefusesARevokedTokenFromTheNextRequestOn) {
  StartTwo();
  const std::string cached = std::string(kClusters) + "?freshness=cached";
  for (const support::HttpRequest& route :
       std::vector<support::HttpRequest>{{"GET", cached},
                                         {"GET", "/api/v1/fleet?freshness=cached"},
                                         {"GET", "/api/v1/capabilities"},
                                         {"GET", kTokens},
                                         {"POST", kClusters, ClusterNamed("first")},
                                         {"POST", "/api/v1/users/bob/revoke-sessions"}}) {
    const std::string token = Make("admin");
    const support::HttpRequest request{route.method, route.path, route.body, Bearer(token)};
    EXPECT_LT(b().Call(request).status, 300) << route.path;
    ASSERT_EQ(Revoke(token).status, 200);
    for (const Replica* replica : {&b(), &a()}) {
      const Answer answer = replica->Call(request);
      EXPECT_EQ(answer.status, 401) << route.path;
      EXPECT_THAT(answer.body, HasSubstr("the service token is revoked"));
    }
  }
}

TEST_P(ServiceTokenReplicasTest, OpenStreamsEndWithTheirToken) {
  StartTwo();
  const std::string token = Make("viewer");
  support::RawClient watch = OpenStream(b(), "/api/v1/watch", token);
  support::RawClient changes = OpenStream(b(), "/api/v1/changes", token);
  support::RawClient kept = OpenStream(b(), "/api/v1/changes", Make("admin"));
  a().Post(kClusters, ClusterNamed("before"));
  EXPECT_THAT(watch.ReadPast("before"), HasSubstr("before"));
  Revoke(token);
  a().Post(kClusters, ClusterNamed("afterwards"));
  ASSERT_THAT(watch.ReadPast("\r\n0\r\n\r\n"),
              AllOf(HasSubstr("event: expired"), Not(HasSubstr("afterwards"))));
  EXPECT_THAT(changes.ReadPast("\r\n0\r\n\r\n"),
              AllOf(HasSubstr(R"({"reason":"session"})"), Not(HasSubstr("service-tokens"))));
  EXPECT_THAT(kept.ReadPast("service-tokens"), HasSubstr("service-tokens"));
}

TEST_P(ServiceTokenReplicasTest, WithoutTheStoreATokenIsRefused) {
  Start();
  const std::string token = Make("viewer");
  EXPECT_EQ(SaidTo(token), "200");
  TakeStoreAway();
  for (const std::string path : {kClusters, "/api/v1/fleet"}) {
    const Answer answer = a().Get(path + "?freshness=cached", Bearer(token));
    EXPECT_EQ(answer.status, 503);
    EXPECT_EQ(answer.Header("retry-after"), "1");
  }
  EXPECT_EQ(Revoke(token).status, 503);
  BringStoreBack();
  EXPECT_EQ(SaidTo(token), "200");
}

TEST_P(ServiceTokenReplicasTest, WrongTokensCountAsFailedAttemptsOnAllReplicas) {
  StartTwo();
  const std::string token = Make("viewer");
  const std::string dead = Make("viewer");
  Revoke(dead);
  const auto said = [](const Replica& replica, const std::string& text) {
    return replica.Get("/api/v1/me", From("192.0.2.7", Bearer(text))).Said();
  };
  const std::string wrong = token.substr(0, 25) + std::string(64, '0');
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(said(b(), dead), kRevoked);
    EXPECT_EQ(said(i % 2 == 0 ? a() : b(), wrong), "401 invalid service token");
  }
  EXPECT_EQ(said(b(), wrong), "429 too many failed attempts");
  EXPECT_EQ(said(b(), token), "200");
}

}  // namespace
}  // namespace plane::service_token_cases
