#include "api/resources/kind_routes.h"

#include "projections/resources/document.h"

namespace api {
namespace {

// The transport's thread runs it. The router owns it and outlives every request.
class KindRoutes {
 public:
  KindRoutes(ResourceApi api, Dispatcher& dispatcher)
      : api_(std::move(api)), dispatcher_(dispatcher), post_(dispatcher.post()) {}

  // Adds the routes of new kinds, and removes those of deleted ones.
  void Follow(const Kinds& kinds) {
    if (std::exchange(version_, kinds.version) == kinds.version) {
      return;
    }
    Patterns gone = std::exchange(patterns_, {});
    for (const ResourceOperation& operation : ResourceOperations(kinds.registry)) {
      const Patterns::key_type key(operation.method, WithoutVariables(operation.pattern));
      if (auto known = gone.extract(key)) {
        patterns_.insert(std::move(known));
      } else if (patterns_.emplace(key, operation.pattern).second) {
        dispatcher_.Add({RouteOf(api_, operation)});
      }
    }
    for (const auto& [key, pattern] : gone) {
      dispatcher_.Remove(key.first, pattern);
    }
    api_.reconciliations->KeepOnly(kinds.registry);
  }

  void Find(const RequestPtr& request, Responder responder,
            const std::function<void(Responder)>& retry) {
    const auto waiting = std::make_shared<Responder>(std::move(responder));
    const auto resume = [=, this](const absl::StatusOr<KindsPtr>& kinds) {
      if (kinds.ok()) {
        Follow(**kinds);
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
  using Patterns = std::map<std::pair<Method, std::string>, std::string>;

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
  Patterns patterns_;  // The keys have no variables.
};

}  // namespace

std::function<void()> AddKindRoutes(const ResourceApi& api, Dispatcher& dispatcher) {
  const auto routes = std::make_shared<KindRoutes>(api, dispatcher);
  routes->Follow(*api.catalog.Newest());
  dispatcher.router().OnMissingRoute(std::string(projections::kResourcesBase),
                                     std::bind_front(&KindRoutes::Find, routes));
  return [routes, &catalog = api.catalog, post = dispatcher.post()] {
    post([routes, &catalog] { routes->Follow(*catalog.Newest()); });
  };
}

}  // namespace api
