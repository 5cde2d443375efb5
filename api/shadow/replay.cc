#include "api/shadow/replay.h"

#include <algorithm>
#include <cmath>

#include "api/common/json.h"
#include "api/common/quoting.h"
#include "api/http_client/transfer.h"
#include "api/shadow/raw_json.h"
#include "engine/base/status_message.h"
#include "engine/base/thread.h"

namespace api::shadow {
namespace {

std::string JoinUrl(std::string_view base, const std::string& path) {
  const std::string_view front = base.substr(0, base.find_first_of("?#"));
  return std::string(front.substr(0, front.find_last_not_of('/') + 1))
      .append(path)
      .append(base.substr(front.size()));
}

Side SideOf(const TransferAnswer& answer) {
  Side side{.status = answer.status};
  if (CheckJson(answer.body).ok()) {
    side.response = CompactJson(answer.body);
    const RawObject response(side.response);
    const RawObject usage(response.Find("usage"));
    const RawObject gemini(response.Find("usageMetadata"));
    side.input_tokens = usage.Largest({"input_tokens", "prompt_tokens", "inputTokens"}) +
                        gemini.Largest({"promptTokenCount"});
    side.output_tokens = usage.Largest({"output_tokens", "completion_tokens", "outputTokens"}) +
                         gemini.Largest({"candidatesTokenCount"}) +
                         gemini.Largest({"thoughtsTokenCount"});
  } else {
    engine::AppendJsonText(answer.body, side.response);
  }
  if (answer.status >= 300) {
    side.error = "upstream status " + std::to_string(answer.status);
  }
  return side;
}

Side CallTarget(const Job& job, const Target& target, const UpstreamHeaders& credentials,
                const std::atomic<bool>& stop) {
  // The first header of a name wins.
  Headers headers = {{"content-type", "application/json"}};
  if (const auto own = credentials.find(target.upstream); own != credentials.end()) {
    headers.insert(own->second.begin(), own->second.end());
  }
  headers.insert(job.headers.begin(), job.headers.end());
  headers.emplace("user-agent", "halo-shadow");
  const ModelCall call = job.CallTo(target.model);
  const TransferRequest request{.url = JoinUrl(target.url, call.path),
                                .timeout = std::chrono::minutes(3),
                                .max_answer_bytes = std::size_t{8} << 20,
                                .headers = {headers.begin(), headers.end()},
                                .body = call.body,
                                .connect_timeout = std::chrono::seconds(10),
                                .header_timeout = std::chrono::minutes(2)};
  const engine::Duration start = engine::SystemClock().SinceBoot();
  const absl::StatusOr<TransferAnswer> answer = Transfer(request, stop);
  const engine::Duration latency = engine::SystemClock().SinceBoot() - start;
  Side side;
  if (answer.ok()) {
    side = SideOf(*answer);
  } else if (stop) {
    side.error = "the worker stopped before the upstream answered";
  } else {
    // The URL may have a key in its query string.
    side.error = Substitute(engine::MessageOf(answer.status()),
                            {{request.url, "upstream " + target.upstream}});
  }
  side.latency_ms = latency / std::chrono::milliseconds(1);
  return side;
}

void WriteUnlessEmpty(std::string_view name, const std::string& text, JsonWriter& json) {
  if (!text.empty()) {
    json.Key(name).String(text);
  }
}

void WriteSide(const Target& target, const Side& side, JsonWriter& json) {
  json.BeginObject().Key("target").BeginObject();
  WriteUnlessEmpty("variant", target.variant, json);
  json.Key("upstream").String(target.upstream).Key("model").String(target.model).EndObject();
  json.Key("status").Int(side.status).Key("latency_ms").Int(side.latency_ms);
  json.Key("input_tokens").Int(side.input_tokens).Key("output_tokens").Int(side.output_tokens);
  if (!side.response.empty()) {
    json.Key("response").Raw(side.response);
  }
  WriteUnlessEmpty("error", side.error, json);
  json.EndObject();
}

}  // namespace

std::int64_t NanoUsd(double usd) {
  return std::llround(std::min(usd * 1e9, static_cast<double>(engine::kMaxShadowAmount)));
}

double Usd(std::int64_t amount) {
  return static_cast<double>(amount) / 1e9;
}

std::int64_t Prices::Cost(double input_tokens, double output_tokens) const {
  return NanoUsd((input_tokens * input + output_tokens * output) / 1e6);
}

std::int64_t Prices::Reservation(const Job& job) const {
  constexpr double kBytesPerToken = 3;
  constexpr std::int64_t kDefaultOutputTokens = 8192;
  const RawObject body(job.body);
  const std::int64_t named = body.Largest({"max_tokens", "max_output_tokens"});
  const std::int64_t limit =
      std::max({named > 0 ? named : kDefaultOutputTokens, body.Largest({"max_completion_tokens"}),
                RawObject(body.Find("generationConfig")).Largest({"maxOutputTokens"}),
                RawObject(body.Find("inferenceConfig")).Largest({"maxTokens"})});
  return Cost(2 * static_cast<double>(job.body.size()) / kBytesPerToken,
              2 * static_cast<double>(limit));
}

Sides Replay(const Plan& plan, const UpstreamHeaders& credentials, const std::atomic<bool>& stop) {
  Sides sides;
  engine::Thread candidate("candidate", [&] {
    sides.candidate = CallTarget(plan.job, plan.candidate, credentials, stop);
  });
  sides.control = CallTarget(plan.job, plan.control, credentials, stop);
  candidate.Join();
  return sides;
}

engine::ShadowPair MakePair(const std::string& id, engine::Timestamp time, const Plan& plan,
                            const Sides& sides, const Prices& prices) {
  const auto& [control, candidate] = sides;
  const std::int64_t cost =
      prices.Cost(static_cast<double>(control.input_tokens + candidate.input_tokens),
                  static_cast<double>(control.output_tokens + candidate.output_tokens));
  std::string row;
  JsonWriter json(row);
  json.BeginObject().Key("id").String(id).Key("time").String(engine::FormatTimestamp(time));
  json.Key("experiment").String(plan.job.experiment);
  WriteUnlessEmpty("ring", plan.job.ring, json);
  WriteUnlessEmpty("session_id", plan.job.session_id, json);
  json.Key("protocol").String(plan.job.protocol).Key("request").Raw(CompactJson(plan.job.body));
  WriteSide(plan.control, control, json.Key("control"));
  WriteSide(plan.candidate, candidate, json.Key("candidate"));
  json.Key("cost_usd_estimate").Double(Usd(cost)).EndObject();
  return {id, time, std::move(row), cost};
}

}  // namespace api::shadow
