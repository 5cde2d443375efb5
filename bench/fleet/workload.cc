#include "bench/fleet/workload.h"

#include <algorithm>

#include <absl/strings/str_format.h>
#include <absl/strings/str_replace.h>

#include "bench/support/clients.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "tests/support/poll.h"
#include "tests/support/token_key.h"

namespace bench {
namespace {

constexpr std::chrono::seconds kRetryPeriod(10);  // For a resource that is not reconciled.
constexpr std::chrono::seconds kSearchPeriod(5);
constexpr int kClustersPerFailure = 50;
constexpr char kFleetIssuer[] = "https://issuer.example";

}  // namespace

FleetWorkload::FleetWorkload(const FleetOptions& options)
    : options_(options),
      postgres_(OrDie(support::PostgresCluster::Start({{{"autovacuum_naptime", "1s"}}}))),
      store_(OrDie(support::TestStore::OnCluster(
          *postgres_, [this](const std::string& name) { return postgres_->Url(name); }))) {
  const auto key = support::TokenKey::Make("RS256", "fleet");
  const std::string keys = OrDie(store_->directory().Write("keys", support::KeySetText({&key})));
  const std::string config = absl::StrFormat(
      "server: {jwt: {configs: [{issuer_url: '%s', jwk_cert_file: '%s', audience: halo}]}}\n",
      kFleetIssuer, keys);
  flags_ = {"--config", OrDie(store_->directory().Write("config.yaml", config)), "--retention",
            absl::StrFormat("statuses=%ds", options.day_length.count())};
  const std::string claims = absl::StrFormat(
      R"({"iss":"%s","aud":"halo","exp":4102444800,"email":"adapter@fleet.example"})",
      kFleetIssuer);
  credentials_ = {{"Authorization", "Bearer " + key.Token(claims)}};
  server_ = StartServer();
  CreateResources();
  ScheduleSearches();
  std::ranges::stable_sort(schedule_, {}, &TimedRequest::due);
  for (const std::string stream : {"resources", "resources", "statuses"}) {
    const e2e::Watcher& watcher =
        watchers_.emplace_back(e2e::WatcherOptions{.url = [this] { return server_->url(); },
                                                   .query = "streams=" + stream,
                                                   .headers = credentials_,
                                                   .on_record = [this] { ++watch_events_; }});
    ENGINE_CHECK(support::WaitFor([&] { return watcher.streams() > 0; }, StepDeadline()));
  }
}

std::string FleetWorkload::Send(support::HttpClient& client, support::HttpRequest request) const {
  request.path.insert(0, kResourceApi);
  request.headers = credentials_;
  return CallOrDie(client, request);
}

void FleetWorkload::CreateResources() {
  std::vector<std::pair<std::string, std::string>> paths(options_.clusters);
  CallInParallel({server_->url()}, paths.size(), [&](auto& client, std::size_t i) {
    const auto create = [&](const std::string& list, const std::string& body) {
      return list + "/" + IdOfResource(Send(client, {"POST", list, WithName(body, i)}));
    };
    paths[i].first = create("clusters", options_.cluster_body);
    paths[i].second = create(paths[i].first + "/nodepools", options_.node_pool_body);
  });
  for (int i = 0; i < options_.clusters; ++i) {
    ScheduleAdapters(i, paths[i].first, kClusterAdapters);
    ScheduleAdapters(i, paths[i].second, {"validation", "hypershift"});
  }
  CallInParallel({server_->url()}, requests_.size(),
                 [this](auto& client, std::size_t i) { Send(client, requests_[i]); });
}

// The last adapter of a failing resource fails, and all of its adapters are woken together.
void FleetWorkload::ScheduleAdapters(int cluster, const std::string& path,
                                     const std::vector<const char*>& adapters) {
  const bool fails = cluster % kClustersPerFailure == 0;
  const std::chrono::seconds period = fails ? kRetryPeriod : kResyncPeriod;
  const std::string id = path.substr(path.rfind('/') + 1);
  for (const char* adapter : adapters) {
    requests_.push_back(
        {"PUT", path + "/statuses", ReportBody(adapter, id, !fails || adapter != adapters.back())});
    for (auto due = period * cluster / options_.clusters; due < kResyncPeriod; due += period) {
      schedule_.push_back({due, &requests_.back()});
    }
  }
}

// Run replaces CUTOFF with the time of one resync period ago.
void FleetWorkload::ScheduleSearches() {
  for (const char* kind : {"clusters", "nodepools"}) {
    for (const char* rest :
         {"'False'", "'True'+and+status.conditions.Reconciled.last_updated_time%3C'CUTOFF'"}) {
      requests_.push_back(
          {"GET", absl::StrFormat("%s?search=status.conditions.Reconciled%%3D%s", kind, rest)});
      for (std::chrono::seconds due = {}; due < kResyncPeriod; due += kSearchPeriod) {
        schedule_.push_back({due, &requests_.back()});
      }
    }
  }
}

void FleetWorkload::Run(std::chrono::hours length) {
  const engine::Duration began = Now();
  const auto period = std::chrono::floor<std::chrono::microseconds>(RealTimeOf(kResyncPeriod));
  const std::size_t count = length / kResyncPeriod * schedule_.size();
  CallInParallel({server_->url()}, count, [&](auto& client, std::size_t i) {
    const TimedRequest& timed = schedule_[i % schedule_.size()];
    Pause(began + period * static_cast<int>(i / schedule_.size()) + RealTimeOf(timed.due) - Now());
    support::HttpRequest request = *timed.request;
    const bool is_search = request.method == "GET";
    if (is_search) {
      const engine::Timestamp cutoff{engine::SystemClock().Now().micros - period.count()};
      absl::StrReplaceAll({{"CUTOFF", engine::FormatTimestamp(cutoff)}}, &request.path);
    }
    // A report that the server drops gets an answer without a body.
    if (!Send(client, std::move(request)).empty()) {
      ++(is_search ? searches_ : reports_);
    }
  });
}

engine::Duration FleetWorkload::RealTimeOf(engine::Duration simulated) const {
  const double scale = options_.day_length / (1.0 * std::chrono::days(1));
  return std::chrono::round<engine::Duration>(simulated * scale);
}

std::unique_ptr<support::HaloServer> FleetWorkload::StartServer() const {
  auto server = OrDie(support::HaloServer::Start(*store_, flags_));
  support::HttpClient client(server->url());
  Send(client, {"GET", "clusters?size=1"});
  return server;
}

}  // namespace bench
