// What api::Server runs, with a queue of tasks in the place of its sockets.

#pragma once

#include "api/http/request.h"
#include "api/http/response.h"
#include "engine/backend/engine.h"
#include "engine/runtime/runtime.h"

namespace simulation {

inline constexpr char kOperatorToken[] = "the-token-of-the-simulated-operator";
inline constexpr char kScimToken[] = "the-token-of-the-identity-provider";
inline constexpr char kSessionKey[] = "the-key-of-the-simulated-sessions";

struct ServerSettings {
  std::string cache_dir;
  std::string expected_store;
  engine::CheckpointOptions checkpoints = {};
};

// The destructor drains the server, and then stops it.
class Server {
 public:
  virtual ~Server() = default;
  virtual void Dispatch(api::RequestParts request, std::function<void(api::Response)> answer) = 0;
  virtual engine::ViewPtr view() = 0;
  virtual void ConfirmTime() = 0;
};

// `server` is set as soon as it has a view. It takes requests once this has returned Ok.
absl::Status StartServer(engine::Engine& engine, const ServerSettings& settings,
                         std::unique_ptr<Server>& server);

}  // namespace simulation
