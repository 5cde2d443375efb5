// Ledger judges what the replicas say about denials that the database loses (P16).
//
// A replica that has once answered with a denial never answers without it. After the loss, the
// first such answer of any replica binds all of them. Thread-safe; never blocks.

#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"
#include "tests/soak/schedule.h"

namespace soak {

// The actions of the audit that deny something.
inline constexpr char kKillAction[] = "toggle.kill";
inline constexpr char kDeviceAction[] = "device.revoke";
inline constexpr char kSessionAction[] = "session.revoke";
inline constexpr char kRecoveryActor[] = "halo-recovery";

// A denial, as the audit names it.
struct Denial {
  std::string action;
  std::string target;

  std::string Text() const { return action + " " + target; }
  bool operator==(const Denial&) const = default;
};

struct AuditLine {
  std::string actor;
  Denial what;
};

// Fails if the recovery has an entry that repeats none of `lost` and is not its own bookkeeping.
absl::Status CheckAuthors(const std::vector<AuditLine>& lost,
                          const std::vector<AuditLine>& entries);

enum class Verdict { kAccepts, kDenies, kUnavailable };

class Ledger {
 public:
  struct Question {
    int replica = 0;
    std::size_t denial = 0;
    bool is_after_loss = false;
    bool replica_had_seen = false;
    bool was_committed_again = false;
  };
  // Answers to questions that were asked after the loss.
  struct Counts {
    std::int64_t accepted = 0;
    std::int64_t denied = 0;
    std::int64_t unavailable = 0;
  };

  explicit Ledger(const std::vector<Denial>& denials);

  // Call it before the request is sent.
  Question Ask(int replica, std::size_t denial) const;
  // Call it after the answer has arrived, at the boot time `now`.
  absl::Status Answer(const Question& question, Verdict verdict, engine::Duration now);
  // Call it once no server has the denials any more.
  void Lose();

  // The boot time by which, after the loss, this replica had answered with every denial.
  std::optional<engine::Duration> HoldsSince(int replica) const;
  Counts counts() const;

  // `entries` are those after the last point that both histories share. Each denial must have one,
  // by the recovery. The recovery must not have two for anything else either, and one says
  // that history was lost.
  absl::Status CheckAudit(const std::vector<AuditLine>& entries) const;

 private:
  struct Account {
    Denial denial;
    std::array<bool, kReplicas> seen = {};
    std::array<std::optional<engine::Duration>, kReplicas> holds_since = {};
  };

  mutable engine::Mutex mutex_;
  std::vector<Account> accounts_ ABSL_GUARDED_BY(mutex_);
  bool is_lost_ ABSL_GUARDED_BY(mutex_) = false;
  Counts counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace soak
