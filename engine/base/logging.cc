#include "engine/base/logging.h"

#include <atomic>
#include <memory>

#include <unistd.h>

#include "engine/base/log_format.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {
namespace {

using Sink = std::function<void(Severity, std::string_view)>;

std::atomic<Severity> lowest_severity{Severity::kInfo};

struct SinkHolder {
  Mutex mutex;
  std::shared_ptr<const Sink> sink ABSL_GUARDED_BY(mutex);
};

SinkHolder& GlobalSink() {
  static auto& holder = *new SinkHolder;
  return holder;
}

void WriteToStandardError(std::string_view line) {
  std::string whole(line);
  whole.push_back('\n');
  std::string_view rest = whole;
  while (!rest.empty()) {
    const ssize_t written = write(STDERR_FILENO, rest.data(), rest.size());
    if (written <= 0) {
      return;  // Nowhere left to say so.
    }
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
}

}  // namespace

bool IsLogged(Severity severity) {
  return severity >= lowest_severity.load(std::memory_order_relaxed);
}

void LogFields(Severity severity, std::string_view message, std::span<const LogField> fields) {
  if (!IsLogged(severity)) {
    return;
  }
  const std::string line = FormatLogLine(severity, message, fields);
  std::shared_ptr<const Sink> sink;
  {
    MutexLock lock(GlobalSink().mutex);
    sink = GlobalSink().sink;
  }
  if (sink != nullptr) {
    (*sink)(severity, line);
  } else {
    WriteToStandardError(line);
  }
}

void Log(Severity severity, std::string_view message, std::initializer_list<LogField> fields) {
  LogFields(severity, message, std::span(fields.begin(), fields.size()));
}

void SetLogLevel(Severity severity) {
  lowest_severity.store(severity);
}

void SetLogSink(std::function<void(Severity, std::string_view)> sink) {
  auto shared = sink ? std::make_shared<const Sink>(std::move(sink)) : nullptr;
  MutexLock lock(GlobalSink().mutex);
  GlobalSink().sink = std::move(shared);
}

}  // namespace engine::inline libhalo
