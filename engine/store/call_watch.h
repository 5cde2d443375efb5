// CallWatch times and counts the calls that a program makes, and tells its hook of them.

#pragma once

#include <array>
#include <atomic>
#include <optional>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"
#include "engine/base/time_histogram.h"
#include "engine/call_hook.h"

namespace engine::inline libhalo {

struct Samples;

inline constexpr std::string_view kCallNames[] = {
    "Write",     "Read",          "History",        "ReadAsOf",
    "OpenPast",  "Next",          "Purge",          "Erase",
    "Id",        "JobCheckpoint", "SkipEvent",      "ResetJob",
    "RemoveJob", "RetryParked",   "ConfirmRestore", "DropUniqueIndex"};

// A name that kCallNames lacks does not compile.
struct CallName {
  // NOLINTNEXTLINE(google-explicit-constructor): a caller passes a literal.
  consteval CallName(const char* name) {
    while (kCallNames[index] != name) {
      ++index;
    }
  }

  std::size_t index = 0;
};

// While it exists, this thread's calls of a store are parts of another call. So they are not
// watched, and those without a timeout of their own end at that call's deadline.
class InnerCalls {
 public:
  explicit InnerCalls(Deadline deadline);
  ~InnerCalls();
  InnerCalls(const InnerCalls&) = delete;
  InnerCalls& operator=(const InnerCalls&) = delete;

  // Returns nothing outside such a call.
  static std::optional<Deadline> CurrentDeadline();

 private:
  const std::optional<Deadline> outer_;
};

// Thread-safe. It blocks only if the hook does.
class CallWatch {
 public:
  // A call that has begun. End it once, on any thread.
  class Begun {
   public:
    void End(const absl::Status& status);
    template <class T>
    void End(const absl::StatusOr<T>& result) {
      End(result.status());
    }

   private:
    friend CallWatch;

    CallWatch* watch_ = nullptr;  // It is null for an inner call.
    std::size_t index_ = 0;
    Duration began_ = {};
    CallEnd hook_;
  };

  explicit CallWatch(CallHook hook) : hook_(std::move(hook)) {}

  Begun Begin(CallName name, const Metadata& metadata = {});
  // Watches a call that blocks, and returns its Status or StatusOr.
  template <class Function>
  auto Run(CallName name, Function call, const Metadata& metadata = {}) {
    Begun begun = Begin(name, metadata);
    auto result = call();
    begun.End(result);
    return result;
  }

  void AddMetrics(Samples& metrics) const;

 private:
  static constexpr std::size_t kCodes = static_cast<int>(absl::StatusCode::kUnauthenticated) + 1;
  static constexpr std::size_t kShards = 16;

  struct Counts {
    LatencyHistogram durations;
    std::array<std::atomic<std::uint64_t>, kCodes> by_code = {};
  };

  const CallHook hook_;
  // Threads count in different shards, so that cached reads do not contend for one counter.
  std::array<std::array<Counts, std::size(kCallNames)>, kShards> shards_;
};

}  // namespace engine::inline libhalo
