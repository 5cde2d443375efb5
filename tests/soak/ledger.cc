#include "tests/soak/ledger.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>

namespace soak {

absl::Status CheckAuthors(const std::vector<AuditLine>& lost,
                          const std::vector<AuditLine>& entries) {
  for (const AuditLine& entry : entries) {
    const Denial& what = entry.what;
    // An enrollment's entry does not name its token.
    const auto is_original = [&what](const AuditLine& line) {
      return line.what == what ||
             (line.what.action == "logout" && what == Denial{kSessionAction, line.actor}) ||
             (line.what.action == "device.enroll" && what.action == "enrollment.use");
    };
    // The soak confirms each restore in the database, and a replica that holds it audits that.
    const bool is_bookkeeping = what.action == "history.lost" ||
                                what.action == "killswitch.version" ||
                                what.action == "recovery.confirm";
    if (entry.actor == kRecoveryActor && !is_bookkeeping &&
        std::ranges::none_of(lost, is_original)) {
      return absl::DataLossError("the recovery has `" + what.Text() + "`, which nobody asked for");
    }
  }
  return absl::OkStatus();
}

Ledger::Ledger(const std::vector<Denial>& denials) {
  accounts_.reserve(denials.size());
  for (const Denial& denial : denials) {
    accounts_.push_back({denial});
  }
}

Ledger::Question Ledger::Ask(int replica, std::size_t denial) const {
  const engine::MutexLock lock(mutex_);
  const Account& account = accounts_.at(denial);
  return {replica, denial, is_lost_, account.seen.at(replica),
          std::ranges::any_of(account.holds_since,
                              [](const auto& since) { return since.has_value(); })};
}

absl::Status Ledger::Answer(const Question& question, Verdict verdict, engine::Duration now) {
  const engine::MutexLock lock(mutex_);
  Account& account = accounts_.at(question.denial);
  if (verdict == Verdict::kAccepts && (question.replica_had_seen || question.was_committed_again)) {
    return absl::DataLossError(absl::StrFormat(
        "replica-%d answered without the denial `%s`, although %s", question.replica,
        account.denial.Text(),
        question.replica_had_seen ? "it had seen it" : "it was in force again on another"));
  }
  account.seen.at(question.replica) |= verdict == Verdict::kDenies;
  if (!question.is_after_loss) {
    return absl::OkStatus();
  }
  if (verdict == Verdict::kDenies) {
    auto& since = account.holds_since.at(question.replica);
    since = since.value_or(now);
    ++counts_.denied;
  } else {
    ++(verdict == Verdict::kAccepts ? counts_.accepted : counts_.unavailable);
  }
  return absl::OkStatus();
}

void Ledger::Lose() {
  const engine::MutexLock lock(mutex_);
  is_lost_ = true;
}

std::optional<engine::Duration> Ledger::HoldsSince(int replica) const {
  const engine::MutexLock lock(mutex_);
  engine::Duration last = {};
  for (const Account& account : accounts_) {
    const std::optional<engine::Duration>& since = account.holds_since.at(replica);
    if (!since) {
      return std::nullopt;
    }
    last = std::max(last, *since);
  }
  return last;
}

Ledger::Counts Ledger::counts() const {
  const engine::MutexLock lock(mutex_);
  return counts_;
}

absl::Status Ledger::CheckAudit(const std::vector<AuditLine>& entries) const {
  const engine::MutexLock lock(mutex_);
  std::map<std::string, int> again;
  int losses = 0;
  for (const AuditLine& entry : entries) {
    const bool is_watched =
        std::ranges::find(accounts_, entry.what, &Account::denial) != accounts_.end();
    if (entry.actor != kRecoveryActor && is_watched) {
      return absl::DataLossError(absl::StrFormat(
          "the audit has `%s` by %s, which should have been lost", entry.what.Text(), entry.actor));
    }
    // A replica that comes later and has seen more raises the kill list's version further. Each
    // replica that finds the order to confirm a restore audits it.
    const bool counts = entry.actor == kRecoveryActor &&
                        entry.what.action != "killswitch.version" &&
                        entry.what.action != "recovery.confirm";
    if (counts && ++again[entry.what.Text()] > 1) {
      return absl::DataLossError("`" + entry.what.Text() + "` was committed again twice");
    }
    losses += entry.what.action == "history.lost" ? 1 : 0;
  }
  if (losses != 1) {
    return absl::DataLossError(absl::StrFormat("the audit has %d entries history.lost", losses));
  }
  for (const Account& account : accounts_) {
    if (!again.contains(account.denial.Text())) {
      return absl::DataLossError(absl::StrFormat("the audit has no entry by %s for `%s`",
                                                 kRecoveryActor, account.denial.Text()));
    }
  }
  return absl::OkStatus();
}

}  // namespace soak
