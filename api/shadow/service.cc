#include "api/shadow/service.h"

#include "api/common/samples.h"
#include "api/identity/secrets.h"
#include "api/server/metrics.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::shadow {
namespace {

Response PlainAnswer(int status, const std::string& text) {
  return TextResponse(status, text + "\n");
}

}  // namespace

Service::Service(const Config& config, ShadowStore& store)
    : config_(config), store_(store), policy_(config.policy) {
  constexpr std::chrono::seconds kProbeLimit(2);
  constexpr std::chrono::seconds kIntakeLimit(5);
  const Family plain{"", std::bind_front(&Service::Refuse, this),
                     "X-Content-Type-Options: nosniff\r\n"};
  const Handler metrics = OnPool(probes_, kProbeLimit, &Service::Metrics);
  router_.AddFamily(plain);
  router_.Handle(Method::kPost, "/mirror",
                 WithToken(OnPool(intake_, kIntakeLimit, &Service::Mirror)));
  router_.Handle(Method::kGet, "/metrics", WithToken(metrics));
  router_.Handle(Method::kGet, "/readyz", OnPool(probes_, kProbeLimit, &Service::Ready));
  router_.Handle(Method::kGet, "/healthz", [](const RequestPtr&, Responder responder) {
    responder.Answer(PlainAnswer(200, "ok"));
  });
  metrics_router_.AddFamily(plain);
  metrics_router_.Handle(Method::kGet, "/metrics", metrics);
}

absl::StatusOr<std::string> Service::Start() {
  ASSIGN_OR_RETURN(std::string address, transport_.Listen(config_.listen, router_));
  if (!config_.metrics_listen.empty()) {
    ASSIGN_OR_RETURN(const auto other, transport_.Listen(config_.metrics_listen, metrics_router_));
    engine::Log(engine::Severity::kInfo, "also listening", {{"address", other}});
  }
  runner_.emplace(config_, store_, policy_, counts_);
  transport_.Start();
  return address;
}

void Service::Drain(engine::Duration grace) {
  const auto end = engine::Deadline::After(grace);
  runner_->Drain(engine::Deadline::After({}));
  engine::Log(engine::Severity::kInfo, "shutting down");
  transport_.Drain(engine::Deadline::After(std::chrono::seconds(5)));
  runner_->Drain(end);
}

Handler Service::OnPool(Workers& pool, engine::Duration limit, Action action) {
  return [this, &pool, limit, action](const RequestPtr& request, Responder responder) {
    const auto shared = std::make_shared<Responder>(std::move(responder));
    const auto deadline = engine::Deadline::After(limit);
    if (!pool.Run([=, this] { shared->Answer((this->*action)(*request, deadline)); })) {
      shared->Answer(&pool == &intake_ ? Drop(Runner::Intake::kQueueFull)
                                       : PlainAnswer(503, "too many requests are waiting"));
    }
  };
}

Handler Service::WithToken(Handler handler) const {
  return [this, handler = std::move(handler)](const RequestPtr& request, Responder responder) {
    if (HasToken(*request)) {
      handler(request, std::move(responder));
    } else {
      responder.Answer(PlainAnswer(401, "unauthorized"));
    }
  };
}

bool Service::HasToken(const Request& request) const {
  const std::string hash = TokenHash(request.Header("X-Halo-Shadow-Token").value_or(""));
  return GUARD("shadow.token", hash == config_.token_hash);
}

Response Service::Refuse(const Request& request, const RefusalDetail& detail) const {
  if (detail.refusal != Refusal::kPayloadTooLarge) {
    return PlainAnswer(RefusalStatus(detail.refusal), detail.detail);
  }
  return HasToken(request) ? PlainAnswer(400, "bad job: it is larger than 8 MiB")
                           : PlainAnswer(401, "unauthorized");
}

Response Service::Drop(Runner::Intake why) {
  ++counts_.dropped;
  return why == Runner::Intake::kQueueFull ? PlainAnswer(429, "queue full")
                                           : PlainAnswer(503, "budget exhausted");
}

Response Service::Mirror(const Request& request, engine::Deadline deadline) {
  absl::StatusOr<Plan> plan = PlanJob(request.body(), policy_.Get().get(), config_.prices);
  if (const absl::Status& status = plan.status(); !status.ok()) {
    const std::string why = engine::MessageOf(status);
    engine::Log(engine::Severity::kWarning, "a job is refused", {{"error", why}});
    return PlainAnswer(absl::IsInternal(status)      ? 500
                       : absl::IsUnavailable(status) ? 503
                                                     : 400,
                       why);
  }
  const std::string id = engine::ToHex(engine::SystemRandom().NextU64());
  const auto intake = runner_->Submit(id, *std::move(plan), deadline);
  if (!intake.ok()) {
    ++counts_.errors;
    engine::Log(engine::Severity::kError, "the budget store cannot be asked",
                {{"job", id}, {"error", engine::MessageOf(intake.status())}});
    return Drop(Runner::Intake::kOverBudget);
  }
  return *intake == Runner::Intake::kQueued ? TextResponse(202, "").With("X-Halo-Shadow-Job", id)
                                            : Drop(*intake);
}

Response Service::Ready(const Request&, engine::Deadline deadline) {
  if (!store_.Totals(deadline).ok()) {
    return PlainAnswer(503, "database unreachable");
  }
  return policy_.Get() == nullptr ? PlainAnswer(503, "policy not loaded; the log has the cause")
                                  : PlainAnswer(200, "ok");
}

Response Service::Metrics(const Request&, engine::Deadline deadline) {
  Samples samples;
  samples.Counter("halo_shadow_mirrored_total", "Pairs that were stored.", counts_.mirrored);
  samples.Counter("halo_shadow_dropped_total", "Jobs refused for the budget or the queue.",
                  counts_.dropped);
  samples.Counter("halo_shadow_errors_total", "Failed calls to upstreams and to the store.",
                  counts_.errors);
  samples.Counter("halo_shadow_adopted_total", "Jobs taken over from a stopped worker.",
                  counts_.adopted);
  samples.Counter("halo_shadow_lost_total", "Accepted jobs that left no pair.", counts_.lost);
  // The spend is read last, so that it includes every pair that the counters show.
  if (const auto totals = store_.Totals(deadline); totals.ok()) {
    spent_ = totals->spent;
    reserved_ = totals->reserved;
  }
  samples.Gauge("halo_shadow_spend_usd", "Dollars charged to the budget.", Usd(spent_));
  samples.Gauge("halo_shadow_reserved_usd", "Dollars that open jobs hold.", Usd(reserved_));
  samples.Gauge("halo_shadow_budget_usd", "The cap on spend.", config_.budget_usd);
  samples.Gauge("halo_shadow_removal_paused",
                "1 while a doubtful clock stops the pruning of pairs.",
                runner_ && runner_->is_removal_paused());
  Response response = TextResponse(200, PrometheusText(std::move(samples)));
  response.content_type = "text/plain; version=0.0.4; charset=utf-8";
  return response;
}

}  // namespace api::shadow
