// WriteJob is the state of a write on its way through WriteRunner (write_runner.h).

#pragma once

#include <optional>
#include <variant>

#include "api/dispatch/job.h"

namespace api {

// The route's action is a Mutate. The job ends when the committer gets its call and its responder.
struct WriteJob : RouteJob {
  // The view whose kinds validate the write, and whether the write has asked the store for it.
  engine::ViewPtr view = {};
  bool has_asked_store = false;
  // A refusal by the kinds of `view` waits here until a catch-up shows whether those are current.
  std::optional<Response> unconfirmed = {};

  const Mutate& mutate() const { return std::get<Mutate>(route->action); }
};

}  // namespace api
