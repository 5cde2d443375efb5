// The server's part in `halo login`, and the life of the session that it hands over.

#include "api/control/people/cookie.h"
#include "api/http/transport.h"
#include "tests/control_plane/cli_login/fixture.h"
#include "tests/control_plane/scim/calls.h"
#include "tests/support/postgres.h"

namespace plane::cli_login {
namespace {

class CliLoginTest : public CliLoginPlane {
 protected:
  Answer Begin(const HttpHeaders& headers = {}, const std::string& host = "laptop") {
    return a().Post("/auth/cli/start", R"({"host":")" + host + "\"}", headers);
  }
  Answer Poll(const Answer& begun, const HttpHeaders& headers = {}) {
    return b().Post("/auth/cli/poll", R"({"secret":")" + begun.At("/secret") + "\"}", headers);
  }
};
ON_STORES(CliLoginTest, "Files");

class CliLoginReplicasTest : public CliLoginTest {};
ON_STORES(CliLoginReplicasTest, "Postgres");

TEST_P(CliLoginTest, ACodeAndItsSecretWorkOnce) {
  Start();
  const HttpHeaders carol = Session(kCarol, {"viewers"});
  const Answer begun = Begin(From("192.0.2.7"));
  const std::string code = begun.At("/code");
  EXPECT_THAT(code, testing::MatchesRegex("[B-Z]{4}-[B-Z]{4}"));
  EXPECT_EQ(Poll(begun).body, R"({"status":"pending"})");
  const Answer seen = Enter("lookup", " " + code.substr(0, 4) + " – " + code.substr(5), carol);
  EXPECT_EQ(seen.At("/host") + " " + seen.At("/address"), "laptop 192.0.2.7");
  EXPECT_EQ(seen.At("/sameAddress"), "false");
  EXPECT_EQ(Enter("lookup", code, From("192.0.2.7", carol)).At("/sameAddress"), "true");
  EXPECT_EQ(Poll(begun).At("/status"), "pending");

  EXPECT_EQ(Enter("confirm", code, carol).status, 204);
  EXPECT_EQ(Enter("confirm", code, Session(kAlice)).status, 404);
  const Answer confirmed = Poll(begun);
  // It is the same session, so a login of the command line prolongs none.
  EXPECT_EQ("halo_session=" + confirmed.At("/session"), carol[0].second);
  EXPECT_EQ(confirmed.Header("cache-control"), "no-store");
  EXPECT_EQ(Poll(begun).status, 400);

  const Answer audit = a().Get("/api/v1/audit?action=login.cli");
  EXPECT_EQ(audit.At("/entries/0/actor"), kCarol);
  EXPECT_EQ(audit.At("/entries/0/details"), R"({"address":"192.0.2.7","host":"laptop"})");
  const std::string log = a().server->process().Stderr() + a().server->process().Stdout();
  for (const std::string& secret : {code, begun.At("/secret"), confirmed.At("/session")}) {
    EXPECT_THAT(log + audit.body, Not(HasSubstr(secret)));
  }
}

TEST_P(CliLoginTest, TheCommandsSessionHasNoIdleLimit) {
  Start();
  const std::int64_t now = engine::SystemClock().Now().micros / 1'000'000;
  api::Cookie session{.user = kCarol, .last_seen_seconds = now, .expires_seconds = now + 9000};
  const Answer begun = Begin();
  const HttpHeaders browser = {{"Cookie", "halo_session=" + SealCookie(session, kSessionKey)}};
  EXPECT_EQ(Enter("confirm", begun.At("/code"), browser).status, 204);
  session.last_seen_seconds = 0;
  EXPECT_EQ(Poll(begun).At("/session"), SealCookie(session, kSessionKey));
}

TEST_P(CliLoginTest, OnlyAPersonOnTheServersOwnPageDecides) {
  Start();
  const HttpHeaders::value_type foreign = {"Origin", "https://other.example.com"};
  const Answer begun = Begin({}, "the IT desk asks you to confirm");
  const std::string code = begun.At("/code");
  const HttpHeaders carol = Session(kCarol);
  EXPECT_EQ(Begin({foreign}).status, 403);
  EXPECT_EQ(Enter("lookup", code, {}).status, 401);
  EXPECT_EQ(Enter("confirm", code, {carol[0], foreign}).status, 403);
  EXPECT_EQ(Enter("confirm", code, {carol[0], As(kAlice)[0]}).status, 403);
  EXPECT_EQ(a().Get("/", {}).Header("x-frame-options"), "DENY");
  EXPECT_EQ(Enter("lookup", code, carol).At("/host"), "");
  EXPECT_EQ(a().Post("/auth/cli/start", "[", {}).status, 400);
  EXPECT_EQ(Begin({}, std::string(2000, 'a')).status, 400);

  const auto login = Spawn("halo login $A");
  EXPECT_EQ(Enter("deny", CodeOf(*login), carol).status, 204);
  EXPECT_THAT(Outcome(*login), AllOf(StartsWith("1 Your code is"),
                                     HasSubstr("enter it:\n  " + a().server->url() + "/#/cli\n"),
                                     EndsWith("error: the login was denied in the browser\n")));
  EXPECT_EQ(Run("test ! -e $FILE"), "0 ");
  EXPECT_EQ(a().Get("/api/v1/audit?action=login.cli.denied").At("/entries/0/actor"), kCarol);
}

TEST_P(CliLoginTest, GuessesAndStartsAreLimited) {
  Start();
  const Answer begun = Begin();
  const HttpHeaders guesser = From("192.0.2.1", Session(kCarol));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Enter("lookup", "AAAA-AAAA", guesser).status, 404);
    EXPECT_EQ(Poll({}, From("192.0.2.1")).status, 400);
  }
  EXPECT_EQ(Enter("confirm", begun.At("/code"), guesser).status, 429);
  EXPECT_EQ(Poll({}, From("192.0.2.1")).status, 429);
  EXPECT_EQ(Poll(begun, From("192.0.2.1")).At("/status"), "pending");

  support::HttpClient client(a().server->url());
  const auto count_starts = [&client](int address, int tries) {
    const HttpHeaders from = From("198.51.100." + std::to_string(address));
    int started = 0;
    while (tries-- > 0) {
      started += Must(client.Post("/auth/cli/start", "{}", from)).status == 200 ? 1 : 0;
    }
    return started;
  };
  int all = count_starts(0, 40);
  ASSERT_EQ(all, 30);
  for (int address = 1; address < 17; ++address) {
    all += count_starts(address, 30);
  }
  EXPECT_EQ(all, 499);
}

TEST_P(CliLoginTest, TheBrowserOpensWithoutAShellAndOnlyWhereThereIsOne) {
  Start();
  Write("my bin/xdg-open", "#!/bin/sh\necho \"$*\" >> opened\n");
  Run("chmod +x 'my bin/xdg-open'");
  const auto said = [this](const std::string& variables, const std::string& flag = "") {
    const auto login =
        Spawn("exec env PATH=\"$PWD/my bin:$PATH\" " + variables + " \"$HALO\" login $A " + flag);
    return Must(login->WaitForErrorLine("/#/cli", Soon()));
  };
  const std::string page = a().server->url() + "/#/cli";
  EXPECT_EQ(said("DISPLAY=:9", "--no-browser"), "  " + page);
  EXPECT_EQ(said("DISPLAY=:9 SSH_CONNECTION=x"), "  " + page);
  EXPECT_EQ(said("BROWSER=./missing"), "  " + page);
  for (const auto& [variables, before] : {std::pair("DISPLAY=:9", ""),
                                          {"SSH_CONNECTION=x BROWSER=\"$PWD/my bin/xdg-open\"", ""},
                                          {"BROWSER='xdg-open $HOME; %s:other'", "$HOME; "}}) {
    const std::string link = said(variables).substr(2);
    EXPECT_THAT(link, StartsWith(page + "?code="));
    const std::string expected = "0 " + (before + link) + "\n";
    EXPECT_TRUE(Eventually([&] { return Run("cat opened") == expected; })) << variables;
    Run("rm opened");
  }
}

TEST_P(CliLoginTest, AServerThatCannotLogInIsNamed) {
  api::Router router;
  router.Handle(api::Method::kPost, "/odd/auth/cli/start",
                [](const api::RequestPtr&, api::Responder responder) {
                  responder.Answer(api::JsonResponse(
                      200, R"({"secret":"s","code":"B","expiresIn":0,"baseURL":"file:///etc"})"));
                });
  api::Transport mock({});
  const std::string url = "http://" + Must(mock.Listen("127.0.0.1:0", router));
  mock.Start();
  EXPECT_THAT(Run("halo login " + url), AllOf(StartsWith("1 "), HasSubstr("offers no login")));
  EXPECT_THAT(Run("halo login " + url + "/odd"), HasSubstr("no http address"));
  EXPECT_THAT(Run("halo login http://me:secret@" + url.substr(7)),
              AllOf(HasSubstr("must have an https URL"), Not(HasSubstr("secret"))));
  EXPECT_THAT(Run("halo login"),
              StartsWith("2 error: name the server with --server or HALO_SERVER, "
                         "or run `halo login URL`\n"));
}

TEST_P(CliLoginReplicasTest, AnyReplicaServesAStepAndTheStoreHasNoSecret) {
  StartTwo();
  const Answer begun = Begin();
  const Answer late = Begin();
  const std::string session = SessionValue(kCarol);
  const HttpHeaders carol = {{"Cookie", "halo_session=" + session}};
  EXPECT_EQ(Enter("confirm", begun.At("/code"), carol).status, 204);
  const std::string rows = Must(support::SqlValue(
      store->owner_url(), "select string_agg(encode(key || value, 'escape'), ' ') from halo_kv"));
  for (const std::string& secret : {late.At("/code"), begun.At("/secret"), session}) {
    EXPECT_THAT(rows, Not(HasSubstr(secret)));
  }
  EXPECT_EQ(Poll(begun).At("/session"), session);

  // Ten minutes pass while a command waits.
  const auto login = Spawn("halo login $A");
  const std::string code = CodeOf(*login);
  Must(support::Sql(store->owner_url(),
                    "update halo_kv set expires_at = expires_at - interval '10 minutes' "
                    "where key like 'cli-%'"));
  EXPECT_EQ(Enter("confirm", code, carol).status, 404);
  EXPECT_THAT(Outcome(*login), EndsWith("the code has expired; run `halo login` again\n"));
}

TEST_P(CliLoginReplicasTest, TheStoredCredentialEndsWithTheSession) {
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  flags["workload-key-file"] = Write("workload.pem", PrivateKeyPem("workload"));
  Replace("policy/halos.yaml", "selfService:", "agents: {actors: [{name: planner}]}\nselfService:");
  StartTwo();
  const std::string provisioned = "Users/" + ProvisionUser(b(), "left");
  std::vector<std::unique_ptr<support::Process>> logins;
  for (const std::string user : {"browser", "revoked", "left", "old", "out"}) {
    logins.push_back(Spawn("halo login $A --name " + user));
    ASSERT_EQ(Enter("confirm", CodeOf(*logins.back()), Session(user)).status, 204);
  }
  for (const auto& login : logins) {
    ASSERT_THAT(Outcome(*login), StartsWith("0 logged in to " + a().server->url() + " as "));
  }
  EXPECT_EQ(Run("stat -c %a $FILE ${FILE%/*}"), "0 600\n700\n");
  EXPECT_THAT(Run("HALO_CONTEXT=left halo agents delegate planner"), StartsWith("0 ey"));
  for (const std::string command : {"agents delegate planner", "logout"}) {
    EXPECT_THAT(Run("HALO_CONTEXT=left HALO_TOKEN=other halo " + command),
                StartsWith("1 error: HALO_TOKEN is "));
  }

  EXPECT_EQ(b().Post("/auth/logout", "", Session("browser")).status, 204);
  EXPECT_EQ(b().Post("/api/v1/users/revoked/revoke-sessions").status, 204);
  EXPECT_EQ(ScimPatch(b(), provisioned, kDeactivate).status, 200);
  Run(R"(sed -i '/"old"/s/"expiresAt":"..../"expiresAt":"2001/' $FILE)");
  const std::string again = "run `halo login " + a().server->url() + "`\n";
  for (const std::string user : {"browser", "revoked", "left", "old"}) {
    for (const char* command : {" halo me", " halo agents delegate planner"}) {
      EXPECT_THAT(Run("HALO_CONTEXT=" + user + command),
                  AllOf(StartsWith("1 "), HasSubstr("your login has ended"), EndsWith(again)));
    }
  }

  const HttpHeaders elsewhere = Session("out");
  EXPECT_THAT(Run("halo context use out; halo logout"), EndsWith("logged out everywhere\n"));
  EXPECT_EQ(b().Get("/api/v1/me", elsewhere).status, 401);
  EXPECT_EQ(Run("halo me"), "1 error: you are logged out; " + again);
  EXPECT_EQ(Run("grep -c '\"session\"' $FILE"), "0 4\n");

  TakeStoreAway();
  EXPECT_THAT(Run("HALO_CONTEXT=revoked halo me"), EndsWith("state store unavailable\n"));
  EXPECT_THAT(Run("HALO_CONTEXT=revoked halo logout"),
              StartsWith("1 error: the session is removed from this machine, but goes on"));
  EXPECT_EQ(Run("grep -c '\"session\"' $FILE"), "0 3\n");
}

}  // namespace
}  // namespace plane::cli_login
