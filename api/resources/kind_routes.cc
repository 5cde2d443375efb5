#include "api/resources/kind_routes.h"

#include "engine/base/guard.h"
#include "projections/resources/document.h"

namespace api {
namespace {

// The transport's thread runs it. The router owns it and outlives every request.
class KindRoutes {
 public:
  KindRoutes(ResourceApi api, Dispatcher& dispatcher)
      : api_(std::move(api)), dispatcher_(dispatcher), post_(dispatcher.post()) {}

  void Add(const Kinds& kinds) {
    if (std::exchange(version_, kinds.version) == kinds.version) {
      return;
    }
    for (const ResourceOperation& operation : ResourceOperations(kinds.registry)) {
      if (added_.emplace(operation.method, WithoutVariables(operation.pattern)).second) {
        dispatcher_.Add({RouteOf(api_, operation)});
      }
    }
  }

  void Find(const RequestPtr& request, Responder responder,
            const std::function<void(Responder)>& retry) {
    const auto waiting = std::make_shared<Responder>(std::move(responder));
    const auto resume = [=, this](const absl::StatusOr<KindsPtr>& kinds) {
      if (kinds.ok()) {
        Add(**kinds);
        return retry(std::move(*waiting));
      }
      // A client would take 404 for the end of its resource.
      const auto outcome = IsMutation(*request) ? std::optional(Outcome::kNone) : std::nullopt;
      waiting->Answer(StoreFailure(*request, kinds.status(), outcome));
    };
    const auto done = [post = post_, resume](const absl::StatusOr<KindsPtr>& kinds) {
      post(std::bind_front(resume, kinds));
    };
    api_.store.main().coalescer().Join([this, done](const absl::StatusOr<engine::ViewPtr>& view) {
      const absl::StatusOr<KindsPtr> known = view.ok() ? api_.catalog.Find(**view) : view.status();
      known.ok() && *known == nullptr ? api_.catalog.LoadLater(*view, done) : done(known);
    });
  }

 private:
  // The router does not tell `{id}` from `{parent_id}`.
  static std::string WithoutVariables(std::string pattern) {
    for (std::size_t at = pattern.find('{'); at != std::string::npos; at = pattern.find('{')) {
      pattern.erase(at, pattern.find('}', at) + 1 - at);
    }
    return pattern;
  }

  const ResourceApi api_;
  Dispatcher& dispatcher_;
  const Dispatcher::Post post_;
  std::optional<std::uint64_t> version_;
  std::set<std::pair<Method, std::string>> added_;
};

}  // namespace

void AddKindRoutes(const ResourceApi& api, Dispatcher& dispatcher) {
  const auto routes = std::make_shared<KindRoutes>(api, dispatcher);
  routes->Add(*api.catalog.Newest());
  if (!GUARD("kinds.new-routes", false)) {
    dispatcher.router().OnMissingRoute(std::string(projections::kResourcesBase),
                                       std::bind_front(&KindRoutes::Find, routes));
  }
}

}  // namespace api
