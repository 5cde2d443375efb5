// RunLog turns what one run of a command writes into lines for the log: masked, printable and
// bounded. It works on a thread of its own, so that a log or a server that blocks does not keep the
// runner from ending the command. Thread-safe; only the destructor blocks.

#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"

namespace api::cli::adapter {

class RunLog {
 public:
  // `stream` is `stdout` or `stderr`.
  using LineHandler = std::function<void(const char* stream, const std::string& line)>;

  // The log's thread calls both functions. It calls the second once if the run takes five seconds.
  RunLog(std::vector<std::string> secrets, LineHandler on_line, std::function<void()> on_long_run);
  // Passes the remaining lines on.
  ~RunLog();

  void AddOutput(std::string_view bytes) { Add(bytes, output_); }
  void AddErrors(std::string_view bytes) { Add(bytes, errors_); }

 private:
  struct Inbox {
    std::string unread;
    std::size_t total_bytes = 0;
  };

  void Add(std::string_view bytes, Inbox& inbox);
  void PassLinesOn();

  const std::vector<std::string> secrets_;
  const LineHandler on_line_;
  const std::function<void()> on_long_run_;
  engine::Mutex mutex_;
  engine::CondVar changed_;
  Inbox output_;  // The mutex guards these two.
  Inbox errors_;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
  engine::Thread thread_;  // It comes last, so it is joined first.
};

}  // namespace api::cli::adapter
