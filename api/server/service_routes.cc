#include "api/server/service_routes.h"

#include <string>
#include <utility>

#include "api/common/json.h"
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

}  // namespace

void AddHealthRoutes(Router& router, std::function<Readiness::State()> readiness,
                     BackendFacts facts, policy::Source* source) {
  const RouteOptions always{.never_refused = true};
  router.Handle(
      Method::kGet, "/healthz",
      [](const RequestPtr&, Responder responder) { responder.Answer(StatusResponse({"ok", ""})); },
      always);
  const auto ready = [readiness = std::move(readiness), facts = std::move(facts), source] {
    return StatusResponse(readiness(), facts, source ? source->Get() : policy::Current());
  };
  router.Handle(
      Method::kGet, "/readyz",
      [ready, source](const RequestPtr&, Responder responder) {
        const auto answer = [ready, shared = std::make_shared<Responder>(std::move(responder))] {
          shared->Answer(ready());
        };
        // A server that has a policy must not fail a probe because the directory is slow.
        if (source == nullptr || !LacksPolicy(source->Get()) || !source->AfterReload(answer)) {
          answer();
        }
      },
      always);
}

EarlyHandler StartupHandler(const std::function<bool()>& is_away) {
  static constexpr char kAway[] = "the server is starting: the store cannot be reached";
  const auto state = [is_away] {
    const bool away = is_away();
    return Readiness::State{"not_ready", away ? kAway : "the server is starting", away};
  };
  const auto probes = std::make_shared<Router>();
  AddHealthRoutes(*probes, state, {});
  return [probes, is_away](const Router& router, const std::shared_ptr<Request>& request,
                           Responder& responder) {
    const std::string_view name = engine::Trim(request->path(), "/");
    if (name == "healthz" || name == "readyz") {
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

void AddMetricsRoute(Router& router, const Metrics& metrics) {
  router.Handle(Method::kGet, "/metrics",
                [&metrics](const RequestPtr&, Responder responder) {
                  Response response = TextResponse(200, metrics.Text());
                  response.content_type = "text/plain; version=0.0.4; charset=utf-8";
                  responder.Answer(std::move(response));
                },
                {.never_refused = true});
}

}  // namespace api
