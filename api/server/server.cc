#include "api/server/server.h"

#include <algorithm>
#include <utility>

#include "api/access/authorization.h"
#include "api/common/replica_name.h"
#include "api/control/budgets/capability.h"
#include "api/control/enforcement/capability.h"
#include "api/control/policy/first_policy.h"
#include "api/dispatch/kind_catalog.h"
#include "api/http/path_prefix.h"
#include "api/http/scim_error.h"
#include "api/policy/watcher.h"
#include "api/replica/unused_folders.h"
#include "api/server/core_metrics.h"
#include "api/server/out_of_memory.h"
#include "api/server/process_metrics.h"
#include "api/server/tracing.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/all.h"

namespace api {
namespace {

TransportOptions SideTransport(const TransportOptions& main) {
  TransportOptions side = main;
  side.max_queue = 64;
  side.max_connections = 256;
  side.budget.total /= 16;
  return side;
}

absl::StatusOr<std::string> ListenOn(Transport& transport, std::string_view address,
                                     const Router& router, std::shared_ptr<const TlsContext> tls) {
  if (address.empty()) {
    return std::string();
  }
  return transport.Listen(address, router, std::move(tls));
}

}  // namespace

Server::Server(ServerOptions options)
    : options_(std::move(options)),
      access_log_(options_.access_log),
      transport_(options_.transport),
      side_transport_(SideTransport(options_.transport)) {}

Server::~Server() {
  StopWork();
}

void Server::StopWork() {
  transport_.Stop();
  side_transport_.Stop();
  if (GUARD_AGAINST("server.stops-writes", dispatcher_ != nullptr)) {
    dispatcher_->StopWrites();
  }
  // A task under way may have outlasted the drain; it uses the dispatcher.
  workers_.reset();
  while (host_ && !host_->parts.empty()) {
    host_->parts.pop_back();
  }
  policy_ = nullptr;
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(engine::Engine& engine,
                                                      ServerOptions options) {
  ASSIGN_OR_RETURN(std::unique_ptr<Server> server, Listen(std::move(options)));
  RETURN_IF_ERROR(server->Serve(engine));
  return server;
}

absl::StatusOr<std::unique_ptr<Server>> Server::Listen(ServerOptions options) {
  options.transport.path_prefix = PathPrefixOf(options.of<PortalCapability>().portal.base_url);
  // An identity provider sends a whole group in one body, at up to 200 bytes a member.
  // A gateway repeats a user's groups in each record, and never splits a batch that was refused.
  options.transport.large_body_paths = {std::string(kScimPrefix) + "Groups", kBudgetUsagePath};
  options.of<FeedCapability>().options.backlog_bytes = options.transport.budget.backlogs();
  ReportOutOfMemory();
  std::unique_ptr<Server> server(new Server(std::move(options)));
  server->SetUpRouters();
  RETURN_IF_ERROR(server->OpenListeners());
  return server;
}

absl::Status Server::OpenListeners() {
  ASSIGN_OR_RETURN(address_, ListenOn(transport_, options_.listen, router_, options_.tls));
  ASSIGN_OR_RETURN(metrics_address_, ListenOn(side_transport_, options_.metrics_listen,
                                              metrics_router_, options_.metrics_tls));
  ASSIGN_OR_RETURN(health_address_, ListenOn(side_transport_, options_.health_listen,
                                             health_router_, options_.health_tls));
  const EarlyHandler startup = StartupHandler(
      [this] { return !has_engine_ && options_.store_is_away && options_.store_is_away(); },
      [this] {
        engine::MutexLock lock(progress_mutex_);
        return start_progress_;
      });
  side_transport_.StartEarly(startup);
  transport_.StartEarly(startup);
  return absl::OkStatus();
}

absl::Status Server::Serve(engine::Engine& engine) {
  has_engine_ = true;
  StoreOptions store;
  store.heartbeat.replica = NewReplicaName();
  store.heartbeat.version = OwnVersion();
  // An urgent request passes a full transport, and its login may need a catch-up.
  store.max_queue = options_.transport.max_queue + 256;
  store.snapshots.dir = options_.snapshot_dir;
  store.checkpoints = options_.of<MaintenanceCapability>().checkpoints;
  store.on_start_progress = [this](const std::string& progress) {
    engine::MutexLock lock(progress_mutex_);
    start_progress_ = progress;
  };
  store.past = projections::ResourceProjections;
  store.keeping = options_.of<RecoveryCapability>().Keeping();
  store.keeping.saved = options_.of<SavedStateCapability>().TakeStates();
  // A reader may have to wait for the flight under way and then for its own, all in its time.
  store.flight_timeout = std::min(store.flight_timeout, options_.transport.request_timeout / 2);
  store.loop = {.run = [this](std::function<void()> task) { transport_.Post(std::move(task)); },
                .when_readable =
                    [this](int descriptor, std::function<void()> task) {
                      return transport_.WhenReadable(descriptor, std::move(task));
                    }};
  ASSIGN_OR_RETURN(store_, Store::Open(engine, projections::MainProjections(),
                                       projections::AuditProjections(), store));
  // No background work may change a store that is then refused.
  RETURN_IF_ERROR(options_.of<AuditCapability>().CheckHead(store_->journal()));
  RETURN_IF_ERROR(CheckStoredTenants(options_.identity.tenant, *store_->main().Last()));
  RETURN_IF_ERROR(CheckFirstPolicy(options_.of<PolicyCapability>().directory, engine.key_value()));
  const int long_workers = std::max(1, options_.workers / 2);
  workers_ = std::make_unique<Workers>(std::max(1, options_.workers - long_workers),
                                       options_.transport.max_queue, long_workers);
  workers_->AddReserve();
  ASSIGN_OR_RETURN(authenticator_, Authenticator::Make(options_.identity, engine::SystemClock(),
                                                       options_.key_pause));
  admission_ = std::make_unique<Admission>(AdminTokens(), *authenticator_);
  const auto post = [this](std::function<void()> task) { transport_.Post(std::move(task)); };
  dispatcher_ = std::make_unique<Dispatcher>(
      router_, *store_, *workers_, *admission_, post,
      ParkingLimit{options_.transport.max_queue, [this] { return transport_.stats().parked; },
                   options_.transport.budget});
  kinds_ = std::make_shared<KindCatalog>(
      *store_, Kinds{options_.registry, options_.of<ResourcesCapability>().spec_schemas});
  host_.emplace(Host{*store_, *workers_, *dispatcher_, *admission_, *authenticator_, *kinds_,
                     options_.of<MaintenanceCapability>().compaction.lease_ttl,
                     options_.of<ResourcesCapability>().CapFor(options_.identity.tenant)});
  // It comes before the recovery, so that no list is served without a denial of those folders.
  if (store.keeping.cache_home && store_->snapshots() != nullptr) {
    host_->Keep<UnusedFolders>(
        *store_,
        UnusedFolders::Options{options_.snapshot_dir, *store.keeping.cache_home,
                               options_.database_address, store.keeping.main, store.keeping.audit});
  }
  ASSIGN_OR_RETURN(policy_, InstallCapabilities(options_.capabilities, *host_));

  readiness_ = std::make_unique<Readiness>(*store_, options_.readiness);
  const bool has_none =
      options_.tls == nullptr && options_.metrics_tls == nullptr && options_.health_tls == nullptr;
  if (!GUARD("server.certificates", has_none)) {
    host_->Keep<Ticker>("certificates", options_.tls_check_interval,
                        [this] { RefreshCertificates(); });
  }
  AddProbesAndMetrics();
  readiness_->WaitForFirstProbe();
  readiness_->SetServing();
  side_transport_.Start();
  transport_.Start();
  return absl::OkStatus();
}

void Server::SetUpRouters() {
  router_.AddFamily(HyperfleetFamily());
  router_.AddFamily(ControlFamily());
  router_.AddFamily(FlagFamily());
  router_.AddFamily(options_.of<ScimCapability>().RouteFamily());
  router_.SetObserver([this](const Request& request, int status, double seconds) {
    metrics_.Observe(request, status, seconds);
    access_log_.Answered(request, status, seconds);
    if (options_.tracer != nullptr) {
      const std::string client = options_.identity.trusted_proxies.ClientOf(request);
      RecordRequest(request, status, seconds, engine::SystemClock().Now(),
                    {options_.tls == nullptr ? "http" : "https", client}, *options_.tracer);
    }
  });
  router_.SetArrivalObserver([this](const Request& request) { access_log_.Arrived(request); });
  router_.SetRemovalObserver(
      [this](Method method, const RouteNames& route) { metrics_.Forget(method, route.label); });
  // What the other listeners do not serve is answered with a problem document, as clients of the
  // resource API know it.
  Family everything = HyperfleetFamily();
  everything.prefix.clear();
  for (Router* side : {&metrics_router_, &health_router_}) {
    side->AddFamily(everything);
    side->SetObserver([this](const Request& request, int status, double seconds) {
      access_log_.Answered(request, status, seconds);
    });
  }
}

void Server::AddProbesAndMetrics() {
  const auto state = [this] {
    const absl::Status tenants = CheckStoredTenants(admission_->tenants(), *store_->main().Last());
    return tenants.ok() ? readiness_->Get()
                        : Readiness::State{"not_ready", engine::MessageOf(tenants)};
  };
  for (Router* router : {&router_, &metrics_router_, &health_router_}) {
    AddHealthRoutes(
        *router, [state](const Readiness::Callback& done) { done(state()); },
        [this](const Readiness::Callback& done) { readiness_->CheckReads(done); },
        options_.backend_facts, policy_);
  }
  AddMetricsRoute(metrics_router_, metrics_);
  if (options_.metrics_on_main) {
    AddMainMetricsRoute(*dispatcher_, *admission_, metrics_);
  }
  metrics_.AddSource([this, state](Samples& samples) {
    AddProcess(samples);
    AddReadiness(state(), policy_, samples);
    AddStore(*host_, samples);
    AddTransport(transport_.stats(), samples);
    dispatcher_->parking().AddSamples(samples);
    if (options_.tracer != nullptr) {
      AddTracing(*options_.tracer, samples);
    }
    if (options_.backend_metrics) {
      options_.backend_metrics(samples);
    }
    for (const auto& source : host_->metrics) {
      source(samples);
    }
  });
}

void Server::RefreshCertificates() {
  for (TlsContext* tls :
       {options_.tls.get(), options_.metrics_tls.get(), options_.health_tls.get()}) {
    if (tls == nullptr) {
      continue;
    }
    const absl::StatusOr<bool> changed = tls->Refresh();
    if (!changed.ok()) {
      engine::Log(
          engine::Severity::kWarning, "the certificate cannot be replaced yet",
          {{"file", tls->files().cert_file}, {"why", std::string(changed.status().message())}});
    } else if (*changed) {
      engine::Log(engine::Severity::kInfo, "the certificate was replaced",
                  {{"file", tls->files().cert_file}});
    }
  }
}

void Server::ReloadPolicy() {
  if (policy_ != nullptr) {
    policy_->Reload();
  } else {
    engine::Log(engine::Severity::kInfo, "nothing to reload", {});
  }
}

bool Server::Drain(engine::Deadline deadline, std::optional<engine::Duration> grace) {
  transport_.EndKeepAlive();
  side_transport_.EndKeepAlive();
  readiness_->SetDraining();
  engine::Mutex mutex;
  engine::CondVar never;
  {
    const auto until =
        engine::Deadline::After(grace.value_or(options_.drain_grace)).EarlierOf(deadline);
    engine::MutexLock lock(mutex);
    while (never.WaitUntil(mutex, until)) {
    }
  }
  const bool whole = transport_.Drain(deadline);
  side_transport_.Drain(engine::Deadline::After(std::chrono::seconds(2)).EarlierOf(deadline));
  StopWork();
  return whole;
}

}  // namespace api
