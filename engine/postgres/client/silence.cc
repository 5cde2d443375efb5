#include "engine/postgres/client/silence.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/socket.h>

#include "engine/base/await.h"
#include "engine/base/disk.h"
#include "engine/base/thread.h"
#include "engine/postgres/client/server_picker.h"

namespace engine::postgres::inline libhalo {
namespace {

absl::Status SilenceError(const ServerParams& server, Duration silence, const char* more) {
  return absl::UnavailableError(
      absl::StrFormat("the database at %s has been silent for %d s%s", Describe(server),
                      std::chrono::duration_cast<std::chrono::seconds>(silence).count(), more));
}

}  // namespace

absl::Status Silence::Check(const std::function<bool()>& has_ended) {
  const Duration now = SystemClock().SinceBoot();
  if (!since_) {
    since_ = last_login_ = now;
  }
  if (limits_.longest && now - *since_ >= *limits_.longest) {
    return SilenceError(limits_.server, now - *since_, "");
  }
  if (!limits_.patience || now - last_login_ < *limits_.patience) {
    return absl::OkStatus();
  }
  const absl::Status login =
      Connection::Connect(
          limits_.server, Deadline::After(std::max(*limits_.patience, kConnectAttempt)),
          std::make_shared<Stats>(),
          [&has_ended] { return has_ended() ? absl::CancelledError("") : absl::OkStatus(); })
          .status();
  last_login_ = SystemClock().SinceBoot();
  return absl::IsDeadlineExceeded(login) && !has_ended()
             ? SilenceError(limits_.server, last_login_ - *since_,
                            ", and answers no new connection either")
             : absl::OkStatus();
}

absl::Status WatchBlockingCall(const SilenceLimits& limits, int socket,
                               const std::function<absl::Status()>& call) {
  // The call may close its descriptor, whose number another file then gets.
  const Fd own(fcntl(socket, F_DUPFD_CLOEXEC, 0));
  Awaited<bool> end;
  const auto ends_within = [&end](Duration time) { return end.Wait(Deadline::After(time)).ok(); };
  absl::Status verdict;
  Thread watcher("db-silence", [&] {
    Silence silence(limits);
    while (verdict.ok() && !ends_within(kOverdue)) {
      verdict = silence.Check([&] { return ends_within(Duration::zero()); });
    }
    if (!verdict.ok()) {
      shutdown(own.get(), SHUT_RDWR);
    }
  });
  absl::Status status;
  {
    const absl::Cleanup stop = [&end] { end.Set(true); };
    status = call();
  }
  watcher.Join();
  return status.ok() || verdict.ok() ? status : verdict;
}

}  // namespace engine::postgres::inline libhalo
