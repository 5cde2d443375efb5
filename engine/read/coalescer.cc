#include "engine/read/coalescer.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include <absl/status/status.h>

#include "engine/base/commit_times.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
void FlightLoop::Run(std::function<void()> task) const {
  if (run) {
    run(std::move(task));
  } else {
    task();
  }
}

Coalescer::Coalescer(Journal& journal, Follower& follower, CoalescerOptions options)
    : journal_(journal), follower_(follower), state_(std::make_shared<State>(std::move(options))) {
  follower_.Doubt();
  thread_ = Thread("catch-up", [this] { FlyUntilStopped(); });
}

Coalescer::~Coalescer() {
  {
    MutexLock lock(state_->mutex);
    state_->is_stopping = true;
  }
  state_->changed.Signal();
  thread_.Join();
}

void Coalescer::Join(Reader reader) {
  Wait(Wants::kLatest, std::move(reader));
}

void Coalescer::JoinUnproven(Reader reader) {
  Wait(Wants::kUnproven, std::move(reader));
}

void Coalescer::JoinProven(Reader reader) {
  Wait(Wants::kProven, std::move(reader));
}

void Coalescer::JoinStamped(Reader reader) {
  Wait(Wants::kStamped, std::move(reader));
}

void Coalescer::Wait(Wants wants, Reader reader) {
  absl::Status refusal;
  bool is_first = false;
  {
    MutexLock lock(state_->mutex);
    if (state_->is_stopping) {
      refusal = absl::UnavailableError("shutting down");
    } else if (state_->waiting.size() >= options().max_waiters) {
      refusal = absl::ResourceExhaustedError("too many readers wait for the journal");
    } else {
      state_->waiting.push_back({state_->sent, wants, std::move(reader)});
      is_first = !std::exchange(state_->is_asked, true);
    }
  }
  if (!refusal.ok()) {
    reader(refusal);  // NOLINT(bugprone-use-after-move): moved only if it was not refused.
  } else if (is_first) {
    AskToTakeOff();
  }
}

absl::StatusOr<ViewPtr> Coalescer::JoinAndWait() {
  struct Landing {
    Mutex mutex;
    CondVar landed;
    std::optional<absl::StatusOr<ViewPtr>> view ABSL_GUARDED_BY(mutex);
  };
  auto landing = std::make_shared<Landing>();
  Join([landing](const absl::StatusOr<ViewPtr>& view) {
    {
      MutexLock lock(landing->mutex);
      landing->view = view;
    }
    landing->landed.Signal();
  });
  MutexLock lock(landing->mutex);
  while (!landing->view.has_value()) {
    landing->landed.Wait(landing->mutex);
  }
  return *landing->view;
}

Duration Coalescer::Age() const {
  MutexLock lock(state_->mutex);
  return SystemClock().SinceBoot() - state_->succeeded_at;
}

Coalescer::Counters Coalescer::counters() const {
  MutexLock lock(state_->mutex);
  return state_->counters;
}

// ---- Taking off ---------------------------------------------------------------------------------

void Coalescer::AskToTakeOff() {
  auto take_off = [this, state = state_] {
    MutexLock lock(state->mutex);
    if (!state->is_stopping) {  // Else this object may be gone.
      state->is_due = state->is_asked;
      TakeOffIfDue(*state);
    }
  };
  options().loop.Run(std::move(take_off));
}

void Coalescer::TakeOffIfDue(State& state) {
  if (!state.is_due || state.is_flying) {
    return;
  }
  // The flight closes here, before its query is sent: who comes later may have seen something
  // acknowledged that the query's snapshot does not hold.
  const std::uint64_t flight = state.sent;
  ++state.sent;
  state.is_asked = state.is_due = false;
  state.is_flying = true;
  state.pending_until = Deadline::After(options().flight_timeout);
  if (!options().loop.when_readable || !AskByLoop(state, flight)) {
    state.handed = Handed{flight, std::nullopt};
    state.changed.Signal();
  }
}

bool Coalescer::AskByLoop(State& state, std::uint64_t flight) {
  state.pending_view = follower_.view();
  state.pending = journal_.AskAfterUnlessFarBehind(state.pending_view->cursors());
  if (state.pending != nullptr && !WatchPending(state, flight)) {
    state.pending = nullptr;
  }
  return state.pending != nullptr;
}

bool Coalescer::WatchPending(State& state, std::uint64_t flight) {
  return options().loop.when_readable(state.pending->descriptor(), [this, shared = state_, flight] {
    std::optional<Handed> polled;
    {
      MutexLock lock(shared->mutex);
      // Else this object may be gone, or the flight was given up.
      if (!shared->is_stopping && shared->pending != nullptr && shared->sent == flight + 1) {
        polled = PollByLoop(*shared, flight);
      }
    }
    if (polled) {
      LandByLoop(shared, *std::move(polled));
    }
  });
}

// ---- Landing ------------------------------------------------------------------------------------

Coalescer::Landing Coalescer::LandingOf(std::uint64_t flight, ViewPtr asked,
                                        const News& news) const {
  Landing landing{
      follower_.view(),
      news.origin,
      std::move(asked),
      {GUARD("coalescer.store-clock", !news.clock) ? SystemClock().Now() : *news.clock, flight}};
  if (options().proof != nullptr) {
    options().proof->NoteCatchUp(news.origin, news.needs_proof);
  }
  landing.lacks_proof = GUARD_AGAINST("coalescer.former-primary", news.needs_proof) &&
                        options().proof != nullptr &&
                        !options().proof->Check(news.origin, Proof::Claim::kPrimary).ok();
  const StreamId stream = options().stamped_stream;
  if (const StreamView* before = landing.asked->Find(stream)) {
    landing.has_moved = before->digest != landing.view->Find(stream)->digest;
    // The writer of the next row read the clock under the lock, while the stream still ended there.
    const auto next = std::ranges::find(news.rows, stream, &Record::stream);
    if (!GUARD("coalescer.stamp-before-next", next == news.rows.end())) {
      landing.stamp.at = std::min(landing.stamp.at, next->at);
    }
  }
  return landing;
}

std::optional<Coalescer::Handed> Coalescer::PollByLoop(State& state, std::uint64_t flight) {
  std::optional<absl::StatusOr<News>> news = state.pending->Poll();
  if (!news && WatchPending(state, flight)) {
    return std::nullopt;
  }
  state.pending = nullptr;
  state.is_loop_folding = true;
  return Handed{flight, std::move(news), std::move(state.pending_view)};
}

// It folds without the mutex, because the follower's observers take mutexes of readers.
void Coalescer::LandByLoop(const std::shared_ptr<State>& state, Handed polled) {
  const bool is_taken = polled.news && polled.news->ok() && follower_.DeliverIfQuick(**polled.news);
  Waitings landed;
  absl::StatusOr<Landing> landing;
  {
    MutexLock lock(state->mutex);
    state->is_loop_folding = false;
    if (!is_taken || state->is_stopping) {
      state->handed = std::move(polled);
      state->changed.Signal();
      return;
    }
    landing = LandingOf(polled.flight, std::move(polled.asked), **polled.news);
    state->counters.rows += (*polled.news)->rows.size();
    landed = Landed(*state, polled.flight, landing);
    TakeOffIfDue(*state);  // The next query is on its way while these are answered.
  }
  Answer(state, landed, landing);
}

void Coalescer::LandByThread(std::uint64_t flight, absl::StatusOr<Landing> landing) {
  Waitings landed;
  bool is_next_for_loop = false;
  {
    MutexLock lock(state_->mutex);
    landed = Landed(*state_, flight, landing);
    is_next_for_loop = state_->is_due && options().loop.when_readable;
    if (!is_next_for_loop) {
      TakeOffIfDue(*state_);
    }
  }
  if (is_next_for_loop) {
    AskToTakeOff();
  }
  options().loop.Run([state = state_, landed = std::move(landed), landing = std::move(landing)] {
    Answer(state, landed, landing);
  });
}

// The flight is over: who joined before it took off is taken out.
Coalescer::Waitings Coalescer::Landed(State& state, std::uint64_t flight,
                                      const absl::StatusOr<Landing>& landing) {
  const bool ok = landing.ok();
  Waitings& waiting = state.waiting;
  if (ok && !GUARD("coalescer.stamp-next", !landing->has_moved)) {
    // Only the older view has a stamp. It is fresh enough for readers that had a catch-up already.
    for (Waiting& reader : waiting) {
      if (reader.wants == Wants::kStamped && reader.arrived <= flight &&
          reader.caught_up_with != landing->origin) {
        reader.caught_up_with = landing->origin;
        reader.arrived = flight + 1;
        state.is_asked = state.is_due = true;
      }
    }
  }
  const auto later =
      std::stable_partition(waiting.begin(), waiting.end(), [flight](const Waiting& reader) {
        return GUARD("coalescer.closed-at-send", reader.arrived <= flight);
      });
  Waitings landed(std::make_move_iterator(waiting.begin()), std::make_move_iterator(later));
  waiting.erase(waiting.begin(), later);
  state.is_flying = false;
  if (ok) {
    const Duration now = SystemClock().SinceBoot();
    state.succeeded_at = landing->lacks_proof ? state.succeeded_at : now;
    const Duration took = state.options.flight_timeout - state.pending_until.Remaining();
    if (state.options.times != nullptr) {
      state.options.times->Add(took, now);
    }
  }
  ++state.counters.flights;
  state.counters.failed += ok ? 0 : 1;
  state.counters.readers += landed.size();
  return landed;
}

// ---- Answering ----------------------------------------------------------------------------------

// The coalescer may be gone when readers run: they and `state` have what they need.
void Coalescer::Answer(const std::shared_ptr<const State>& state, const Waitings& landed,
                       const absl::StatusOr<Landing>& landing) {
  const absl::StatusOr<ViewPtr> view =
      landing.ok() ? absl::StatusOr<ViewPtr>(landing->view) : landing.status();
  auto to_prove = std::make_shared<Waitings>();
  std::vector<Reader> unproven;
  for (const Waiting& waiting : landed) {
    if (waiting.wants == Wants::kProven || waiting.wants == Wants::kStamped) {
      to_prove->push_back(waiting);
    } else if (waiting.wants == Wants::kLatest && landing.ok() && landing->lacks_proof) {
      unproven.push_back(waiting.reader);
    } else {
      waiting.reader(view);
    }
  }
  if (!unproven.empty()) {
    const auto tell = [readers = std::move(unproven)](const absl::StatusOr<ViewPtr>& proven) {
      for (const Reader& reader : readers) {
        reader(proven);
      }
    };
    AwaitProof(*state, *landing, Proof::Claim::kPrimary, tell);
  }
  if (!to_prove->empty()) {
    Prove(state, to_prove, landing);
  }
}

void Coalescer::AwaitProof(const State& state, const Landing& landing, Proof::Claim claim,
                           const Reader& tell) {
  auto asker = [loop = state.options.loop, tell, view = landing.view](const absl::Status& proven) {
    loop.Run([tell, view, proven] {
      tell(proven.ok() ? absl::StatusOr<ViewPtr>(view) : absl::StatusOr<ViewPtr>(proven));
    });
  };
  state.options.proof->Ask(landing.origin, std::move(asker), claim);
}

void Coalescer::Prove(const std::shared_ptr<const State>& state,
                      const std::shared_ptr<Waitings>& readers,
                      const absl::StatusOr<Landing>& landing) {
  std::shared_ptr<View> stamped;
  if (landing.ok() && std::ranges::count(*readers, Wants::kStamped, &Waiting::wants) > 0) {
    stamped = std::make_shared<View>(landing->has_moved ? *landing->asked : *landing->view);
    stamped->stamp = landing->stamp;
  }
  const auto tell = [readers, stamped](const absl::StatusOr<ViewPtr>& view) {
    for (const Waiting& waiting : *readers) {
      view.ok() && waiting.wants == Wants::kStamped ? waiting.reader(ViewPtr(stamped))
                                                    : waiting.reader(view);
    }
  };
  absl::Status refusal = landing.ok() ? landing->view->Whole() : landing.status();
  if (refusal.ok() && state->options.proof == nullptr) {
    refusal = absl::UnavailableError("the store's incarnation cannot be verified");
  }
  if (!refusal.ok()) {
    return tell(refusal);
  }
  // This is the loop's thread, so the usual case needs no further turn of it.
  if (state->options.proof->Check(landing->origin).ok()) {
    return tell(landing->view);
  }
  AwaitProof(*state, *landing, Proof::Claim::kPrimaryAndUnopposed, tell);
}

void Coalescer::FlyUntilStopped() {
  while (std::optional<Handed> handed = NextHanded()) {
    const std::uint64_t flight = handed->flight;
    LandByThread(flight, Fly(*std::move(handed)));
  }
  Waitings refused;
  {
    MutexLock lock(state_->mutex);
    while (state_->is_loop_folding) {
      state_->changed.Wait(state_->mutex);
    }
    state_->pending = nullptr;
    refused.swap(state_->waiting);
  }
  options().loop.Run([state = state_, refused = std::move(refused)] {
    Answer(state, refused, absl::UnavailableError("shutting down"));
  });
}

// Waits for a flight that is left to the thread; nothing when the coalescer stops. Flights of the
// loop are given up when they take too long: it looks for these often enough.
std::optional<Coalescer::Handed> Coalescer::NextHanded() {
  MutexLock lock(state_->mutex);
  while (!state_->is_stopping) {
    if (state_->handed) {
      return std::exchange(state_->handed, std::nullopt);
    }
    const bool is_pending = state_->pending != nullptr;
    if (is_pending && state_->pending_until.HasPassed()) {
      state_->pending = nullptr;
      return Handed{state_->sent - 1,
                    absl::DeadlineExceededError("the store did not answer in time")};
    }
    state_->changed.WaitUntil(state_->mutex, is_pending
                                                 ? state_->pending_until
                                                 : Deadline::After(options().flight_timeout));
  }
  return std::nullopt;
}

absl::StatusOr<Coalescer::Landing> Coalescer::Fly(Handed handed) {
  std::optional<absl::StatusOr<News>>& first = handed.news;
  const Deadline deadline = Deadline::After(options().flight_timeout);
  Landing landing;
  bool complete = false;
  while (!complete) {
    const ViewPtr asked = first ? handed.asked : follower_.view();
    ASSIGN_OR_RETURN(const News news, first ? *std::exchange(first, std::nullopt)
                                            : journal_.ReadAfter(asked->cursors(), deadline));
    const bool believed = follower_.Deliver(news);
    if (!GUARD("coalescer.origin", believed)) {
      RETURN_IF_ERROR(ConfirmHistory(journal_, follower_, deadline));
      continue;
    }
    complete = news.complete;
    landing = LandingOf(handed.flight, asked, news);
    std::uint64_t backlog = 0;
    if (!complete) {
      ASSIGN_OR_RETURN(backlog, follower_.FoldBacklog(journal_, deadline));
    }
    MutexLock lock(state_->mutex);
    state_->counters.rows += news.rows.size() + backlog;
  }
  return landing;
}

}  // namespace engine::inline libhalo
