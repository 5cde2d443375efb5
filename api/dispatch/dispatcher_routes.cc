// The dispatcher's table of routes, whose rows it registers with the router.

#include <utility>

#include "api/dispatch/dispatcher.h"
#include "api/dispatch/read_job.h"
#include "engine/base/check.h"

namespace api {
namespace {

std::shared_ptr<const Route> RowOf(Route route) {
  // A read that has no cached form answers with newer data than the client has asked for.
  if (route.method == Method::kGet) {
    route.parameters.single.emplace_back("freshness");
  }
  if (const auto* read = std::get_if<Read>(&route.action); read != nullptr && TakesAsOf(*read)) {
    route.parameters.single.push_back(kAsOf);
  }
  // Every viewer passes kResources, so a route that writes must demand more.
  ENGINE_CHECK(route.access != Access::kResources || route.method == Method::kGet);
  return std::make_shared<const Route>(std::move(route));
}

}  // namespace

void Dispatcher::Add(std::vector<Route> routes) {
  for (Route& route : routes) {
    const auto row = rows_.emplace_back(RowOf(std::move(route)));
    router_.Handle(row->method, row->pattern, HandlerFor(row), {.never_refused = true});
  }
}

void Dispatcher::AddWithOptionalCredential(Route route) {
  const auto row = rows_.emplace_back(RowOf(route));
  router_.Handle(row->method, row->pattern,
                 WithOptionalCredential(std::move(route), HandlerFor(row)),
                 {.never_refused = true});
}

Handler Dispatcher::WithOptionalCredential(Route route, Handler anonymous) {
  route.access = Access::kSelf;
  return [this, known = HandlerFor(RowOf(std::move(route))), anonymous = std::move(anonymous)](
             const RequestPtr& request, Responder responder) {
    if (!context_.admission.MayHaveCredential(*request)) {
      return anonymous(request, std::move(responder));
    }
    const auto client = std::make_shared<Responder>(std::move(responder));
    const auto answer = [post = post_, anonymous, request, client](Response response) {
      if (response.status == 200) {
        return client->Answer(std::move(response));
      }
      post([anonymous, request, client] { anonymous(request, std::move(*client)); });
    };
    known(request, Responder(answer));
  };
}

void Dispatcher::Remove(Method method, const std::string& pattern) {
  router_.Remove(method, pattern);
  std::erase_if(rows_,
                [&](const auto& row) { return row->method == method && row->pattern == pattern; });
}

}  // namespace api
