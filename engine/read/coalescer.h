// Coalescer lets any number of waiting readers share one catch-up that was sent after they
// arrived (a flight).
//
// Two slots: the flight under way, which nobody can join any more, and the next one, which is
// open. A reader that joined before a flight's query was sent is answered by it; one that came
// later waits for the next, because the store may have taken its snapshot already. A flight
// belongs to the coalescer and has its own deadline: no reader's patience kills it. An error fails
// the readers of that flight and is not remembered.
//
// Where there is an event loop, the loop itself sends a flight's query and takes its answer, and
// hands over to the flight's thread whatever may block: connecting, folding more than 128 rows,
// comparing histories. Most flights so cost two changes of threads instead of four. A flight takes
// off behind what the loop has at hand, so that readers whose requests came together fly together.
//
// When another life of the store answers than last time (a restart, a failover, another database in
// its place), its history is compared before its news is believed: see engine/history.h.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/heartbeat/proof.h"
#include "engine/state/follower.h"

namespace engine::inline libhalo {

// What the coalescer uses of a server's event loop, one thread. What the loop never runs, because
// it ends, is dropped.
struct FlightLoop {
  // Runs a task behind what the loop has at hand. Thread-safe. Empty: there is no loop; readers run
  // on the flight's thread.
  std::function<void(std::function<void()>)> run = {};
  // Runs `task` once when the descriptor can be read, also when that was closed meanwhile. On the
  // loop's thread only. False: it cannot. Empty: flights are left to their thread.
  std::function<bool(int descriptor, std::function<void()> task)> when_readable = {};

  // By `run`, or at once where there is no loop.
  void Run(std::function<void()> task) const;
};

class CommitTimes;

struct CoalescerOptions {
  Duration flight_timeout = std::chrono::seconds(5);
  // Readers waiting at once; one more is refused with kResourceExhausted.
  std::size_t max_waiters = 4096;
  // The readers of one flight run in one task of it.
  FlightLoop loop = {};
  // It must outlive the coalescer. Without one, JoinProven always fails, and Join cannot tell a
  // former primary from the present one.
  Proof* proof = nullptr;
  // The stream that JoinStamped stamps.
  StreamId stamped_stream = StreamId::kInvalid;
  CommitTimes* times = nullptr;  // Private to Halo, which shows them in its console.
};

// Thread-safe. Only JoinAndWait blocks.
class Coalescer {
 public:
  // The view after the flight; or why there is none: whatever is decided on it must be refused.
  using Reader = std::function<void(const absl::StatusOr<ViewPtr>&)>;

  // The first flight confirms the history that was replayed.
  Coalescer(Journal& journal, Follower& follower, CoalescerOptions options);
  // Fails the readers that still wait with kUnavailable.
  ~Coalescer();

  // Calls `reader` once, after the next flight. If the server that answered has a synchronous
  // standby, it must also have acknowledged a commit of ours just now (engine/proof.h). The reader
  // may wait for the next commit, and gets kUnavailable if that fails.
  void Join(Reader reader);
  // As Join, but it asks for no proof. It is for a caller that only keeps the follower up to date.
  void JoinUnproven(Reader reader);
  // As Join, but it asks every server for that commit. It also fails with kUnavailable while a
  // stream is being rebuilt, or the proof has an objection.
  void JoinProven(Reader reader);
  // As JoinProven, and the view has a stamp for the stamped stream. On all replicas a higher
  // position thus gets a later stamp. A catch-up cannot stamp rows that it brings itself, because
  // they may have committed after it read the clock; the reader then waits for one more.
  // REQUIRES: the follower follows the stamped stream.
  void JoinStamped(Reader reader);
  // For tools and tests: joins and waits.
  absl::StatusOr<ViewPtr> JoinAndWait();

  struct Counters {
    std::uint64_t flights = 0;  // Sent.
    std::uint64_t failed = 0;
    std::uint64_t readers = 0;  // Answered by one.
    std::uint64_t rows = 0;     // Fetched.
  };
  Counters counters() const;
  // The time since a catch-up last succeeded and had the proof that Join needs, or since
  // construction.
  Duration Age() const;

 private:
  enum class Wants { kUnproven, kLatest, kProven, kStamped };
  struct Waiting {
    std::uint64_t arrived;  // Flights that had been sent by then.
    Wants wants;
    Reader reader;
    std::optional<Origin> caught_up_with = {};  // Set if it waits for a second catch-up.
  };
  using Waitings = std::vector<Waiting>;
  struct Landing {
    ViewPtr view;
    Origin origin;             // Of the last answer.
    ViewPtr asked;             // The view whose cursors the last query named.
    Stamp stamp;               // Of the stamped stream in `asked`.
    bool has_moved = false;    // The stamped stream differs between the two views.
    bool lacks_proof = false;  // The server needs a proof, and has none at hand.
  };
  // A flight that is left to the thread, and the answer that the loop got already.
  struct Handed {
    std::uint64_t flight;
    std::optional<absl::StatusOr<News>> news;
    ViewPtr asked = {};
  };

  // Shared with what the event loop may still have to run when the coalescer is gone.
  struct State {
    explicit State(CoalescerOptions its_options) : options(std::move(its_options)) {}

    const CoalescerOptions options;
    Mutex mutex;
    CondVar changed;
    Waitings waiting ABSL_GUARDED_BY(mutex);        // Ascending by `arrived`.
    std::uint64_t sent ABSL_GUARDED_BY(mutex) = 0;  // Flights.
    // A flight is asked for, then due, then flying, by the loop (`pending`) or the thread.
    bool is_asked ABSL_GUARDED_BY(mutex) = false;
    bool is_due ABSL_GUARDED_BY(mutex) = false;
    bool is_flying ABSL_GUARDED_BY(mutex) = false;
    std::unique_ptr<PendingNews> pending ABSL_GUARDED_BY(mutex);
    ViewPtr pending_view ABSL_GUARDED_BY(mutex);
    Deadline pending_until ABSL_GUARDED_BY(mutex) = Deadline::Infinite();
    bool is_loop_folding ABSL_GUARDED_BY(mutex) = false;  // The coalescer must stay until it ends.
    std::optional<Handed> handed ABSL_GUARDED_BY(mutex);
    bool is_stopping ABSL_GUARDED_BY(mutex) = false;
    Duration succeeded_at ABSL_GUARDED_BY(mutex) = SystemClock().SinceBoot();
    Counters counters ABSL_GUARDED_BY(mutex);
  };

  const CoalescerOptions& options() const { return state_->options; }
  void Wait(Wants wants, Reader reader);
  void AskToTakeOff();
  void TakeOffIfDue(State& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);
  bool AskByLoop(State& state, std::uint64_t flight) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);
  bool WatchPending(State& state, std::uint64_t flight) ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);
  // Empty until the whole answer is there.
  std::optional<Handed> PollByLoop(State& state, std::uint64_t flight)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);
  void LandByLoop(const std::shared_ptr<State>& state, Handed polled);

  void FlyUntilStopped();
  std::optional<Handed> NextHanded();
  absl::StatusOr<Landing> Fly(Handed handed);
  Landing LandingOf(std::uint64_t flight, ViewPtr asked, const News& news) const;
  void LandByThread(std::uint64_t flight, absl::StatusOr<Landing> landing);

  static Waitings Landed(State& state, std::uint64_t flight, const absl::StatusOr<Landing>& landing)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(state.mutex);
  static void Answer(const std::shared_ptr<const State>& state, const Waitings& landed,
                     const absl::StatusOr<Landing>& landing);
  static void AwaitProof(const State& state, const Landing& landing, Proof::Claim claim,
                         const Reader& tell);
  static void Prove(const std::shared_ptr<const State>& state,
                    const std::shared_ptr<Waitings>& readers,
                    const absl::StatusOr<Landing>& landing);

  Journal& journal_;
  Follower& follower_;
  const std::shared_ptr<State> state_;
  Thread thread_;
};

}  // namespace engine::inline libhalo
