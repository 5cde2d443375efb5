#include "engine/leader/elector.h"

#include <utility>

namespace engine::inline libhalo {

Elector::Elector(Leases& leases, Options options, Lead lead)
    : candidate_(std::bind_front(&Elector::AskAndWait, this, std::ref(leases)), std::move(options)),
      lead_(std::move(lead)) {
  thread_ = Thread("elector", [this] { Run(); });
}

Elector::~Elector() {
  Stop();
}

void Elector::Stop() {
  RequestStop();
  thread_.Join();
}

void Elector::RequestStop() {
  std::shared_ptr<Term> term;
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    term = term_;
    wake_.SignalAll();
  }
  if (term != nullptr) {
    term->End();
  }
}

Elector::State Elector::state() const {
  MutexLock lock(mutex_);
  return {term_ != nullptr && term_->valid(), candidate_.changes()};
}

bool Elector::stopping() const {
  MutexLock lock(mutex_);
  return stopping_;
}

void Elector::AskAndWait(Leases& leases, LeaseCall call, const Fence& term,
                         const LeaseCalls::Done& done) const {
  done(leases.CallForAll(call, {&term, 1}, candidate_.options().ttl,
                         Deadline::After(candidate_.interval()))[0]);
}

bool Elector::PauseFor(Duration pause) {
  const Deadline until = Deadline::After(pause, *candidate_.options().clock);
  MutexLock lock(mutex_);
  while (!stopping_ && !until.HasPassed()) {
    wake_.WaitUntil(mutex_, until);
  }
  return !stopping_;
}

void Elector::Run() {
  while (const std::shared_ptr<Term> term = Campaign()) {
    Serve(term);
    // Others first, should `lead` have returned at once.
    if (!PauseFor(candidate_.interval())) {
      return;
    }
  }
}

std::shared_ptr<Term> Elector::Campaign() {
  const std::string holder = candidate_.NewHolder();
  while (!stopping()) {
    Duration pause = {};
    std::shared_ptr<Term> term;
    candidate_.TryToWin(holder, [&](const std::shared_ptr<Term>& won, Duration until_next) {
      term = won;
      pause = until_next;
    });
    if (term != nullptr) {
      return term;
    }
    if (!PauseFor(pause)) {
      break;
    }
  }
  return nullptr;
}

void Elector::Serve(const std::shared_ptr<Term>& term) {
  bool wanted = false;
  {
    MutexLock lock(mutex_);
    term_ = term;
    wanted = !stopping_;
  }
  Deadline renewal = candidate_.Begin(term);
  Thread timer("lease-timer", [&] { term->RunTimer(); });
  Thread keeper("lease-keeper", [&] {
    while (!term->WaitUntilEnded(renewal)) {
      candidate_.Renew(term, [&](Deadline next) { renewal = next; });
    }
  });
  if (wanted) {  // Else Stop came while the lease was being asked for.
    lead_(*term);
  }
  term->End();
  keeper.Join();
  timer.Join();
  {
    MutexLock lock(mutex_);
    term_ = nullptr;
  }
  candidate_.Release(*term, [] {});
}

}  // namespace engine::inline libhalo
