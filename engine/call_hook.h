// The hook StoreOptions::on_call (engine/store.h) learns when each call begins and how it ends, so
// it can make a span or a line of a log. docs/reference/library-metrics.md has an example.

#pragma once

#include <functional>
#include <string_view>

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include "engine/metadata.h"

namespace engine::inline libhalo {

// A copy stays valid after the call.
struct CallStart {
  // That of the blocking call, such as `History`. Execute counts as `Write`, Query as `Read`, and
  // PastStore::Open as `OpenPast`.
  std::string_view name;
  Metadata metadata = {};  // That of WriteOptions. Other calls have none.
};

// It runs once, with the status that the caller gets next: on the caller's thread before a blocking
// call returns, and on the thread of the callbacks before that of an Async call. It may be empty.
using CallEnd = absl::AnyInvocable<void(const absl::Status& status)>;

// It runs on the caller's thread, once for each call of your program, also one that is refused. The
// calls that start a job do not count, and neither does what the store writes for a job.
//
// It must be thread-safe. The store refuses calls from both functions, and logs their exceptions.
using CallHook = std::function<CallEnd(const CallStart& call)>;

}  // namespace engine::inline libhalo
