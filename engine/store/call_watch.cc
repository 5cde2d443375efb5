#include "engine/store/call_watch.h"

#include <utility>

#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/runtime/metrics.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

thread_local std::optional<Deadline> outer_call_deadline;

std::size_t NumberOfThisThread() {
  static std::atomic<std::size_t> threads = 0;
  thread_local const std::size_t number = threads++;
  return number;
}

// The store refuses a call from the hook, which must not get that call too.
void RunHook(absl::FunctionRef<void()> hook) {
  const InnerCalls inner(Deadline::After({}));
  const absl::Status ran = RunUserCode(AllowedCalls::kNone, [&hook] {
    hook();
    return absl::OkStatus();
  });
  if (!ran.ok()) {
    Log(Severity::kError, "the hook on_call has failed", {{"why", MessageOf(ran)}});
  }
}

}  // namespace

InnerCalls::InnerCalls(Deadline deadline) : outer_(std::exchange(outer_call_deadline, deadline)) {}

InnerCalls::~InnerCalls() {
  outer_call_deadline = outer_;
}

std::optional<Deadline> InnerCalls::CurrentDeadline() {
  return outer_call_deadline;
}

CallWatch::Begun CallWatch::Begin(CallName name, const Metadata& metadata) {
  Begun begun;
  if (outer_call_deadline) {
    return begun;
  }
  if (hook_) {
    RunHook([&] { begun.hook_ = hook_({kCallNames[name.index], metadata}); });
  }
  begun.watch_ = this;
  begun.index_ = name.index;
  begun.began_ = SystemClock().SinceBoot();
  return begun;
}

void CallWatch::Begun::End(const absl::Status& status) {
  if (watch_ == nullptr) {
    return;
  }
  Counts& counts = watch_->shards_[NumberOfThisThread() % kShards][index_];
  counts.durations.Add(SystemClock().SinceBoot() - began_);
  counts.by_code[static_cast<std::size_t>(status.code())].fetch_add(1, std::memory_order_relaxed);
  if (hook_) {
    RunHook([&] { std::exchange(hook_, nullptr)(status); });
  }
}

// Writes and reads are shown from the start, and other calls and codes once they have occurred.
void CallWatch::AddMetrics(Samples& metrics) const {
  for (std::size_t call = 0; call < std::size(kCallNames); ++call) {
    const std::string name(kCallNames[call]);
    const bool is_usual = name == "Write" || name == "Read";
    LatencyHistogram::Totals durations;
    std::array<std::uint64_t, kCodes> by_code = {};
    for (const auto& shard : shards_) {
      durations = shard[call].durations.Read(durations);
      for (std::size_t code = 0; code < kCodes; ++code) {
        by_code[code] += shard[call].by_code[code].load(std::memory_order_relaxed);
      }
    }
    if (is_usual || durations.within.back() > 0) {
      metrics.Histogram("halo_call_duration_seconds",
                        "The time of a call, until it returns or its callback begins.", durations,
                        {{"call", name}});
    }
    for (std::size_t code = 0; code < kCodes; ++code) {
      if (by_code[code] > 0 || (is_usual && code == 0)) {
        metrics.Counter("halo_calls_total", "Calls that have ended, by their status.",
                        by_code[code],
                        {{"call", name},
                         {"code", absl::StatusCodeToString(static_cast<absl::StatusCode>(code))}});
      }
    }
  }
}

}  // namespace engine::inline libhalo
