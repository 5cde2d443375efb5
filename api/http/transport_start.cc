// How the transport starts, and what it does with requests that arrive before its routes exist.

#include <utility>

#include <boost/asio/post.hpp>

#include "api/http/transport_core.h"

namespace api {

void TransportCore::StartEarly(EarlyHandler handler) {
  early_ = std::move(handler);
  started_early_ = true;
  StartThread();
}

void TransportCore::Start() {
  if (!started_early_) {
    return StartThread();
  }
  asio::post(io_, [this] {
    early_ = nullptr;
    RunTasks();
    DispatchHeld();
  });
}

void TransportCore::Dispatch(const Router& router, const std::shared_ptr<Request>& request,
                             Responder responder, bool is_full) {
  if (!early_) {
    return router.Dispatch(request, std::move(responder), is_full);
  }
  if (early_(router, request, responder)) {
    return;
  }
  if (held_.size() >= options_.max_queue || request->deadline().HasPassed()) {
    return responder.Answer(
        router.Refuse(*request, Refusal::kOverloaded, "the server is starting"));
  }
  held_.push_back({&router, request, std::move(responder)});
}

void TransportCore::DispatchHeld() {
  for (HeldRequest& held : std::exchange(held_, {})) {
    Dispatch(*held.router, held.request, std::move(held.responder), false);
  }
}

}  // namespace api
