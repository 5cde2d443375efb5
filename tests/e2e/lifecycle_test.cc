// What probes and load balancers see while the server starts and stops.

#include "tests/e2e/deployment.h"

namespace deployment {
namespace {

using LifecycleTest = DeploymentTest;

std::string LoggedUrl(support::Process& server, const std::string& message) {
  return "http://" + StringMember(server.WaitForErrorLine(message, Patience()).value(), "address");
}

bool ReadinessSays(const std::string& url, const std::string& text) {
  return support::WaitFor(
      [&] { return Send(url, {.path = "/readyz"}).body.find(text) != std::string::npos; },
      Patience());
}

TEST_F(LifecycleTest, ProbesAreAnsweredWhileTheDatabaseIsAwayAtTheStart) {
  ASSERT_OK_AND_ASSIGN(const auto cluster, support::PostgresCluster::Start());
  const std::string url_file = Write("url", cluster->Url("postgres"));
  for (const char* migrate : {"HALO_AUTO_MIGRATE=true", "HALO_AUTO_MIGRATE=false"}) {
    ASSERT_OK(cluster->Stop(support::StopMode::kFast));
    const std::vector<std::string> argv = {support::Program("halo-server"),
                                           "serve",
                                           "--listen=127.0.0.1:0",
                                           "--health-listen=127.0.0.1:0",
                                           "--server-jwt-enabled=false",
                                           "--database-url-file=" + url_file,
                                           "--database-connect-attempts=10000",
                                           "--database-connect-interval=20ms"};
    ASSERT_OK_AND_ASSIGN(const auto server,
                         support::Process::Start({.argv = argv, .env = {migrate}}));
    const std::string api = LoggedUrl(*server, "answering probes");
    const std::string health = LoggedUrl(*server, "also listening");
    for (const std::string& url : {api, health}) {
      EXPECT_EQ(Send(url, {.path = "/healthz"}).status, 200);
      EXPECT_EQ(Send(url, {.path = "/readyz"}).status, 503);
      EXPECT_TRUE(ReadinessSays(url, "the store cannot be reached"));
    }
    support::HttpClient client(api);
    ASSERT_OK_AND_ASSIGN(const HttpResponse refused, client.Call(NewCluster("early")));
    EXPECT_EQ(refused.status, 503);
    EXPECT_EQ(StringMember(refused.body, "outcome"), "none");
    EXPECT_EQ(server->Stdout(), "");

    ASSERT_OK(cluster->StartAgain());
    EXPECT_TRUE(ReadinessSays(health, R"("status":"ok")"));
    ASSERT_OK_AND_ASSIGN(const HttpResponse served, client.Get(kClustersPath));
    EXPECT_EQ(served.status, 200);
    EXPECT_EQ(client.connections(), 1);
  }
}

TEST_F(LifecycleTest, NewConnectionsAreServedDuringTheShutdownDelay) {
  ASSERT_OK(Start({"--shutdown-delay", "10m"}));
  server_->process().Signal(SIGTERM);
  ASSERT_TRUE(ReadinessSays(server_->url(), "shutting_down"));
  const HttpResponse made = Call(NewCluster("late"));
  EXPECT_EQ(made.status, 201);
  EXPECT_EQ(made.Header("connection"), "close");
}

TEST_F(LifecycleTest, AnInterruptSkipsTheShutdownDelay) {
  ASSERT_OK(Start({"--shutdown-delay", "10m"}));
  server_->process().Signal(SIGINT);
  ASSERT_OK_AND_ASSIGN(const support::ExitStatus exit, server_->process().Wait(Patience()));
  EXPECT_EQ(exit.code, 0);
}

}  // namespace
}  // namespace deployment
