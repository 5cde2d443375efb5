#include "tests/control_plane/controller/clickhouse.h"

#include "api/common/json.h"
#include "engine/base/status_macros.h"

namespace plane {

using api::evidence::CallLimits;
using api::evidence::VariantSamples;

std::vector<double> Repeated(const std::vector<double>& values, int times) {
  std::vector<double> all;
  for (int i = 0; i < times; ++i) {
    all.insert(all.end(), values.begin(), values.end());
  }
  return all;
}

VariantSamples WorseSamples() {
  return {{"control", Repeated({90, 110}, 100)}, {"treatment", Repeated({108, 132}, 100)}};
}

VariantSamples BetterSamples() {
  return {{"control", Repeated({90, 110}, 100)}, {"treatment", Repeated({72, 88}, 100)}};
}

VariantSamples EqualSamples() {
  return {{"control", Repeated({90, 110}, 100)}, {"treatment", Repeated({90, 110}, 100)}};
}

void FakeEvidence::Set(const std::string& experiment, const std::string& metric,
                       const std::string& source, VariantSamples samples) {
  engine::MutexLock lock(mutex_);
  data_[experiment].samples[source + " " + metric] = std::move(samples);
  data_[experiment].set_at = engine::SystemClock().Now();
}

void FakeEvidence::SetWindow(const std::string& experiment, api::evidence::Window window) {
  engine::MutexLock lock(mutex_);
  data_[experiment].window = window;
  data_[experiment].set_at = engine::SystemClock().Now();
}

void FakeEvidence::SetDown(bool is_down) {
  engine::MutexLock lock(mutex_);
  is_down_ = is_down;
}

std::vector<std::string> FakeEvidence::Asked(const std::string& experiment) {
  engine::MutexLock lock(mutex_);
  return data_[experiment].asked;
}

absl::Status FakeEvidence::Ask(const std::string& experiment, const std::string& query) {
  data_[experiment].asked.push_back(query);
  return is_down_ ? absl::UnavailableError("ClickHouse is down") : absl::OkStatus();
}

absl::StatusOr<api::evidence::Window> FakeEvidence::ReadWindow(const std::string& experiment,
                                                               const CallLimits& limits) {
  engine::MutexLock lock(mutex_);
  RETURN_IF_ERROR(Ask(experiment, "window"));
  const Data& data = data_[experiment];
  return data.set_at < limits.since ? api::evidence::Window() : data.window;
}

absl::StatusOr<VariantSamples> FakeEvidence::ReadSamples(const std::string& experiment,
                                                         const std::string& metric,
                                                         const std::string& source,
                                                         const CallLimits& limits) {
  engine::MutexLock lock(mutex_);
  RETURN_IF_ERROR(Ask(experiment, source + " " + metric));
  Data& data = data_[experiment];
  return data.set_at < limits.since ? VariantSamples() : data.samples[source + " " + metric];
}

FakeClickHouse::FakeClickHouse() {
  router_.Handle(api::Method::kPost, "/",
                 [this](const api::RequestPtr& request, api::Responder responder) {
                   engine::MutexLock lock(http_mutex_);
                   requests_.push_back(request);
                   waiting_.emplace_back(request, std::move(responder));
                   AnswerWaiting();
                 });
  address_ = transport_.Listen("127.0.0.1:0", router_).value();
  transport_.Start();
}

FakeClickHouse::~FakeClickHouse() {
  Hold(false);
  transport_.Stop();
}

void FakeClickHouse::AnswerWith(int status, const std::string& body) {
  engine::MutexLock lock(http_mutex_);
  answer_.emplace(status, body);
}

void FakeClickHouse::Hold(bool holds) {
  engine::MutexLock lock(http_mutex_);
  holds_ = holds;
  AnswerWaiting();
}

std::vector<api::RequestPtr> FakeClickHouse::requests() const {
  engine::MutexLock lock(http_mutex_);
  return requests_;
}

absl::StatusOr<std::string> FakeClickHouse::RowsFor(const api::Request& request) {
  const auto parameter = [&request](const std::string& name) {
    return std::string(request.Query("param_" + name).value_or(""));
  };
  if (!request.body().ends_with(" FORMAT JSONEachRow") ||
      request.body().find("{exp:String}") == std::string_view::npos) {
    return absl::InvalidArgumentError("the query is not about one experiment");
  }
  CallLimits limits;
  if (request.body().find("{since:Int64}") != std::string_view::npos) {
    limits.since = engine::Timestamp{1000 * std::stoll(parameter("since"))};
  }
  if (parameter("source") == "window") {
    ASSIGN_OR_RETURN(const auto window, ReadWindow(parameter("exp"), limits));
    return api::CanonicalJson(
        api::JsonObject{{"n", std::string(window.start ? "1" : "0")},
                        {"start", window.start.value_or(engine::Timestamp()).micros / 1'000'000},
                        {"spend", window.spend_usd}});
  }
  ASSIGN_OR_RETURN(const VariantSamples samples,
                   ReadSamples(parameter("exp"), parameter("metric"), parameter("source"), limits));
  std::string rows;
  for (const auto& [variant, values] : samples) {
    for (const double value : values) {
      api::JsonWriter json(rows);
      json.BeginObject().Key("variant").String(variant).Key("v").Double(value).EndObject();
      rows += '\n';
    }
  }
  return rows;
}

void FakeClickHouse::AnswerWaiting() {
  if (holds_) {
    return;
  }
  for (auto& [request, responder] : std::exchange(waiting_, {})) {
    const absl::StatusOr<std::string> rows = RowsFor(*request);
    const auto [status, body] = answer_.value_or(
        std::pair(rows.ok() ? 200 : 500, rows.value_or("Code: 1. " + rows.status().ToString())));
    responder.Answer(api::JsonResponse(status, body));
  }
}

}  // namespace plane
