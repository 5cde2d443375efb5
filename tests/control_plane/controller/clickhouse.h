// Stand-ins for ClickHouse: one in the test's process, and one on loopback. Thread-safe.

#pragma once

#include "api/http/router.h"
#include "api/http/transport.h"
#include "api/policy/evidence/source.h"

namespace plane {

// Returns `values` that many times in a row.
std::vector<double> Repeated(const std::vector<double>& values, int times);

// These give 200 samples each to the variants `control` and `treatment`, for a metric that should
// decrease. Against a limit of 5%, the first fails as a guardrail and the other two pass.
api::evidence::VariantSamples WorseSamples();
api::evidence::VariantSamples BetterSamples();
api::evidence::VariantSamples EqualSamples();

// It has no data until a test sets some. An experiment's rows are as old as its last change.
class FakeEvidence : public api::evidence::Source {
 public:
  // The gateway is asked only for halo.api.error_rate and halo.latency.p50_ms or p95_ms.
  void Set(const std::string& experiment, const std::string& metric, const std::string& source,
           api::evidence::VariantSamples samples);
  void SetWindow(const std::string& experiment, api::evidence::Window window);
  // Every query fails while it is down.
  void SetDown(bool is_down);
  // Returns the queries about an experiment so far: "window" or "SOURCE METRIC".
  std::vector<std::string> Asked(const std::string& experiment);

  absl::StatusOr<api::evidence::Window> ReadWindow(
      const std::string& experiment, const api::evidence::CallLimits& limits) override;
  absl::StatusOr<api::evidence::VariantSamples> ReadSamples(
      const std::string& experiment, const std::string& metric, const std::string& source,
      const api::evidence::CallLimits& limits) override;

 private:
  struct Data {
    api::evidence::Window window;
    std::map<std::string, api::evidence::VariantSamples> samples;
    std::vector<std::string> asked;
    engine::Timestamp set_at;
  };

  absl::Status Ask(const std::string& experiment, const std::string& query)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  engine::Mutex mutex_;
  std::map<std::string, Data> data_ ABSL_GUARDED_BY(mutex_);
  bool is_down_ ABSL_GUARDED_BY(mutex_) = false;
};

// Serves its data over HTTP as ClickHouse does.
class FakeClickHouse : public FakeEvidence {
 public:
  FakeClickHouse();
  ~FakeClickHouse() override;

  std::string url() const { return "http://" + address_; }
  // Gives this answer to all later queries.
  void AnswerWith(int status, const std::string& body);
  // Queries get no answer while it holds them.
  void Hold(bool holds);
  std::vector<api::RequestPtr> requests() const;

 private:
  absl::StatusOr<std::string> RowsFor(const api::Request& request);
  void AnswerWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(http_mutex_);

  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
  std::string address_;
  mutable engine::Mutex http_mutex_;
  std::optional<std::pair<int, std::string>> answer_ ABSL_GUARDED_BY(http_mutex_);
  bool holds_ ABSL_GUARDED_BY(http_mutex_) = false;
  std::vector<std::pair<api::RequestPtr, api::Responder>> waiting_ ABSL_GUARDED_BY(http_mutex_);
  std::vector<api::RequestPtr> requests_ ABSL_GUARDED_BY(http_mutex_);
};

}  // namespace plane
