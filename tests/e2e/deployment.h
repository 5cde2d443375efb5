// DeploymentTest: a server process on files, configured and called as in a real deployment.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "tests/support/halo_server.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace deployment {

using support::HaloServer;
using support::HttpHeaders;
using support::HttpResponse;
using testing::HasSubstr;

inline constexpr char kClustersPath[] = "/api/hyperfleet/v1/clusters";

inline engine::Deadline Patience() {
  return engine::Deadline::After(std::chrono::seconds(30));
}

// Sends one request on a new connection. The status is 0 if there was no answer.
inline HttpResponse Send(const std::string& url, const support::HttpRequest& request) {
  return support::HttpClient(url).Call(request).value_or(HttpResponse{});
}

inline support::HttpRequest NewCluster(const std::string& name, const HttpHeaders& headers = {}) {
  return {"POST", kClustersPath, R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}", headers};
}

// Returns the first string member of that name in compact JSON; empty if there is none.
inline std::string StringMember(const std::string& json, const std::string& name) {
  const std::string key = "\"" + name + "\":\"";
  const std::size_t at = json.find(key);
  const std::string rest = at == std::string::npos ? "" : json.substr(at + key.size());
  return rest.substr(0, rest.find('"'));
}

class DeploymentTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK_AND_ASSIGN(store_, support::TestStore::OnFiles()); }

  absl::Status Start(const std::vector<std::string>& flags = {}) {
    auto server = HaloServer::Start(*store_, flags);
    if (server.ok()) {
      server_.swap(*server);
    }
    return server.status();
  }
  std::string Write(const std::string& name, const std::string& text) {
    return store_->directory().Write(name, text).value();
  }
  HttpResponse Call(const support::HttpRequest& request) { return Send(server_->url(), request); }
  HttpResponse Get(const std::string& path, const HttpHeaders& headers = {}) {
    return Call({.path = path, .headers = headers});
  }

  std::unique_ptr<support::TestStore> store_;
  std::unique_ptr<HaloServer> server_;
};

}  // namespace deployment
