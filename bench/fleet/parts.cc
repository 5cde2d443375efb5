#include "bench/fleet/parts.h"

#include <array>
#include <ctime>

#include "bench/devices/site.h"
#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "engine/base/check.h"
#include "tests/support/paths.h"
#include "tests/support/poll.h"

namespace bench {
namespace {

constexpr int kInterleavedRounds = 5;
constexpr int kFailovers = 3;

// Holds each round's figure for the baseline, and for what is compared with it.
using Comparison = std::array<std::vector<double>, 2>;
using StorePair = std::array<const FleetStore*, 2>;
using ThreeReplicas = std::array<std::unique_ptr<support::HaloServer>, 3>;

// The sides take turns to go first.
void Interleave(const std::function<void(int side)>& measure) {
  for (int round = 0; round < kInterleavedRounds; ++round) {
    measure(round % 2);
    measure(1 - round % 2);
  }
}

void PrintComparison(const std::string& work, const Comparison& sides, const char* unit,
                     std::optional<double> must = {}) {
  std::vector<double> ratios(sides[0].size());
  std::ranges::transform(sides[1], sides[0], ratios.begin(), std::divides());
  PrintResult(absl::StrFormat("%s (%s against %s %s)", work, Rounded(Median(sides[1])),
                              Rounded(Median(sides[0])), unit),
              ratios, "x", must);
}

struct StartFigures {
  Comparison seconds;
  Comparison megabytes;
};

StartFigures CompareStarts(const StorePair& stores, double empty_server_bytes) {
  StartFigures figures;
  std::ranges::for_each(stores, &FleetStore::Vacuum);
  Interleave([&](int side) {
    const engine::Duration began = Now();
    const auto server = stores[side]->StartServer();
    figures.seconds[side].push_back(MicrosSince(began) / 1e6);
    figures.megabytes[side].push_back((ResidentBytes(*server) - empty_server_bytes) / 1e6);
    OrDie(server->Stop());
  });
  return figures;
}

double ProcessorMicros(support::HaloServer& server) {
  clockid_t clock = 0;
  timespec used{};
  ENGINE_CHECK(clock_getcpuclockid(server.process().pid(), &clock) == 0 &&
               clock_gettime(clock, &used) == 0);
  return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

// A new server reads old rows in the background, with pauses of up to a second.
void WaitUntilIdle(std::span<const std::unique_ptr<support::HaloServer>> servers) {
  double before = 0;
  const auto is_idle = [&] {
    double used = 0;
    for (const auto& server : servers) {
      used += ProcessorMicros(*server);
    }
    return used - std::exchange(before, used) < 150'000;
  };
  ENGINE_CHECK(support::WaitFor(is_idle, engine::Deadline::After(std::chrono::minutes(5)),
                                std::chrono::seconds(2)));
}

// One client mostly waits for the disk, which would hide a slower server. Processor time shows it.
void CompareReports(const std::string& subject, const StorePair& stores) {
  const std::array servers = {stores[0]->StartServer(), stores[1]->StartServer()};
  WaitUntilIdle(servers);
  const std::size_t count = stores[0]->clusters();
  Comparison latency;
  Comparison processor;
  Interleave([&](int side) {
    support::HaloServer& server = *servers[side];
    const auto send = [&](support::HttpClient& client, std::size_t i) {
      CallOrDie(client, stores[side]->Report(i * stores[side]->clusters() / count));
    };
    const double before = ProcessorMicros(server);
    CallInParallel({server.url()}, count, send);
    processor[side].push_back((ProcessorMicros(server) - before) / static_cast<double>(count));
    support::HttpClient client(server.url());
    std::vector<double> micros;
    for (std::size_t i = 0; i < count; i += 20) {
      const engine::Duration began = Now();
      send(client, i);
      micros.push_back(MicrosSince(began));
    }
    latency[side].push_back(Median(micros));
  });
  PrintComparison(subject + "latency of a report", latency, "µs", 1.5);
  PrintComparison(subject + "processor time of a report", processor, "µs", 1.5);
}

// Polls all replicas at once, until each has answered with 200. That answer must contain `text`.
void WaitUntilAllShow(const ThreeReplicas& replicas, const std::string& path,
                      const std::string& text) {
  std::deque<engine::Thread> threads;
  for (const auto& replica : replicas) {
    threads.emplace_back("poll", [&, url = replica->url()] {
      support::HttpClient client(url);
      support::HttpResponse response;
      const auto is_served = [&] {
        response = OrDie(client.Call({"GET", path, "", support::HaloServer::Admin()}));
        return response.status == 200;
      };
      if (!support::WaitFor(is_served, StepDeadline(), std::chrono::milliseconds(20)) ||
          response.body.find(text) == std::string::npos) {
        OrDie(absl::InternalError(absl::StrFormat("%s lacks %s: %s", path, text, response.body)));
      }
    });
  }
}

}  // namespace

FleetStore& FleetParts::DayZero() {
  if (day_zero_ == nullptr) {
    day_zero_ = std::make_unique<FleetStore>(sizes_.clusters, payload_);
    const engine::Duration began = Now();
    const auto server = day_zero_->StartServer();
    PrintResult("start on an empty store", {MicrosSince(began) / 1e6}, " s");
    empty_server_bytes_ = ResidentBytes(*server);
    day_zero_->FillThrough(*server);
    const auto clusters = static_cast<double>(sizes_.clusters);
    PrintResult("memory of a cluster with four reports",
                {(ResidentBytes(*server) - empty_server_bytes_) / 1024 / clusters}, " KiB", 9);
    PrintResult("store on day 0", {StoredBytes(day_zero_->url()) / 1e6}, " MB");
    OrDie(server->Stop());
  }
  return *day_zero_;
}

FleetStore& FleetParts::DayOne() {
  if (day_one_ == nullptr) {
    day_one_ = std::make_unique<FleetStore>(sizes_.clusters, payload_);
    day_one_->FillInProcess();
    const double before = StoredBytes(day_one_->url());
    day_one_->RepeatReports(kResyncsPerDay);
    const double after = StoredBytes(day_one_->url());
    PrintResult("store after a day", {after / 1e6}, " MB");
    PrintResult("stored for an adapter's repeated report",
                {(after - before) / static_cast<double>(kResyncsPerDay * day_one_->reports())},
                " bytes", kMaxReportBytes);
  }
  return *day_one_;
}

void FleetParts::MeasureStart() {
  const StorePair stores = {&DayZero(), &DayOne()};
  const StartFigures starts = CompareStarts(stores, empty_server_bytes_);
  PrintComparison("start after a day, against day 0", starts.seconds, "s", 3);
  PrintComparison("memory after that start", starts.megabytes, "MB");
}

void FleetParts::MeasureFailover() {
  FleetStore& store = DayOne();
  store.Vacuum();
  std::vector<double> promoted;
  std::vector<double> killed;
  std::vector<double> served;
  for (int round = 0; round < kFailovers; ++round) {
    store.StartStandby();
    const ThreeReplicas replicas = {store.StartServer(), store.StartServer(), store.StartServer()};
    WaitUntilIdle(replicas);
    store.DisconnectStandby();
    CallInParallel({replicas[0]->url()}, store.clusters() / 10 + 1,
                   [&](auto& client, std::size_t i) { CallOrDie(client, store.Report(i)); });
    const std::string experiment = absl::StrFormat("lost-%d", round);
    support::HttpClient client(replicas[0]->url());
    CallOrDie(client, {"POST", "/api/v1/experiments/" + experiment + "/kill",
                       R"({"reason":"too many errors"})", support::HaloServer::Admin()});
    WaitUntilAllShow(replicas, "/api/v1/killswitch", experiment);

    const engine::Duration began = Now();
    store.FailOver();
    promoted.push_back(MicrosSince(began) / 1e6);
    engine::Thread reader("reader", [&] {
      WaitUntilAllShow(replicas, absl::StrFormat("%s?size=1", support::kClusters), "Reconciled");
      served.push_back(MicrosSince(began) / 1e6);
    });
    WaitUntilAllShow(replicas, "/api/v1/killswitch", experiment);
    killed.push_back(MicrosSince(began) / 1e6);
    reader.Join();
    for (const auto& replica : replicas) {
      OrDie(replica->process().WaitForErrorLine("history changed", StepDeadline()));
      OrDie(replica->Stop());
    }
  }
  PrintResult("failover: the standby is promoted", promoted, " s");
  PrintResult("failover: the lost kill holds on all replicas", killed, " s");
  PrintResult("failover: all replicas serve resources", served, " s");
}

void FleetParts::MeasureAudit() {
  const StorePair stores = {&DayZero(), &DayOne()};
  stores[1]->GrowAuditTo(sizes_.audit_entries);
  PrintComparison(absl::StrFormat("start after a day with %s audit entries, against day 0",
                                  WithCommas(sizes_.audit_entries)),
                  CompareStarts(stores, empty_server_bytes_).seconds, "s", 3);
}

void FleetParts::MeasureScale() {
  FleetStore large(10 * sizes_.clusters, payload_);
  const StorePair stores = {&DayZero(), &large};
  large.FillInProcess();
  const std::string subject = absl::StrFormat(
      "%s clusters against %s: ", WithCommas(large.clusters()), WithCommas(sizes_.clusters));
  const StartFigures starts = CompareStarts(stores, empty_server_bytes_);
  PrintComparison(subject + "start", starts.seconds, "s", 12);
  PrintComparison(subject + "memory", starts.megabytes, "MB", 12);
  CompareReports(subject, stores);
}

// A device keeps its last 50 reports, so compaction removes none of these.
void FleetParts::MeasureDevices() const {
  const Site site(std::max<std::size_t>(sizes_.clusters / 10, 1));
  const auto send = [&site](support::HttpClient& client, std::size_t i) {
    SendHostReport(client, site.devices[i % site.devices.size()]);
  };
  site.InParallel(site.devices.size(), send);
  const double before = StoredBytes(site.store->owner_url());
  const std::size_t count = kResyncsPerDay * site.devices.size();
  site.InParallel(count, send);
  PrintResult("stored for a device's repeated report",
              {(StoredBytes(site.store->owner_url()) - before) / static_cast<double>(count)},
              " bytes", kMaxReportBytes);
}

}  // namespace bench
