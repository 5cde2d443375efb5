#include "bench/fleet/store.h"

#include <absl/strings/str_format.h>

#include "api/server/server.h"
#include "bench/support/clients.h"
#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "engine/audit/audit_chain.h"
#include "engine/backend/reader.h"
#include "engine/base/check.h"
#include "engine/postgres/postgres.h"
#include "engine/startup/checkpoint_store.h"
#include "schemas/streams.h"
#include "tests/support/paths.h"
#include "tests/support/poll.h"

namespace bench {
namespace {

std::unique_ptr<engine::Engine> OpenFleetEngine(const std::string& url) {
  engine::postgres::Options options;
  options.url = url;
  return OrDie(engine::postgres::Open(schemas::Streams(), options));
}

void WaitForCheckpoints(engine::Engine& store) {
  const auto is_current = [&store] {
    auto index = OrDie(engine::CheckpointStore(store.key_value()).ReadIndex());
    return std::ranges::all_of(OrDie(store.journal().Tails(StepDeadline())), [&](const auto& tail) {
      const engine::Floor& last = index[tail.stream].floor;
      const std::uint64_t due = std::max(engine::CheckpointOptions().rows, last.rows / 10);
      return tail.stream == schemas::kAuditStream || Raw(tail.position) < Raw(last.position) + due;
    });
  };
  ENGINE_CHECK(support::WaitFor(is_current, engine::Deadline::After(std::chrono::minutes(5)),
                                std::chrono::milliseconds(100)));
}

// Keeps enough requests queued for full batches. Each must be answered with 201.
void DispatchAll(const api::Server& server, std::size_t count,
                 const std::function<support::HttpRequest(std::size_t)>& make_request,
                 const std::function<void(std::size_t, const std::string&)>& on_body = {}) {
  constexpr std::size_t kMaxPending = 2048;
  std::atomic<std::size_t> answered = 0;
  for (std::size_t i = 0; i < count; ++i) {
    ENGINE_CHECK(support::WaitFor([&] { return i - answered < kMaxPending; }, StepDeadline()));
    support::HttpRequest request = make_request(i);
    api::RequestParts parts;
    parts.method = std::move(request.method);
    parts.target = std::move(request.path);
    parts.body = std::move(request.body);
    parts.remote_address = "127.0.0.1:1024";
    api::Responder responder([&, i](const api::Response& response) {
      if (response.status != 201) {
        OrDie(absl::InternalError(absl::StrFormat("%d %s", response.status, response.body)));
      }
      if (on_body) {
        on_body(i, response.body);
      }
      ++answered;
    });
    server.router().Dispatch(std::make_shared<api::Request>(std::move(parts)),
                             std::move(responder));
  }
  ENGINE_CHECK(support::WaitFor([&] { return answered == count; }, StepDeadline()));
}

}  // namespace

FleetStore::FleetStore(std::size_t clusters, std::string payload)
    : payload_(std::move(payload)),
      ids_(clusters),
      primary_(OrDie(support::PostgresCluster::Start())),
      store_(OrDie(support::TestStore::OnCluster(*primary_, [this](const std::string& name) {
        database_ = name;
        return url();
      }))) {}

support::HttpRequest FleetStore::Create(std::size_t number) const {
  return {"POST", support::kClusters, WithName(payload_, number)};
}

support::HttpRequest FleetStore::Report(std::size_t number) const {
  const std::string& id = ids_[number % clusters()];
  return {"PUT", absl::StrFormat("%s/%s/statuses", support::kClusters, id),
          ReportBody(kClusterAdapters[number % reports() / clusters()], id, true)};
}

void FleetStore::FillThrough(const support::HaloServer& server) {
  CallInParallel({server.url()}, clusters(), [this](auto& client, std::size_t i) {
    ids_[i] = IdOfResource(CallOrDie(client, Create(i)));
  });
  CallInParallel({server.url()}, reports(),
                 [this](auto& client, std::size_t i) { CallOrDie(client, Report(i)); });
  WaitForCheckpoints(*OpenFleetEngine(url()));
}

void FleetStore::FillInProcess() {
  const auto store = OpenFleetEngine(url());
  const auto server = OrDie(api::Server::Start(*store, {}));
  DispatchAll(*server, clusters(), std::bind_front(&FleetStore::Create, this),
              [this](std::size_t i, const std::string& body) { ids_[i] = IdOfResource(body); });
  DispatchAll(*server, reports(), std::bind_front(&FleetStore::Report, this));
  WaitForCheckpoints(*store);
}

void FleetStore::RepeatReports(std::size_t times) {
  const auto store = OpenFleetEngine(url());
  const auto server = OrDie(api::Server::Start(*store, {}));
  for (std::size_t i = 0; i < times; ++i) {
    DispatchAll(*server, reports(), std::bind_front(&FleetStore::Report, this));
  }
  WaitForCheckpoints(*store);
}

// The entries are as large as those of changes, but they cover no records.
void FleetStore::GrowAuditTo(std::size_t entries) const {
  const auto store = OpenFleetEngine(url());
  engine::Journal& journal = store->journal();
  const auto tails = OrDie(journal.Tails(StepDeadline()));
  engine::Position head =
      std::ranges::find(tails, schemas::kAuditStream, &engine::StreamTail::stream)->position;
  std::string last(OrDie(engine::ReadRowAt(journal, schemas::kAuditStream, head, StepDeadline()))
                       .payload.view());
  AppendRecords(journal, entries - std::min(entries, Raw(head)), [&](std::size_t i) {
    const engine::AuditDraft draft{.actor = absl::StrFormat("user-%d@fleet.example", i % 1000),
                                   .action = "resource.patch",
                                   .target = ids_[i % clusters()],
                                   .ip = "192.0.2.1",
                                   .request_id = FleetId(i),
                                   .details = {{"reason", std::string(150, 'x')}}};
    head = engine::Next(head);
    last = engine::SealAuditEntry(draft, head, engine::SystemClock().Now(), last, {},
                                  journal.catalogue());
    return engine::RecordDraft{.stream = schemas::kAuditStream, .key = {}, .payload = last};
  });
}

void FleetStore::Vacuum() const {
  OrDie(support::Sql(url(), "vacuum analyze"));
  OrDie(support::Sql(url(), "checkpoint"));
}

std::unique_ptr<support::HaloServer> FleetStore::StartServer() const {
  auto server = OrDie(support::HaloServer::Start(*store_));
  support::HttpClient client(server->url());
  CallOrDie(client, {"GET", absl::StrFormat("%s?size=1", support::kClusters)});
  return server;
}

void FleetStore::StartStandby() {
  standby_ = OrDie(support::PostgresCluster::StartStandby(*primary_, "standby"));
  WriteUrlFile();
}

void FleetStore::DisconnectStandby() {
  const auto wait_until = [this](const std::string& condition) {
    const std::string query = "select " + condition + " from pg_stat_replication";
    ENGINE_CHECK(support::WaitFor(
        [&] { return support::SqlValue(url(), query).value_or("") == "t"; }, StepDeadline()));
  };
  wait_until("state = 'streaming'");
  OrDie(standby_->Set("primary_conninfo", ""));
  standby_->Reload();
  wait_until("count(*) = 0");
}

void FleetStore::FailOver() {
  primary_->Kill();
  OrDie(standby_->Promote());
  // Removing the old primary's files now would count towards the failover.
  std::swap(primary_, standby_);
  WriteUrlFile();
}

void FleetStore::WriteUrlFile() const {
  OrDie(store_->directory().Write(
      "url", absl::StrFormat("postgresql:///%s?host=%s,%s&port=%d,%d&user=postgres", database_,
                             primary_->socket_directory(), standby_->socket_directory(),
                             primary_->port(), standby_->port())));
}

}  // namespace bench
