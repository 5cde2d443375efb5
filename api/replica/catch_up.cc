#include "api/replica/catch_up.h"

#include "engine/base/status_macros.h"
#include "engine/state/history.h"

namespace api {

absl::Status CatchUpFollower(engine::Journal& journal, engine::Follower& follower,
                             engine::Deadline deadline) {
  while (true) {
    ASSIGN_OR_RETURN(const engine::News news, journal.ReadAfter(follower.cursors(), deadline));
    if (!follower.Deliver(news)) {
      RETURN_IF_ERROR(engine::ConfirmHistory(journal, follower, deadline));
    } else if (news.complete) {
      return absl::OkStatus();
    }
  }
}

}  // namespace api
