#include "api/control/kills/signed_routes.h"

#include "api/control/kills/kill_push.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr char kPublicKeyPath[] = "/enroll/killswitch.pub";
constexpr struct SignedRoute {
  const char* path;
  Access access;
  bool is_watch;
} kSignedRoutes[] = {
    {"/api/v1/gateway/killswitch", Access::kGateway, false},
    {"/api/v1/gateway/killswitch/watch", Access::kGateway, true},
    {"/api/v1/fleet/killswitch", Access::kDevice, false},
    {"/api/v1/fleet/killswitch/watch", Access::kDevice, true},
};

Response RefuseSignedList(const Request& request, const absl::Status& why) {
  if (absl::IsUnavailable(why)) {
    return StoreFailure(request, why);
  }
  const char* text = absl::IsDataLoss(why) ? "killswitch unreadable" : "sign failed";
  engine::Log(engine::Severity::kError, text,
              {{"request_id", request.id()}, {"error", engine::MessageOf(why)}});
  return ControlError(500, text);
}

}  // namespace

void AddSignedKillRoutes(Host& host, const SharedParts& shared) {
  const std::optional<SigningKey>& key = shared.kill_key;
  if (!key) {
    const Immediate absent{
        [](const Call&) { return ControlError(404, "killswitch not configured"); }};
    host.routes.Add({{Method::kGet, kPublicKeyPath, Access::kPublic, absent}});
    for (const SignedRoute& route : kSignedRoutes) {
      host.routes.Add({{Method::kGet, route.path, Access::kPublic, absent}});
    }
    return;
  }
  Response pem = TextResponse(200, key->PublicPem());
  pem.content_type = "application/x-pem-file";
  host.routes.Add({{Method::kGet, kPublicKeyPath, Access::kPublic,
                    Immediate{[pem](const Call&) { return pem; }}}});

  GatewayGate& gate = shared.gateways;
  KillSigner& signer = host.Keep<KillSigner>(*key);
  KillPush& push = host.Keep<KillPush>(host, signer);
  for (const SignedRoute& route : kSignedRoutes) {
    const auto show = [&gate, &signer, &push, route](const Call& call, const ProvenView& view) {
      const auto list = signer.Sign(view);
      if (route.access == Access::kGateway) {
        gate.CountLookup("killswitch", list.ok() ? "ok" : "error");
      }
      if (!list.ok()) {
        return RefuseSignedList(*call.request, list.status());
      }
      return route.is_watch ? push.Watch(call, *list) : JsonResponse(200, (*list)->envelope);
    };
    host.routes.Add(
        {{Method::kGet, route.path, route.access, ProvenRead{.show = show, .is_stamped = true}}});
  }
  host.metrics.emplace_back([&push](Samples& samples) {
    samples.Gauge("halo_killswitch_watchers", "Open watches of the kill list.", push.streams());
  });
}

}  // namespace api
