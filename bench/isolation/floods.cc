#include "bench/isolation/floods.h"

#include <array>
#include <atomic>

#include <absl/strings/str_format.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "engine/base/thread.h"
#include "tests/support/paths.h"

namespace bench {
namespace {

using FloodRun = std::function<FloodEnd()>;

constexpr char kZones[] = "/api/hyperfleet/v1/zones";

// The condition of a host reads all of its large report.
void DefineZonesAndHosts(const HaloSite& site, const char* deletion_delay) {
  const std::string zone =
      absl::StrFormat(R"({"kind":"Zone","plural":"zones","deletion_delay":"%s"})", deletion_delay);
  const std::string host = R"json({"kind":"Host","plural":"hosts","parent_kind":"Zone",
      "on_parent_delete":"cascade","required_adapters":["inventory","power"],
      "conditions":[{"type":"Stocked","when":{"expression":"true"},"output":{"status":{"expression":
        "statuses.exists(s, has(s.data.parts) && s.data.parts.size() > 0)"}}}]})json";
  ExpectStatus(site.CallAsOperator(0, {"PUT", "/api/v1/kinds/Zone", zone}), 201);
  ExpectStatus(site.CallAsOperator(0, {"PUT", "/api/v1/kinds/Host", host}), 201);
}

// Returns the paths of the new resources.
std::vector<std::string> CreateMany(const HaloSite& site, const std::string& path, const char* kind,
                                    std::size_t count, const std::string& spec = "{}") {
  static std::size_t names = 0;
  std::vector<std::string> paths;
  HttpLoad(site.target(), 4).RunCount(count, [&](std::size_t /*server*/) {
    const auto keep = [&](const LoadReply& reply) {
      ExpectStatus(reply, 201);
      paths.push_back(path + "/" + reply.body.substr(std::string_view(R"({"id":")").size(), 36));
      return true;
    };
    return LoadCall{
        {"POST", path,
         absl::StrFormat(R"({"kind":"%s","name":"busy-%d","spec":%s})", kind, ++names, spec)},
        keep};
  });
  return paths;
}

// Returns a member that has a list of small objects, of about `bytes` in all.
std::string PartsOf(std::size_t bytes) {
  std::string parts = R"("parts":[{})";
  for (int i = 0; parts.size() < bytes; ++i) {
    absl::StrAppendFormat(&parts, R"(,{"name":"part-%d","size":%d})", i, i);
  }
  return parts + "]";
}

LoadCall ReportOn(const std::string& host, const char* adapter, const std::string& member) {
  static std::size_t reports = 0;
  const std::string body =
      absl::StrFormat(R"({"adapter":"%s","observed_generation":1,"conditions":[)"
                      R"({"type":"Available","status":"True"},{"type":"Applied","status":"True"},)"
                      R"({"type":"Health","status":"True"}],"data":{"attempts":%d,%s}})",
                      adapter, ++reports, member);
  return {{"PUT", host + "/statuses", body, {{"X-System", "true"}}},
          [](const LoadReply& reply) { return reply.status < 300; }};
}

// Returns the paths of the hosts.
std::vector<std::string> StockZone(const HaloSite& site, const std::string& zone, std::size_t count,
                                   const std::string& parts) {
  std::vector<std::string> hosts = CreateMany(site, zone + "/hosts", "Host", count);
  std::size_t next = 0;
  HttpLoad(site.target(), 2).RunCount(count, [&](std::size_t /*server*/) {
    return LoadCall{ReportOn(hosts[next++], "inventory", parts).request, Expecting(201)};
  });
  return hosts;
}

// A refusal is no error here.
CallSource MayBeRefused(CallSource source) {
  return [source = std::move(source)](std::size_t server) {
    LoadCall call = source(server);
    call.on_reply = [acknowledge = std::move(call.on_reply)](const LoadReply& reply) {
      return reply.status != 503 && acknowledge(reply);
    };
    return call;
  };
}

// Each replica gets more connections than --max-queue admits.
FloodRun PrepareWrites(HaloSite& site, FloodSize size) {
  site.fleet().Fill(site.target(), 5000 / size.divisor);
  const auto load = std::make_shared<HttpLoad>(site.target(), 4500 / size.divisor);
  return [&site, size, load] {
    const double rate =
        load->RunFor(size.length, MayBeRefused(site.fleet().Calls(FleetWork::kChangingReports)));
    return FloodEnd{Rounded(rate) + " reports a second"};
  };
}

// Every tenth report is large, and each makes the condition read 230 kB.
FloodRun PrepareLargeReports(HaloSite& site, FloodSize size) {
  DefineZonesAndHosts(site, "0s");
  const std::string parts = PartsOf(230'000 / size.divisor);
  const auto hosts =
      StockZone(site, CreateMany(site, kZones, "Zone", 1).front(), 90 / size.divisor + 1, parts);
  return [&site, size, hosts, parts] {
    std::size_t sent = 0;
    const double rate = HttpLoad(site.target(), 90 / size.divisor + 1)
                            .RunFor(size.length, [&](std::size_t /*server*/) {
                              const std::string& host = hosts[++sent % hosts.size()];
                              return sent % 10 == 0 ? ReportOn(host, "inventory", parts)
                                                    : ReportOn(host, "power", R"("on":true)");
                            });
    return FloodEnd{Rounded(rate) + " reports a second"};
  };
}

// The watches all go to the first replica, and take whatever it sends.
class Watches {
 public:
  Watches(const LoadTarget& target, std::size_t count) {
    constexpr std::string_view kRequest =
        "GET /api/v1/watch?streams=resources,statuses HTTP/1.1\r\nHost: localhost\r\nX-Team: "
        "busy\r\n\r\n";
    for (std::size_t i = 0; i < count; ++i) {
      const int socket = sockets_.emplace_back(Endpoint::Loopback(target.ports[0]).Connect());
      ENGINE_CHECK(send(socket, kRequest.data(), kRequest.size(), 0) == std::ssize(kRequest));
      std::array<char, 12> status = {};
      ENGINE_CHECK(recv(socket, status.data(), status.size(), MSG_WAITALL) > 0 && status[9] == '2');
      epoll_event event = {.events = EPOLLIN, .data = {.fd = socket}};
      ENGINE_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event) == 0);
    }
    reader_ = engine::Thread("watches", [this] { Read(); });
  }
  ~Watches() {
    is_stopped_ = true;
    reader_.Join();
    std::ranges::for_each(sockets_, close);
    close(epoll_);
  }
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;

  double megabytes() const { return static_cast<double>(bytes_) / 1e6; }

 private:
  void Read() {
    std::array<epoll_event, 64> events = {};
    while (!is_stopped_) {
      const int ready = epoll_wait(epoll_, events.data(), events.size(), 50);
      for (int i = 0; i < ready; ++i) {
        const ssize_t size = recv(events[i].data.fd, nullptr, 1 << 20, MSG_TRUNC | MSG_DONTWAIT);
        bytes_ += std::max<ssize_t>(size, 0);
        if (size == 0) {
          epoll_ctl(epoll_, EPOLL_CTL_DEL, events[i].data.fd, nullptr);
        }
      }
    }
  }

  const int epoll_ = epoll_create1(EPOLL_CLOEXEC);
  std::vector<int> sockets_;
  std::atomic<bool> is_stopped_ = false;
  std::atomic<std::int64_t> bytes_ = 0;
  engine::Thread reader_;
};

FloodRun PrepareWatches(HaloSite& site, FloodSize size) {
  site.fleet().Fill(site.target(), 500 / size.divisor);
  const auto watches = std::make_shared<Watches>(site.target(), 1000 / size.divisor);
  return [&site, size, watches] {
    HttpLoad(site.target(), kFleetClientsEach)
        .RunAtRate(400, size.length, site.fleet().Calls(FleetWork::kReports));
    return FloodEnd{Rounded(watches->megabytes()) + " MB of events"};
  };
}

// Each replica gets 40 searches at once, of 82 MB each.
FloodRun PrepareSearches(HaloSite& site, FloodSize size) {
  CreateMany(site, support::kClusters, "Cluster", 1640 / size.divisor, "{" + PartsOf(50'000) + "}");
  return [&site, size] {
    const std::string path =
        std::string(support::kClusters) + "?search=spec.parts%20ilike%20'%25missing%25'";
    const double rate =
        HttpLoad(site.target(), 40 / size.divisor).RunFor(size.length, [&](std::size_t /*server*/) {
          return LoadCall{{"GET", path},
                          [](const LoadReply& reply) { return reply.status == 200; }};
        });
    return FloodEnd{Rounded(rate) + " searches a second"};
  };
}

// Two zones come due. One has 620 hosts with large reports, and the other as many small hosts as
// one transaction can delete.
FloodRun PrepareCascades(HaloSite& site, FloodSize size) {
  DefineZonesAndHosts(site, "1s");
  const std::vector<std::string> zones = CreateMany(site, kZones, "Zone", 2);
  StockZone(site, zones[0], 620 / size.divisor, PartsOf(230'000 / size.divisor));
  StockZone(site, zones[1], 1500 / size.divisor, PartsOf(100));
  return [&site, size, zones] {
    for (const std::string& zone : zones) {
      ExpectStatus(CallOnce(site.target(), 0, {"DELETE", zone}), 202);
    }
    Pause(size.length);
    std::array<const char*, 2> states = {};
    std::ranges::transform(zones, states.begin(), [&site](const std::string& zone) {
      const std::string body = CallOnce(site.target(), 0, {"GET", zone}).body;
      const auto has = [&body](const char* field) { return body.find(field) != std::string::npos; };
      return has("delete_refusal") ? "held back" : has("deleted_time") ? "deleted" : "not done";
    });
    return FloodEnd{absl::StrFormat("the costly one %s, the other %s", states[0], states[1])};
  };
}

// 300 creates a second meet commits of 10 ms and a timeout of 5 s. The journal is locked for 6 s.
FloodRun PrepareStall(HaloSite& site, FloodSize size) {
  OrDie(support::Sql(site.database_url(),
                     "create function slow() returns trigger language plpgsql as"
                     " $$ begin perform pg_sleep(0.01); return null; end $$;"
                     "create trigger slow after insert on halo_journal execute function slow()"));
  return [&site, size] {
    const engine::Duration stall = size.length * 3 / 4;
    std::atomic<engine::Duration> stall_end;
    engine::Thread locker("locker", [&] {
      Pause(size.length / 8);
      OrDie(support::Sql(
          site.database_url(),
          absl::StrFormat("begin; lock table halo_journal; select pg_sleep(%g); commit",
                          std::chrono::duration<double>(stall).count())));
      stall_end = Now();
    });
    std::vector<std::pair<engine::Duration, bool>> answers;
    const CallSource creates = site.fleet().Calls(FleetWork::kCreates);
    HttpLoad(site.target(), 1000 / size.divisor)
        .RunAtRate(300.0 / static_cast<double>(size.divisor), size.length + stall,
                   [&](std::size_t server) {
                     LoadCall call = MayBeRefused(creates)(server);
                     call.on_reply = [&answers, acknowledge = std::move(call.on_reply)](
                                         const LoadReply& reply) {
                       return answers.emplace_back(Now(), acknowledge(reply)).second;
                     };
                     return call;
                   });
    locker.Join();
    // Writes are back with the first answer after which no run of 30 has more than 3 failures.
    constexpr std::ptrdiff_t kRun = 30;
    auto back = answers.end() - std::min(kRun, std::ssize(answers));
    while (back != answers.begin() &&
           std::ranges::count(back - 1, back - 1 + kRun, false,
                              [](const auto& one) { return one.second; }) <= kRun / 10) {
      --back;
    }
    back = std::ranges::find(back, answers.end(), true, [](const auto& one) { return one.second; });
    const auto failed =
        std::ranges::count(answers, false, [](const auto& one) { return one.second; });
    return FloodEnd{absl::StrFormat("%d of %d creates refused", failed, answers.size()),
                    stall_end.load(),
                    std::max(engine::Duration(),
                             (back == answers.end() ? Now() : back->first) - stall_end.load())};
  };
}

}  // namespace

std::vector<Flood> Floods() {
  return {
      {"writes", PrepareWrites},     {"large reports", PrepareLargeReports},
      {"watches", PrepareWatches},   {"searches", PrepareSearches},
      {"cascades", PrepareCascades}, {"stall", PrepareStall, {"--database-request-timeout=5s"}}};
}

}  // namespace bench
