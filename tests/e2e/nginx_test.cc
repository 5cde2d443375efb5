// The server behind a real nginx.

#include <atomic>
#include <deque>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/base/thread.h"
#include "tests/e2e/deployment.h"
#include "tests/support/reserved_address.h"

namespace deployment {
namespace {

// nginx connects from 127.0.0.2, so that the server can tell it from the client.
constexpr char kNginxConfig[] = R"(
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
  access_log off;
  client_body_temp_path temp;
  proxy_temp_path temp;
  fastcgi_temp_path temp;
  uwsgi_temp_path temp;
  scgi_temp_path temp;
  upstream halo { %s keepalive 16; }
  server {
    listen %s;
    location / {
      proxy_pass http://halo;
      proxy_bind 127.0.0.2;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }
}
)";

class NginxTest : public DeploymentTest {
 protected:
  std::string ReserveAddress() { return reserved_.emplace_back().text(); }

  absl::Status StartNginx(const std::vector<std::string>& upstream_urls) {
    std::string servers;
    for (const std::string& url : upstream_urls) {
      servers += absl::StrFormat("server %s max_fails=0;", url.substr(url.rfind('/') + 1));
    }
    const std::string address = ReserveAddress();
    const std::string config = Write("nginx.conf", absl::StrFormat(kNginxConfig, servers, address));
    const std::vector<std::string> argv = {"/usr/sbin/nginx",          "-e", "stderr", "-p",
                                           store_->directory().path(), "-c", config};
    ASSIGN_OR_RETURN(nginx_, support::Process::Start({.argv = argv}));
    proxy_ = "http://" + address;
    const bool is_up = support::WaitFor(
        [&] { return Send(proxy_, {.path = "/healthz"}).status == 200; }, Patience());
    return is_up ? absl::OkStatus() : absl::InternalError(nginx_->Stderr());
  }

  std::deque<support::ReservedAddress> reserved_;
  std::unique_ptr<support::Process> nginx_;
  std::string proxy_;
};

TEST_F(NginxTest, TheAuditHasTheClientsAddress) {
  ASSERT_OK(Start({"--trusted-proxy-cidrs", "127.0.0.2"}));
  ASSERT_OK(StartNginx({server_->url()}));
  HttpHeaders headers = HaloServer::Admin();
  headers.emplace_back("X-Forwarded-For", "192.0.2.66");
  const auto last_ip = [&] {
    return StringMember(Get("/api/v1/audit?limit=1", headers).body, "ip");
  };
  EXPECT_EQ(Send(proxy_, NewCluster("proxied", headers)).status, 201);
  EXPECT_EQ(last_ip(), "127.0.0.1");
  EXPECT_EQ(
      Send(proxy_, {"POST", "/api/v1/experiments/e/kill", R"({"reason":"x"})", headers}).status,
      200);
  EXPECT_EQ(last_ip(), "127.0.0.1");
  EXPECT_EQ(Call(NewCluster("direct", headers)).status, 201);
  EXPECT_EQ(last_ip(), "127.0.0.1");
}

TEST_F(NginxTest, APageOfTheSameOriginMayWriteThoughHostIsChanged) {
  ASSERT_OK(Start({"--server-jwt-enabled=false"}));
  ASSERT_OK(StartNginx({server_->url()}));
  EXPECT_EQ(Send(proxy_, NewCluster("one", {{"Origin", proxy_}})).status, 403);
  for (const std::string site : {"same-site", "cross-site", "none", "same-origin"}) {
    EXPECT_EQ(
        Send(proxy_, NewCluster("one", {{"Origin", proxy_}, {"Sec-Fetch-Site", site}})).status,
        site == "same-origin" ? 201 : 403);
  }
}

TEST_F(NginxTest, RestartsUnderLoadFailNoRequest) {
  ASSERT_OK_AND_ASSIGN(store_, support::TestStore::OnPostgres());
  ASSERT_OK_AND_ASSIGN(const auto other, HaloServer::Start(*store_));
  const std::vector<std::string> flags = {"--listen", ReserveAddress(), "--shutdown-delay",
                                          "200ms"};
  ASSERT_OK(Start(flags));
  ASSERT_OK(StartNginx({server_->url(), other->url()}));
  std::atomic<bool> stop = false;
  std::atomic<int> sent = 0;
  const auto write = [&] {
    support::HttpClient client(proxy_);
    while (!stop) {
      ASSERT_OK_AND_ASSIGN(
          const HttpResponse made,
          client.Call(NewCluster(absl::StrFormat("new%d", ++sent), HaloServer::Admin())));
      EXPECT_EQ(made.status, 201) << made.body;
    }
  };
  std::vector<engine::Thread> clients(8);
  for (engine::Thread& client : clients) {
    client = engine::Thread("client", write);
  }
  for (int round = 0; round < 3; ++round) {
    const int goal = sent + 100;
    EXPECT_TRUE(support::WaitFor([&] { return sent >= goal; }, Patience()));
    EXPECT_OK(server_->Stop());
    EXPECT_OK(Start(flags));
  }
  stop = true;
}

}  // namespace
}  // namespace deployment
