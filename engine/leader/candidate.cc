#include "engine/leader/candidate.h"

#include <algorithm>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

// The last third is left for stepping down. That is more than clocks drift apart in a time to live,
// and more than an effect takes that was begun while the term was valid.
Duration SafePartOf(Duration ttl) {
  return ttl - ttl / 3;
}

}  // namespace

std::uint64_t Candidate::changes() const {
  const MutexLock lock(mutex_);
  return changes_;
}

std::string Candidate::NewHolder() const {
  return NewUuidV7(options_.clock->Now(), *options_.random);
}

bool Candidate::MayLead() const {
  return GUARD("elector.may-lead", !options_.may_lead || options_.may_lead());
}

Deadline Candidate::At(Duration since_boot) const {
  return Deadline::After(since_boot - options_.clock->SinceBoot(), *options_.clock);
}

void Candidate::Observe(const LeaseAnswer& answer, Timestamp sent) {
  if (options_.skew != nullptr) {
    options_.skew->Observe(sent, options_.clock->Now(), answer.now);
  }
  const MutexLock lock(mutex_);
  if (answer.token != 0 && answer.token != last_token_) {
    last_token_ = answer.token;
    ++changes_;
  }
}

void Candidate::TryToWin(const std::string& holder, OnCampaign done) {
  if (!MayLead()) {
    return done(nullptr, interval() / 10);
  }
  const auto conclude = [this, holder, sent = Now(),
                         done = std::move(done)](const absl::StatusOr<LeaseAnswer>& answer) {
    if (answer.ok()) {
      Observe(*answer, sent.at);
    } else {
      Log(Severity::kWarning, "could not campaign",
          {{"lease", options_.lease}, {"why", MessageOf(answer.status())}});
    }
    if (!answer.ok() || !answer->held) {
      return done(nullptr, PauseAfter(answer));
    }
    done(std::make_shared<Term>(Fence{options_.lease, holder, answer->token},
                                sent.since_boot + SafePartOf(options_.ttl), *options_.clock),
         {});
  };
  ask_(LeaseCall::kAcquire, {options_.lease, holder, 0}, conclude);
}

Duration Candidate::PauseAfter(const absl::StatusOr<LeaseAnswer>& answer) const {
  const Duration pause =
      interval() / 2 + Duration(options_.random->Below(interval().count() / 2 + 1));
  if (!answer.ok()) {
    return pause;
  }
  // If the present term ends soon, the next try comes just after that.
  const Duration left = std::chrono::microseconds(answer->expires_at.micros - answer->now.micros);
  return std::clamp(left + interval() / 30, interval() / 10, pause);
}

// The first renewal is counted from the request that won the term, however late this is called.
Deadline Candidate::Begin(const std::shared_ptr<Term>& term) const {
  Log(Severity::kInfo, "leading", {{"lease", options_.lease}, {"token", term->fence().token}});
  if (options_.on_term) {
    options_.on_term(term);
  }
  return At(term->until() - SafePartOf(options_.ttl) + interval());
}

void Candidate::Renew(const std::shared_ptr<Term>& term, std::function<void(Deadline)> done) {
  if (!MayLead()) {
    term->End();
    return done(Deadline::Infinite());
  }
  ask_(LeaseCall::kRenew, term->fence(),
       [this, term, sent = Now(), done = std::move(done)](
           const absl::StatusOr<LeaseAnswer>& answer) { done(NoteRenewal(*term, answer, sent)); });
}

Deadline Candidate::NoteRenewal(Term& term, const absl::StatusOr<LeaseAnswer>& answer, Sent sent) {
  if (!answer.ok()) {
    Log(Severity::kWarning, "could not renew the lease",
        {{"lease", options_.lease}, {"why", MessageOf(answer.status())}});
    return Deadline::After(interval() / 5, *options_.clock);
  }
  Observe(*answer, sent.at);
  if (!GUARD("elector.lost", answer->held)) {
    Log(Severity::kWarning, "the lease was lost", {{"lease", options_.lease}});
    term.End();
    return Deadline::Infinite();
  }
  term.Extend(sent.since_boot + SafePartOf(options_.ttl));
  return At(sent.since_boot + interval());
}

// A lease that is not released expires, and until then nobody leads.
void Candidate::Release(const Term& term, std::function<void()> done) {
  ask_(LeaseCall::kRelease, term.fence(),
       [this, done = std::move(done)](const absl::StatusOr<LeaseAnswer>& released) {
         if (!released.ok()) {
           Log(Severity::kWarning, "could not give the lease up",
               {{"lease", options_.lease}, {"why", MessageOf(released.status())}});
         }
         done();
       });
}

Deadline Candidate::EndIfExpired(Term& term) const {
  if (!term.valid()) {
    term.RunTimer();
  }
  return At(term.until());
}

}  // namespace engine::inline libhalo
