// The access log: a line when a request arrives and one when it was answered.
//
// Of the target only the path is logged: search terms never get there. Headers are in the first
// line, in their order. A proxy can put a credential into a header of any name, so only a fixed
// list of headers have their values, and the others have `***REDACTED***`.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/http/request.h"
#include "engine/base/clock.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"

namespace api {

struct AccessLogOptions {
  bool is_masked = true;
  // These headers are masked even if they are on the fixed list. Their case does not matter.
  std::vector<std::string> masked_headers = {};
};

// Returns the path for logs and spans. That of a proxy's check is cut before the application's
// part.
std::string_view PathToRecord(const Request& request);

// Probes and scrapes (/healthz, /readyz, /metrics) at debug, answers of 5xx at error, 401 and 403
// at warning, everything else at info. Thread-safe; does not block when the log's sink does not.
class AccessLog {
 public:
  explicit AccessLog(AccessLogOptions options, const engine::Clock& clock = engine::SystemClock());

  void Arrived(const Request& request) const;
  void Answered(const Request& request, int status, double seconds) const;

 private:
  std::string_view ValueToLog(std::string_view name, std::string_view value) const;
  std::vector<engine::LogField> FieldsOf(const Request& request) const;
  std::string HeadersOf(const Request& request) const;
  // Returns nothing if a 503 gets no line, and otherwise how many before it got none.
  std::optional<int> SampleUnavailable() const;

  const AccessLogOptions options_;
  const engine::Clock& clock_;
  mutable engine::Mutex mutex_;
  mutable engine::Duration second_began_ ABSL_GUARDED_BY(mutex_) = {};
  mutable int unavailable_ ABSL_GUARDED_BY(mutex_) = 0;  // The 503s of that second.
};

}  // namespace api
