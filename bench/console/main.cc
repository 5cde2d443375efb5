// Times each page of the console on a large store, and proven reads beside the pages. Exits with 1
// if a page takes over a second.
//
// Two replicas share one Postgres database, which fill.cc fills. A page's time is that of its
// requests (pages.cc), without the browser's. Then a device asks for its ring every 2 ms, in turn
// alone and while an admin loads page after page from the same replica.
//
//   BENCH_SMOKE=1  200 devices and 2,000 records

#include <atomic>
#include <cstdlib>
#include <deque>
#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/console/fill.h"
#include "bench/console/pages.h"
#include "bench/devices/site.h"
#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/logging.h"
#include "engine/base/thread.h"
#include "tests/control_plane/plane.h"

namespace bench {
namespace {

constexpr int kLoadsOfPage = 5;
constexpr double kPageLimitMicros = 1e6;

// Sends the requests of pages over six connections, as a browser does.
class Browser {
 public:
  explicit Browser(const std::string& url) {
    while (clients_.size() < 6) {
      clients_.emplace_back(url);
    }
  }

  // Returns the microseconds that it took.
  double Load(const ConsolePage& page) {
    const engine::Duration began = Now();
    for (const std::vector<std::string>& paths : page.steps) {
      std::atomic<std::size_t> next = 0;
      std::deque<engine::Thread> threads;
      for (std::size_t i = 0; i < std::min(paths.size(), clients_.size()); ++i) {
        threads.emplace_back("browser", [&, i] {
          for (std::size_t at = next++; at < paths.size(); at = next++) {
            const std::string& path = paths[at];
            CallOrDie(clients_[i], {"GET", path[0] == '/' ? path : "/api/v1/" + path, "",
                                    support::HaloServer::Admin()});
          }
        });
      }
    }
    return MicrosSince(began);
  }

 private:
  std::deque<support::HttpClient> clients_;
};

// The first load counts too, because it fills the server's caches.
bool AreAllPagesQuick(Browser& browser, const std::vector<ConsolePage>& pages) {
  bool are_quick = true;
  absl::PrintF("%-22s %10s %10s %10s\n", "page", "first ms", "median ms", "slowest ms");
  for (const ConsolePage& page : pages) {
    std::vector<double> micros(kLoadsOfPage);
    std::ranges::generate(micros, [&] { return browser.Load(page); });
    const double slowest = std::ranges::max(micros);
    are_quick = are_quick && slowest <= kPageLimitMicros;
    absl::PrintF("%-22s %10.1f %10.1f %10.1f%s\n", page.name, micros.front() / 1e3,
                 Median(micros) / 1e3, slowest / 1e3,
                 slowest > kPageLimitMicros ? "  over a second" : "");
  }
  return are_quick;
}

void ReadRingWhile(const Site& site, const std::function<void()>& work,
                   std::vector<double>& micros) {
  std::atomic<bool> has_ended = false;
  const engine::Thread device("device", [&] {
    support::HttpClient client(site.replicas[0]->url());
    while (!has_ended) {
      const engine::Duration began = Now();
      AskForRing(client, site.devices.front());
      micros.push_back(MicrosSince(began));
      Pause(began + std::chrono::milliseconds(2) - Now());
    }
  });
  work();
  has_ended = true;
}

void CompareProvenReads(const Site& site, Browser& browser, const std::vector<ConsolePage>& pages,
                        int rounds) {
  std::vector<double> alone;
  std::vector<double> beside;
  for (int round = 0; round < rounds; ++round) {
    const engine::Duration began = Now();
    const auto load_all = [&] {
      for (const ConsolePage& page : pages) {
        browser.Load(page);
      }
    };
    ReadRingWhile(site, load_all, beside);
    ReadRingWhile(site, [took = Now() - began] { Pause(took); }, alone);
  }
  absl::PrintF("\n%-22s %10s %10s %10s %10s\n", "proven read", "reads", "p50 ms", "p99 ms",
               "slowest ms");
  for (const auto& [name, micros] : {std::pair("alone", &alone), {"beside the pages", &beside}}) {
    const LoopSummary summary = Summarize(std::chrono::seconds(1), *micros);
    absl::PrintF("%-22s %10d %10.2f %10.2f %10.2f\n", name, summary.samples, summary.p50_us / 1e3,
                 summary.p99_us / 1e3, summary.max_us / 1e3);
  }
}

}  // namespace
}  // namespace bench

int main(int argc, char** /*argv*/) {
  if (argc > 1) {
    std::cerr << "error: the console benchmark takes no flags\n";
    return 2;
  }
  unsetenv(bench::kFleetVariable);  // The servers would refuse it.
  engine::SetLogLevel(engine::Severity::kWarning);
  const bool is_smoke = std::getenv("BENCH_SMOKE") != nullptr;
  const auto secrets = bench::OrDie(support::PrivateDirectory::Make());
  bench::Site site(0, plane::kSessionKey, bench::FlagsForFilling(*secrets));
  const auto pages = bench::ConsolePages(is_smoke ? bench::FillSite(site, 200, 2000)
                                                  : bench::FillSite(site, 100'000, 1'000'000));
  bench::Browser browser(site.replicas[0]->url());
  const bool are_quick = bench::AreAllPagesQuick(browser, pages);
  bench::CompareProvenReads(site, browser, pages, is_smoke ? 1 : 3);
  return are_quick ? 0 : 1;
}
