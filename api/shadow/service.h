// Service is `halo-shadow serve`: its listeners and routes. One thread calls it; calls block.

#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "api/common/workers.h"
#include "api/http/transport.h"
#include "api/shadow/runner.h"

namespace api::shadow {

class Service {
 public:
  // The arguments must outlive the service.
  Service(const Config& config, ShadowStore& store);

  // Returns the address of the main listener. If it fails, no job has been touched.
  absl::StatusOr<std::string> Start();
  // Stops accepting jobs, and gives the running ones `grace` to finish. Destruction ends the rest.
  void Drain(engine::Duration grace);

 private:
  using Action = Response (Service::*)(const Request&, engine::Deadline);

  // Runs `action` on the pool. The time limit includes the wait for a thread.
  Handler OnPool(Workers& pool, engine::Duration limit, Action action);
  Handler WithToken(Handler handler) const;
  bool HasToken(const Request& request) const;
  Response Refuse(const Request& request, const RefusalDetail& detail) const;
  Response Drop(Runner::Intake why);

  Response Mirror(const Request& request, engine::Deadline deadline);
  Response Ready(const Request& request, engine::Deadline deadline);
  Response Metrics(const Request& request, engine::Deadline deadline);

  const Config& config_;
  ShadowStore& store_;
  PolicySource policy_;
  JobCounts counts_;
  std::atomic<std::int64_t> spent_ = 0;  // These two keep their values while the store is away.
  std::atomic<std::int64_t> reserved_ = 0;
  std::optional<Runner> runner_;
  Router router_;
  Router metrics_router_;
  Workers intake_{4, 1024};
  Workers probes_{1, 1024};
  Transport transport_{{.max_body = kMaxJobBytes}};
};

}  // namespace api::shadow
