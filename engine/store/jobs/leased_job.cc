#include "engine/store/jobs/leased_job.h"

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/call.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kJobLookInterval = std::chrono::seconds(1);

// Renews one term, and ends it when its time has passed or the job is paused. Its tasks may outlive
// the job.
struct TermKeeper {
  void RenewAt(Deadline when) const {
    Add(core.lease_calls().Align(when), [self = *this] {
      if (self.term->valid()) {
        self.candidate->Renew(self.term, [self](Deadline next) { self.RenewAt(next); });
      }
    });
  }

  void WatchExpiry() const {
    Add(candidate->EndIfExpired(*term), [self = *this] { self.WatchExpiry(); });
  }

  void WatchPause() const {
    Add(Deadline::After(kJobLookInterval), [self = *this] {
      if (GUARD_AGAINST("library.pause-ends-term",
                        self.pause->Look(*self.core.runtime().main().Last()))) {
        Candidate::End(*self.term);
      }
      self.WatchPause();
    });
  }

  void Add(Deadline when, Timers::Task task) const {
    if (!ended.stop_requested()) {
      core.timers().Add(core.timers().NewKey(when), std::move(task), {}, ended);
    }
  }

  StoreCore& core;
  std::shared_ptr<Candidate> candidate;
  std::shared_ptr<Term> term;
  std::shared_ptr<JobPause> pause;
  std::stop_token ended;
};

class LeaderWork final : public JobWork {
 public:
  explicit LeaderWork(Store::Lead lead) : lead_(std::move(lead)) {}

  bool can_catch_up() const override { return false; }
  std::optional<JobWait> Step(LeasedJob& job, Term& term) override {
    job.Share(term, absl::OkStatus());
    job.Report(term, RunUserCode(AllowedCalls::kAll, [&] { return lead_(term); }));
    return std::nullopt;
  }

 private:
  const Store::Lead lead_;
};

}  // namespace

absl::Status LeasedJob::CheckStart(StoreCore& core, const std::string& lease) {
  RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
  RETURN_IF_ERROR(CheckLease(lease, "holder"));
  if (lease.starts_with("halo/")) {
    return absl::InvalidArgumentError("leases that begin with halo/ belong to the store");
  }
  return core.timers().is_stopped() ? StoppedError() : absl::OkStatus();
}

LeasedJob::LeasedJob(std::shared_ptr<StoreCore> core, JobList::Claim claim,
                     const std::string& lease, std::unique_ptr<JobWork> work)
    : core_(std::move(core)),
      claim_(std::move(claim)),
      candidate_(std::make_shared<Candidate>(
          std::bind_front(&LeaseCalls::Ask, &core_->lease_calls()),
          core_->runtime().CandidateOptions({.lease = lease, .ttl = core_->options().lease_ttl}))),
      work_(std::move(work)),
      pause_(std::make_shared<JobPause>(lease, work_->pause_names())) {
  core_->jobs().Add(*this);
  CampaignAfter({}, candidate_->NewHolder());
}

LeasedJob::~LeasedJob() {
  RequestStop();
  core_->jobs().Remove(*this);
  const MutexLock lock(mutex_);
  while (!has_stopped_) {
    stopped_.Wait(mutex_);
  }
  thread_.Join();
}

std::shared_ptr<Term> LeasedJob::term() const {
  const MutexLock lock(mutex_);
  return term_;
}

bool LeasedJob::is_leading() const {
  const std::shared_ptr<Term> present = term();
  return present != nullptr && present->valid();
}

void LeasedJob::RequestStop() {
  stop_.request_stop();
  if (const std::shared_ptr<Term> present = term()) {
    Candidate::End(*present);
  }
}

void LeasedJob::CampaignAfter(Duration pause, const std::string& holder) {
  AddTimer(
      core_->lease_calls().Align(Deadline::After(pause)), [this, holder] { Campaign(holder); },
      stop_.get_token());
}

void LeasedJob::AddTimer(Deadline when, Timers::Task task, const std::stop_token& stop) {
  Timers& timers = core_->timers();
  timers.Add(timers.NewKey(when), std::move(task), {}, stop);
}

void LeasedJob::Campaign(const std::string& holder) {
  if (stop_.stop_requested()) {
    const MutexLock lock(mutex_);
    has_stopped_ = true;
    return stopped_.SignalAll();
  }
  if (GUARD_AGAINST("library.pause-stops-campaign",
                    pause_->Look(*core_->runtime().main().Last()))) {
    return AddTimer(
        Deadline::After(kJobLookInterval), [this, holder] { Campaign(holder); }, stop_.get_token());
  }
  candidate_->TryToWin(holder, [this, holder](const std::shared_ptr<Term>& won, Duration pause) {
    won == nullptr ? CampaignAfter(pause, holder) : BeginTerm(won);
  });
}

void LeasedJob::BeginTerm(const std::shared_ptr<Term>& term) {
  const std::stop_source ended;
  on_end_.emplace(term->OnEnd([this, ended] {
    ended.request_stop();
    Wake();
  }));
  const Deadline renewal = candidate_->Begin(term);
  {
    const MutexLock lock(mutex_);
    term_ = term;
  }
  if (stop_.stop_requested()) {
    Candidate::End(*term);
  }
  const TermKeeper keeper{*core_, candidate_, term, pause_, ended.get_token()};
  keeper.RenewAt(renewal);
  keeper.WatchExpiry();
  keeper.WatchPause();
  shared_.reset();
  has_stepped_ = false;
  LookSoon({});
}

void LeasedJob::LookSoon(JobWait wait) {
  {
    const MutexLock lock(mutex_);
    wait_end_ = Deadline::After(wait.longest);
    wait_ = std::move(wait);
  }
  AddTimer(Deadline::After({}), [this] { Look(); }, {});
}

void LeasedJob::Wake() {
  std::stop_source wake(std::nostopstate);
  {
    const MutexLock lock(mutex_);
    wake = wake_;
  }
  wake.request_stop();
}

bool LeasedJob::IsWaitOver(const View& view) const {
  return wait_end_.HasPassed() || (!wait_->streams.empty() && !CheckHealthy(view).ok()) ||
         (wait_->is_over && wait_->is_over(view));
}

bool LeasedJob::HasCaughtUp(const View& view) {
  {
    const MutexLock lock(mutex_);
    if (!work_->can_catch_up() || (wait_ && !IsWaitOver(view))) {
      return true;
    }
  }
  Wake();
  return false;
}

// It runs on the timers' thread, unless the store has stopped and the term has ended with it.
void LeasedJob::Look() {
  const ViewPtr view = core_->runtime().main().Last();
  std::vector<Stream> streams;
  std::optional<Deadline> next;
  std::stop_token wake;
  {
    const MutexLock lock(mutex_);
    wake_ = std::stop_source();
    wake = wake_.get_token();
    if (!term_->valid()) {
      wait_.reset();
      status_ = absl::OkStatus();  // The next leader reports what still fails.
    } else if (IsWaitOver(*view)) {
      wait_.reset();
      thread_.Join();
      thread_ = Thread("job", [this] { RunSteps(); });
      return;
    } else {
      streams = wait_->streams;
      next = wait_end_.EarlierOf(Deadline::After(kJobLookInterval));
    }
  }
  const auto again = [this] { Look(); };
  if (!next) {
    core_->jobs().NoteStatus(lease(), absl::OkStatus());
    EndTerm();
  } else if (streams.empty()) {
    core_->runtime().WantWakeUps();  // Another process may end the pause, as SkipEvent does.
    AddTimer(*next, again, wake);
  } else {
    core_->AfterChange(streams, *view, *next, again, wake);
  }
}

std::optional<JobWait> LeasedJob::StepUnlessHeld(Term& term) {
  const auto check = [this] {
    return core_->restore_watch().CheckJobMayRun(work_->fires_timers());
  };
  const absl::Status allowed = check();
  if (std::exchange(is_held_, !allowed.ok()) || !allowed.ok()) {
    Report(term, allowed);
  }
  if (allowed.ok()) {
    return work_->Step(*this, term);
  }
  // A shared error expires.
  return JobWait{kJobErrorLifetime / 4, [check](const View& /*view*/) { return check().ok(); }};
}

void LeasedJob::RunSteps() {
  const std::shared_ptr<Term> present = term();
  if (!std::exchange(has_stepped_, true)) {
    work_->BeginTerm();
  }
  std::optional<JobWait> wait;
  {
    const Callbacks::FenceScope fenced(&core_->callbacks(), present->fence());
    do {
      wait = StepUnlessHeld(*present);
    } while (wait && wait->longest == Duration::zero() && present->valid());
  }
  wait ? LookSoon(*std::move(wait)) : EndTerm();
}

// The lease is released only after the work, so the next leader never overlaps with its last step.
void LeasedJob::EndTerm() {
  const std::shared_ptr<Term> ended = term();
  Candidate::End(*ended);
  on_end_.reset();
  candidate_->Release(*ended,
                      [this] { CampaignAfter(candidate_->interval(), candidate_->NewHolder()); });
}

absl::Status LeasedJob::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

void LeasedJob::Report(const Term& term, const absl::Status& status) {
  const std::string& name = term.fence().lease;
  {
    const MutexLock lock(mutex_);
    if (std::exchange(status_, status) != status && !status.ok() && status != StoppedError()) {
      Log(Severity::kWarning, "a job has failed and will be tried again",
          {{"lease", name}, {"why", absl::Status(status.code(), status.message()).ToString()}});
    }
  }
  Share(term, status);
}

void LeasedJob::Share(const Term& term, const absl::Status& status) {
  core_->jobs().NoteStatus(term.fence().lease, status);
  const bool is_due = shared_ != status || (!status.ok() && share_again_.HasPassed());
  if (term.valid() && is_due &&
      ShareJobStatus(core_->runtime().engine().key_value(), term.fence().lease, status).ok()) {
    shared_ = status;
    share_again_ = Deadline::After(kJobErrorLifetime / 2);
  }
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunAsLeader(const std::string& lease, Lead lead) {
  RETURN_IF_ERROR(LeasedJob::CheckStart(*core_, lease));
  ASSIGN_OR_RETURN(const JobList::Claim claim, core_->jobs().ClaimNames({lease}));
  return std::make_unique<LeasedJob>(core_, claim, lease,
                                     std::make_unique<LeaderWork>(std::move(lead)));
}

}  // namespace engine::inline libhalo
