// Server: one API server over one engine, from the listeners to the committer.
//
//   ASSIGN_OR_RETURN(auto server, api::Server::Start(*engine, {.listen = "127.0.0.1:0"}));
//   server->address();                            // "127.0.0.1:40213"
//   server->router().Dispatch(request, responder);  // without a socket
//   server->Drain(engine::Deadline::After(20s));
//
// Which backend the engine is, is none of its business; main files and tests open one.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "api/http/router.h"
#include "api/http/transport.h"
#include "api/replica/readiness.h"
#include "api/server/access_log.h"
#include "api/server/capabilities.h"
#include "api/server/metrics.h"
#include "api/server/service_routes.h"
#include "api/tracing/tracer.h"
#include "engine/backend/engine.h"
#include "engine/base/mutex.h"
#include "projections/registry.h"

namespace api {

struct ServerOptions {
  // HOST:PORT; empty: no listener. Port 0 picks one.
  std::string listen = {};
  // Further listeners, served by a thread of their own also while the main one drains.
  std::string metrics_listen = {};
  std::string health_listen = {};
  bool metrics_on_main = true;
  // Of each of the three; null: in the clear.
  std::shared_ptr<TlsContext> tls = {};
  std::shared_ptr<TlsContext> metrics_tls = {};
  std::shared_ptr<TlsContext> health_tls = {};
  // Between two looks at whether their files are others.
  engine::Duration tls_check_interval = std::chrono::seconds(10);
  TransportOptions transport = {};
  ReadinessOptions readiness = {};
  int workers = 4;
  // Whose tokens the routes of resources take, and how tenants are told apart.
  IdentityOptions identity = {};
  // Between two fetches because of keys that an issuer did not have (api/identity/key_source.h).
  engine::Duration key_pause = KeySourceOptions().pause;
  AccessLogOptions access_log = {};
  // Gets a span for each request of the main listener; null: there are no traces.
  std::shared_ptr<Tracer> tracer = {};
  projections::Registry registry = projections::Registry::Stock();
  // What the backend adds to /metrics. Must not block.
  std::function<void(Samples&)> backend_metrics = {};
  // Where snapshots are kept; empty: there are none, and every start reads the whole journal.
  std::string snapshot_dir = {};
  // Says where the store's database is, without a password; empty if there is none.
  std::string database_address = {};
  // What the backend adds to /readyz: settings of the store, by name. Must not block.
  BackendFacts backend_facts = {};
  // How long the main listener still takes requests after readiness went away.
  engine::Duration drain_grace = std::chrono::milliseconds(250);
  // Whether the backend has failed to reach its store; asked between Listen and Serve. Must not
  // block.
  std::function<bool()> store_is_away = {};
  // Each holds its own settings.
  Capabilities capabilities = {};

  template <class Capability>
  Capability& of() {
    return std::get<Capability>(capabilities);
  }
  template <class Capability>
  const Capability& of() const {
    return std::get<Capability>(capabilities);
  }
};

// Thread-safe but for Drain and destruction.
class Server {
 public:
  // Opens the listeners, replays the journal, and starts to serve. Blocks until then; meanwhile
  // probes are answered and other requests wait.
  //
  // Fails with kInvalidArgument or kUnavailable for a listener (the message names it), with
  // kFailedPrecondition when the audit is not the one that was expected, and as Store::Open does.
  // `engine` must outlive the server.
  static absl::StatusOr<std::unique_ptr<Server>> Start(engine::Engine& engine,
                                                       ServerOptions options);
  // The two halves of Start, for a caller that opens the engine in between. Until Serve has
  // succeeded, only the addresses may be used.
  static absl::StatusOr<std::unique_ptr<Server>> Listen(ServerOptions options);
  absl::Status Serve(engine::Engine& engine);
  // Cuts off what is in flight; see Drain.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // With the real port; empty without a listener.
  const std::string& address() const { return address_; }
  const std::string& metrics_address() const { return metrics_address_; }
  const std::string& health_address() const { return health_address_; }

  // For requests that do not come over a socket.
  const Router& router() const { return router_; }
  Host& host() { return *host_; }
  Store& store() { return *store_; }
  Readiness& readiness() { return *readiness_; }

  // Starts to read the policy directory again. Never blocks.
  void ReloadPolicy();

  // /readyz says `shutting_down` and answers close their connections. After `grace` (by default
  // ServerOptions::drain_grace) new connections are refused, and what is in flight is answered.
  // True: nothing was cut off. It waits for answers until `deadline`, and then for the store's
  // calls that are under way. The server commits nothing once this has returned.
  bool Drain(engine::Deadline deadline, std::optional<engine::Duration> grace = std::nullopt);

 private:
  explicit Server(ServerOptions options);

  absl::Status OpenListeners();
  // Ends everything that uses the store's committer. It may be called twice.
  void StopWork();
  void SetUpRouters();
  void AddProbesAndMetrics();
  // Takes certificates that were replaced. Reads files.
  void RefreshCertificates();

  ServerOptions options_;
  std::atomic<bool> has_engine_{false};
  engine::Mutex progress_mutex_;
  std::string start_progress_ ABSL_GUARDED_BY(progress_mutex_);
  const AccessLog access_log_;
  Metrics metrics_;
  Router router_;
  Router metrics_router_;
  Router health_router_;
  Transport transport_;
  Transport side_transport_;
  std::string address_;
  std::string metrics_address_;
  std::string health_address_;
  std::shared_ptr<KindCatalog> kinds_;  // The committer uses it until the store has stopped.
  // Destroyed in the reverse order, after both transports stopped: what runs on the I/O threads
  // uses all of these. The workers end first: their tasks use the dispatcher and the store.
  std::unique_ptr<Store> store_;
  std::unique_ptr<Authenticator> authenticator_;
  std::unique_ptr<Admission> admission_;
  std::unique_ptr<Workers> workers_;
  std::unique_ptr<Dispatcher> dispatcher_;
  std::unique_ptr<Readiness> readiness_;
  std::optional<Host> host_;
  policy::Watcher* policy_ = nullptr;  // A part of the host; null without a policy directory.
};

}  // namespace api
