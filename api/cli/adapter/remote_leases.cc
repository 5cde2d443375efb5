#include "api/cli/adapter/remote_leases.h"

#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/logging.h"

namespace api::cli::adapter {

absl::StatusOr<engine::LeaseAnswer> RemoteLeases::Acquire(const std::string& name,
                                                          const std::string& holder,
                                                          engine::Duration ttl,
                                                          engine::Deadline deadline) {
  JsonObject body;
  body["holder"] = holder;
  return Put(name, std::move(body), ttl, deadline);
}

absl::StatusOr<engine::LeaseAnswer> RemoteLeases::Renew(const engine::Fence& term,
                                                        engine::Duration ttl,
                                                        engine::Deadline deadline) {
  JsonObject body;
  body["holder"] = term.holder;
  body["token"] = token();
  return Put(term.lease, std::move(body), ttl, deadline);
}

absl::Status RemoteLeases::Release(const engine::Fence& term, engine::Deadline deadline) {
  const engine::MutexLock lock(mutex_);
  const std::string path = absl::StrFormat("/api/v1/leases/%s?token=%s", term.lease, token_);
  const Answer answer = connection_.Send("DELETE", path, nullptr, deadline);
  return answer.ok() || answer.status == 409 ? absl::OkStatus()
                                             : absl::UnavailableError(answer.error);
}

std::string RemoteLeases::token() {
  const engine::MutexLock lock(mutex_);
  return token_;
}

absl::StatusOr<engine::LeaseAnswer> RemoteLeases::Put(const std::string& name, JsonObject body,
                                                      engine::Duration ttl,
                                                      engine::Deadline deadline) {
  body["ttl"] = absl::StrFormat("%dms", ttl / std::chrono::milliseconds(1));
  const engine::MutexLock lock(mutex_);
  const Answer answer = connection_.Send("PUT", "/api/v1/leases/" + name, body, deadline);
  engine::LeaseAnswer lease;
  const std::string given = TextAt(answer.body, "token");
  lease.held = answer.ok() && IsWordWith(given, "");
  if (lease.held && std::exchange(token_, given) != given) {
    ++terms_;
  }
  lease.token = terms_;
  is_answered_ = lease.held || answer.status == 409;
  if (is_answered_) {
    if (std::exchange(last_verdict_, answer.status) != answer.status && !lease.held) {
      engine::Log(engine::Severity::kInfo, "standing by", {{"lease", name}, {"why", answer.error}});
    }
    return lease;
  }
  // Once the route has worked, another refusal may come from a balancer.
  if (!answer.is_temporary && (last_verdict_ == 0 || answer.status == 401)) {
    give_up_(answer.error);
  }
  return absl::UnavailableError(answer.error);
}

}  // namespace api::cli::adapter
