#include "api/server/service_routes.h"

#include <string>
#include <utility>

#include "api/common/json.h"
#include "api/identity/bearer.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

bool LacksPolicy(const policy::Current& current) {
  return current.is_configured && current.good == nullptr;
}

Response StatusResponse(Readiness::State state, const BackendFacts& facts = {},
                        const policy::Current& current = {}) {
  if (state.ready() && !GUARD("readiness.policy", !LacksPolicy(current))) {
    state = {"not_ready", "policy not loaded"};
  }
  Response response;
  response.status = state.ready() ? 200 : 503;
  response.With("Cache-Control", "no-store");
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("status").String(state.status);
  if (!state.ready()) {
    json.Key("reason").String(state.reason);
    json.Key("error").String(state.is_store_at_fault ? "database unreachable" : state.reason);
  }
  if (current.good != nullptr) {
    json.Key("policy").BeginObject();
    json.Key("digest").String(current.good->digest);
    json.Key("stale").Bool(current.is_stale);
    json.EndObject();
  }
  if (facts) {
    json.Key("store").BeginObject();
    for (const auto& [name, value] : facts()) {
      json.Key(name).String(value);
    }
    json.EndObject();
  }
  json.EndObject();
  return response;
}

void AddReadinessRoute(Router& router, const char* path, ReadinessCheck check, BackendFacts facts,
                       policy::Source* source) {
  const auto respond = [check = std::move(check), facts = std::move(facts),
                        source](const std::shared_ptr<Responder>& responder) {
    const policy::Current current = source ? source->Get() : policy::Current();
    check([responder, facts, current](const Readiness::State& state) {
      responder->Answer(StatusResponse(state, facts, current));
    });
  };
  const auto handle = [respond, source](const RequestPtr&, Responder responder) {
    const auto answer = std::bind_front(respond, std::make_shared<Responder>(std::move(responder)));
    // A server that has a policy must not fail a probe because the directory is slow.
    if (source == nullptr || !LacksPolicy(source->Get()) || !source->AfterReload(answer)) {
      answer();
    }
  };
  router.Handle(Method::kGet, path, handle, {.never_refused = true});
}

Response MetricsResponse(std::string text) {
  Response response = TextResponse(200, std::move(text));
  response.content_type = "text/plain; version=0.0.4; charset=utf-8";
  return response;
}

Handler MetricsHandler(std::function<std::string()> text) {
  return [text = std::move(text)](const RequestPtr&, Responder responder) {
    responder.Answer(MetricsResponse(text()));
  };
}

}  // namespace

void AddHealthRoutes(Router& router, ReadinessCheck readiness, ReadinessCheck reads,
                     BackendFacts facts, policy::Source* source) {
  router.Handle(
      Method::kGet, "/healthz",
      [](const RequestPtr&, Responder responder) { responder.Answer(StatusResponse({"ok", ""})); },
      {.never_refused = true});
  AddReadinessRoute(router, "/readyz", std::move(readiness), std::move(facts), source);
  AddReadinessRoute(router, "/readyz/reads", std::move(reads), {}, source);
}

EarlyHandler StartupHandler(const std::function<bool()>& is_away,
                            const std::function<std::string()>& progress) {
  static constexpr char kAway[] = "the server is starting: the store cannot be reached";
  const auto starting = [is_away, progress](const Readiness::Callback& done) {
    const bool away = is_away();
    std::string reason = away ? kAway : "the server is starting";
    if (const std::string text = progress(); GUARD_AGAINST("server.progress", !text.empty())) {
      reason += ": " + text;
    }
    done({"not_ready", reason, away});
  };
  const auto probes = std::make_shared<Router>();
  AddHealthRoutes(*probes, starting, starting, {});
  return [probes, is_away](const Router& router, const std::shared_ptr<Request>& request,
                           Responder& responder) {
    const std::string_view name = engine::Trim(request->path(), "/");
    if (name == "healthz" || name == "readyz" || name == "readyz/reads") {
      probes->Dispatch(request, std::move(responder));
      return true;
    }
    if (is_away()) {
      responder.Answer(router.Refuse(*request, Refusal::kOverloaded, kAway));
      return true;
    }
    return false;
  };
}

void AddReadiness(const Readiness::State& state, policy::Source* source, Samples& samples) {
  samples.Gauge("halo_ready", "1 while /readyz answers 200.",
                state.ready() && (source == nullptr || !LacksPolicy(source->Get())));
}

void AddMetricsRoute(Router& router, const Metrics& metrics) {
  AddMetricsRoute(router, [&metrics] { return metrics.Text(/*names_tenants=*/true); });
}

void AddMetricsRoute(Router& router, std::function<std::string()> text) {
  router.Handle(Method::kGet, "/metrics", MetricsHandler(std::move(text)), {.never_refused = true});
}

void AddMainMetricsRoute(Dispatcher& routes, const Admission& admission, const Metrics& metrics) {
  const auto show = [&metrics](const Call& call) {
    return MetricsResponse(metrics.Text(call.caller.May(Access::kRead)));
  };
  const Handler for_others = routes.WithOptionalCredential(
      {Method::kGet, "/metrics", Access::kPublic, Immediate{show}},
      MetricsHandler([&metrics] { return metrics.Text(/*names_tenants=*/false); }));
  // An operator's scrape takes no place among the waiting requests, so it can show who fills them.
  const auto handle = [&admission, &metrics, for_others](RequestPtr request, Responder responder) {
    if (admission.IsOperatorToken(BearerToken(request->Header("Authorization").value_or("")))) {
      return responder.Answer(MetricsResponse(metrics.Text(/*names_tenants=*/true)));
    }
    for_others(std::move(request), std::move(responder));
  };
  routes.router().Handle(Method::kGet, "/metrics", handle, {.never_refused = true});
}

}  // namespace api
