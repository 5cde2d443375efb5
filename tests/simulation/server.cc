#include "tests/simulation/server.h"

#include "api/dispatch/kind_catalog.h"
#include "api/http/problem.h"
#include "api/identity/base64.h"
#include "api/server/capabilities.h"
#include "engine/base/sha256.h"
#include "projections/all.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/scheduler.h"

namespace simulation {
namespace {

api::Capabilities MakeCapabilities() {
  using std::get;
  api::Capabilities all;
  get<api::CredentialsCapability>(all).tokens =
      api::AdminTokens::Parse(std::string("operator:") + kOperatorToken).value();
  const std::string pkcs8 =
      engine::FromHex("302e020100300506032b657004220420").value() + engine::Sha256Of("kills");
  const std::string label = " PRIVATE KEY-----\n";
  get<api::KillsCapability>(all).kill_key =
      api::Ed25519Key::FromPrivatePem("-----BEGIN" + label + api::EncodeBase64(pkcs8) +
                                      "\n-----END" + label)
          .value();
  get<api::PolicyCapability>(all).directory = SIMULATION_POLICY;
  get<api::PortalCapability>(all).portal.base_url = "https://halo.example.com";
  get<api::PortalCapability>(all).portal.session_key = kSessionKey;
  get<api::ScimCapability>(all).token_hashes = {engine::ToHex(engine::Sha256Of(kScimToken))};
  // The replicas run for only seconds at a time, so these jobs come sooner than by default.
  get<api::MaintenanceCapability>(all).compaction.lease_ttl = std::chrono::seconds(3);
  get<api::ResourcesCapability>(all).wait_after_outage = kWaitAfterOutage;
  auto& retention = get<api::RetentionCapability>(all);
  retention.interval = std::chrono::seconds(2);
  retention.options = {.devices = kDeviceRetention, .audit = kAuditRetention};
  return all;
}

projections::Registry MakeRegistry() {
  std::vector<projections::EntityDescriptor> kinds = projections::Registry::Stock().entities();
  for (const VolumeKind& volume : kVolumeKinds) {
    projections::EntityDescriptor& added = kinds.emplace_back();
    added.kind = volume.kind;
    added.plural = volume.plural;
    added.deletion_delay = volume.delay;
  }
  return projections::Registry::Create(std::move(kinds)).value();
}

class QueueServer final : public Server {
 public:
  ~QueueServer() override {
    while (unanswered_ > 0) {
      Sleep(std::chrono::milliseconds(1));
    }
    is_stopping_ = true;
    WakeAll(&tasks_);
    loop_.Join();
    workers_.reset();
    while (host_ && !host_->parts.empty()) {
      host_->parts.pop_back();
    }
  }

  absl::Status Open(engine::Engine& engine, const ServerSettings& settings) {
    static const auto& shared = *new api::Capabilities(MakeCapabilities());
    capabilities_ = &shared;
    api::StoreOptions options;
    options.snapshots.dir = settings.cache_dir;
    options.checkpoints = settings.checkpoints;
    options.keeping = std::get<api::RecoveryCapability>(shared).Keeping();
    options.keeping.expected_store = settings.expected_store;
    options.loop.run = std::bind_front(&QueueServer::Post, this);
    ASSIGN_OR_RETURN(store_, api::Store::Open(engine, projections::MainProjections(),
                                              projections::AuditProjections(), options));
    return absl::OkStatus();
  }

  absl::Status Install() {
    static const auto& registry = *new projections::Registry(MakeRegistry());
    router_.AddFamily(api::HyperfleetFamily());
    router_.AddFamily(api::ControlFamily());
    workers_.emplace(2, 64, 2);
    ASSIGN_OR_RETURN(authenticator_, api::Authenticator::Make({}, engine::SystemClock(), {}));
    admission_.emplace(api::AdminTokens(), *authenticator_);
    dispatcher_.emplace(router_, *store_, *workers_, *admission_,
                        std::bind_front(&QueueServer::Post, this));
    kinds_.emplace(*store_, api::Kinds{registry});
    host_.emplace(
        api::Host{*store_, *workers_, *dispatcher_, *admission_, *authenticator_, *kinds_,
                  std::get<api::MaintenanceCapability>(*capabilities_).compaction.lease_ttl});
    return InstallCapabilities(*capabilities_, *host_).status();
  }

  void Dispatch(api::RequestParts request, std::function<void(api::Response)> answer) override {
    ++unanswered_;
    const auto finish = [this, answer = std::move(answer)](api::Response response) {
      --unanswered_;
      answer(std::move(response));
    };
    Post([this, request = std::move(request), finish] {
      router_.Dispatch(std::make_shared<api::Request>(request), api::Responder(finish));
    });
  }

  engine::ViewPtr view() override { return store_->main().Last(); }
  void ConfirmTime() override { store_->clock().Confirm(WallTime()); }

 private:
  void Post(std::function<void()> task) {
    tasks_.push_back(std::move(task));
    WakeAll(&tasks_);
  }

  void RunTasks() {
    while (!is_stopping_) {
      if (tasks_.empty()) {
        Park(&tasks_);
      }
      for (const auto& task : std::exchange(tasks_, {})) {
        task();
      }
    }
  }

  const api::Capabilities* capabilities_ = nullptr;
  api::Router router_;
  std::vector<std::function<void()>> tasks_;
  int unanswered_ = 0;
  bool is_stopping_ = false;
  engine::Thread loop_{"io", [this] { RunTasks(); }};
  std::optional<api::KindCatalog> kinds_;
  std::unique_ptr<api::Store> store_;
  std::unique_ptr<api::Authenticator> authenticator_;
  std::optional<api::Admission> admission_;
  std::optional<api::Workers> workers_;
  std::optional<api::Dispatcher> dispatcher_;
  std::optional<api::Host> host_;
};

}  // namespace

absl::Status StartServer(engine::Engine& engine, const ServerSettings& settings,
                         std::unique_ptr<Server>& server) {
  auto opened = std::make_unique<QueueServer>();
  QueueServer& starting = *opened;
  RETURN_IF_ERROR(starting.Open(engine, settings));
  server = std::move(opened);
  return starting.Install();
}

}  // namespace simulation
