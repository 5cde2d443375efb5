#include "tests/nemesis/budget_site.h"

#include <cmath>
#include <filesystem>

#include <absl/strings/str_format.h>

#include "engine/base/json/access.h"
#include "engine/base/status_macros.h"
#include "tests/support/poll.h"

namespace nemesis {
namespace {

constexpr char kSiteToken[] = "7c1e9b04d2a85f36e0b7491ac8d35f62";
constexpr std::int64_t kSiteNanosPerToken = 3001;
constexpr std::chrono::minutes kSitePatience(2);
// The windows are rolling, so the totals also hold across midnight.
constexpr char kSiteGateway[] = R"(apiVersion: halos.dev/v1
kind: Gateway
name: gateway
budgets:
  - {name: users, scope: user, window: rolling, period: 24h, limitUSD: 50, action: warn}
  - {name: groups, scope: group, groups: [eng], window: rolling, period: 7d, limitUSD: 5000,
     action: warn}
  - {name: rings, scope: ring, window: rolling, period: 7d, limitUSD: 5000, action: warn}
  - {name: company, scope: org, window: rolling, period: 30d, limitUSD: 90000, action: warn}
)";

std::string SiteRecord(int user, std::int64_t tokens) {
  return absl::StrFormat(
      R"({"subject":"u%d@example.com","groups":["eng"],"ring":"ga","usd":%de-9,"tokens":%d})", user,
      tokens * kSiteNanosPerToken, tokens);
}

}  // namespace

absl::Status BudgetSite::Start() {
  ASSIGN_OR_RETURN(primary_, support::PostgresCluster::Start());
  ASSIGN_OR_RETURN(standby_, support::PostgresCluster::StartStandby(*primary_, "two"));
  const auto url = [this](const std::string& database) {
    database_ = database;
    return absl::StrFormat("postgresql:///%s?host=%s,%s&port=%d,%d&user=postgres", database,
                           primary_->socket_directory(), standby_->socket_directory(),
                           primary_->port(), standby_->port());
  };
  ASSIGN_OR_RETURN(store_, support::TestStore::OnCluster(*primary_, url));
  RETURN_IF_ERROR(primary_->Set("synchronous_standby_names", "two"));
  primary_->Reload();
  const auto is_synchronous = [this] {
    return support::SqlValue(database_url(),
                             "select 1 from pg_stat_replication where sync_state = 'sync'")
        .ok();
  };
  if (!support::WaitFor(is_synchronous, engine::Deadline::After(kSitePatience))) {
    return absl::DeadlineExceededError("the standby did not become synchronous");
  }
  const support::PrivateDirectory& files = store_->directory();
  std::filesystem::create_directory(files.path() + "/policy");
  RETURN_IF_ERROR(files.Write("policy/halos.yaml", "org: acme\n").status());
  RETURN_IF_ERROR(files.Write("policy/gateway.yaml", kSiteGateway).status());
  ASSIGN_OR_RETURN(const std::string token, files.Write("gateway-token", kSiteToken));
  flags_ = {"--policy-dir", files.path() + "/policy", "--gateway-token-file", token};
  for (int replica = 0; replica < kReplicas; ++replica) {
    RETURN_IF_ERROR(Replace(replica));
  }
  for (int gateway = 0; gateway < load_.gateways; ++gateway) {
    gateways_.emplace_back("gateway", [this, gateway] { RunGateway(gateway); });
  }
  return absl::OkStatus();
}

// The successor starts first, so that gateways never call a port that the site has given up.
absl::Status BudgetSite::Replace(int replica) {
  ASSIGN_OR_RETURN(auto server, support::HaloServer::Start(*store_, flags_));
  servers_[replica].swap(server);
  const engine::MutexLock lock(mutex_);
  urls_[replica] = servers_[replica]->url();
  if (server != nullptr) {
    server->Kill();
  }
  return absl::OkStatus();
}

absl::Status BudgetSite::FailOver() {
  primary_->Kill();
  primary_.swap(standby_);
  return primary_->Promote();
}

void BudgetSite::StopGateways() {
  stopping_ = true;
  gateways_.clear();
}

// The first record holds the batch's number, so a doubled batch cannot hide a lost one.
void BudgetSite::RunGateway(int gateway) {
  std::string others;
  for (int record = 1; record < load_.records; ++record) {
    others += "," + SiteRecord(UserOf(gateway, record), record);
  }
  auto next = engine::Deadline::After(load_.interval * gateway / load_.gateways);
  while (!support::WaitFor([this] { return stopping_.load(); }, next, next.Remaining())) {
    next = engine::Deadline::After(load_.interval);
    const std::int64_t number = ++batches_[gateway];
    Deliver(gateway, absl::StrFormat(R"({"batch":"%016d%016d","records":[%s%s]})", gateway, number,
                                     SiteRecord(UserOf(gateway, 0), number), others));
  }
}

// A batch that is given up makes Verify fail.
void BudgetSite::Deliver(int replica, const std::string& body) {
  const engine::Duration began = engine::SystemClock().SinceBoot();
  const auto attempt = [&] {
    const auto answer = support::HttpClient(UrlOf(replica++), std::chrono::seconds(5))
                            .Post("/api/v1/gateway/budget/usage", body,
                                  {{"Authorization", std::string("Bearer ") + kSiteToken}});
    const engine::MutexLock lock(mutex_);
    if (!answer.ok() || answer->status != 200) {
      ++progress_.resent;
      return false;
    }
    progress_.duplicates += answer->body.find("true") == std::string::npos ? 0 : 1;
    progress_.micros.push_back(
        std::chrono::duration<double, std::micro>(engine::SystemClock().SinceBoot() - began)
            .count());
    return true;
  };
  support::WaitFor(attempt, engine::Deadline::After(kSitePatience),
                   load_.interval + std::chrono::milliseconds(20));
}

absl::Status BudgetSite::Verify() {
  std::map<std::string, std::int64_t> expected;
  for (int gateway = 0; gateway < load_.gateways; ++gateway) {
    const std::int64_t batches = batches_[gateway];
    for (int record = 0; batches > 0 && record < load_.records; ++record) {
      const std::int64_t tokens = record == 0 ? batches * (batches + 1) / 2 : batches * record;
      expected[absl::StrFormat("user:u%d@example.com", UserOf(gateway, record))] += tokens;
      expected["org"] += tokens;
    }
  }
  expected["ring:ga"] = expected["group:eng"] = expected["org"];
  ASSIGN_OR_RETURN(const auto answer, support::HttpClient(UrlOf(0)).Get(
                                          "/api/v1/budgets", support::HaloServer::Admin()));
  if (answer.status != 200) {
    return absl::UnavailableError(answer.body);
  }
  const engine::JsonValue list = engine::ParseJson(answer.body).value.value();
  for (const engine::JsonValue& counter : list.at("budgets").as_array()) {
    const std::string key(engine::ViewOf(counter.at("key")));
    if (counter.at("spentTokens").as_int64() != expected[key] ||
        std::llround(counter.at("spentUSD").to_number<double>() * 1e9) !=
            expected[key] * kSiteNanosPerToken) {
      return absl::DataLossError(key + " differs from what was sent");
    }
    expected.erase(key);
  }
  return expected.empty() ? absl::OkStatus()
                          : absl::DataLossError(expected.begin()->first + " is missing");
}

BudgetSite::Progress BudgetSite::progress() {
  const engine::MutexLock lock(mutex_);
  return progress_;
}

std::string BudgetSite::UrlOf(int replica) {
  const engine::MutexLock lock(mutex_);
  return urls_[replica % kReplicas];
}

}  // namespace nemesis
