#include "api/server/service_routes.h"

#include <string>
#include <utility>

#include "api/json.h"
#include "engine/base/text.h"

namespace api {
namespace {

Response StatusResponse(int status, std::string_view word, std::string_view reason,
                        const BackendFacts& facts = {}) {
  Response response;
  response.status = status;
  response.With("Cache-Control", "no-store");
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("status").String(word);
  if (!reason.empty()) {
    json.Key("reason").String(reason);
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
                     BackendFacts facts) {
  const RouteOptions always{.never_refused = true};
  router.Handle(
      Method::kGet, "/healthz",
      [](const RequestPtr&, Responder responder) {
        responder.Answer(StatusResponse(200, "ok", ""));
      },
      always);
  router.Handle(
      Method::kGet, "/readyz",
      [readiness = std::move(readiness), facts = std::move(facts)](const RequestPtr&,
                                                                   Responder responder) {
        const Readiness::State state = readiness();
        responder.Answer(
            StatusResponse(state.ready() ? 200 : 503, state.status, state.reason, facts));
      },
      always);
}

EarlyHandler StartupHandler(const std::function<bool()>& is_away) {
  static constexpr char kAway[] = "the server is starting: the store cannot be reached";
  const auto state = [is_away] {
    return Readiness::State{"not_ready", is_away() ? kAway : "the server is starting"};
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
