#include "api/shadow/replay.h"

#include <algorithm>

#include "api/common/json.h"
#include "api/common/quoting.h"
#include "api/http_client/long_transfer.h"
#include "api/shadow/raw_json.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/thread.h"

namespace api::shadow {
namespace {

std::string JoinUrl(std::string_view base, const ModelCall& call) {
  base = base.substr(0, base.find('#'));
  const std::string_view front = base.substr(0, base.find('?'));
  std::string url(front.substr(0, front.find_last_not_of('/') + 1));
  url.append(call.path).append(base.substr(front.size()));
  return call.query.empty() ? url : url + (front == base ? "?" : "&") + call.query;
}

// A refusal may repeat the credentials that it refuses.
std::string WithoutCredentials(std::string text, const Headers& own) {
  constexpr std::size_t kShortestKey = 12;
  for (const auto& [name, value] : own) {
    const std::string key = value.substr(value.rfind(' ') + 1);  // It may follow a scheme.
    if (GUARD_AGAINST("shadow.echoed-key", key.size() >= kShortestKey)) {
      text = Substitute(text, {{key, "[hidden]"}});
    }
  }
  return text;
}

Side SideOf(const TransferAnswer& answer, const Target& target, const Headers& own) {
  Side side{.status = answer.status};
  const bool is_refused = answer.status >= 300;
  const std::string body = is_refused ? WithoutCredentials(answer.body, own) : answer.body;
  if (CheckJson(body).ok()) {
    side.response = CompactJson(body);
  } else {
    engine::AppendJsonText(body, side.response);
  }
  if (is_refused) {
    side.error = "upstream status " + std::to_string(answer.status);
  }
  // When a proxy gives up waiting, the model behind it still runs.
  const bool is_timeout = answer.status == 504 || answer.status == 524;
  if (const std::optional<Usage> usage = Usage::Of(side.response)) {
    side.usage = *usage;
    side.cost = target.prices.Cost(*usage);
  } else if (GUARD_AGAINST("shadow.unknown-usage", !is_refused || is_timeout)) {
    side.cost = target.reserved;
  }
  return side;
}

Side CallTarget(const Job& job, const Target& target, const UpstreamHeaders& credentials,
                const std::atomic<bool>& stop) {
  const auto found = credentials.find(target.upstream);
  const Headers own = found == credentials.end() ? Headers() : found->second;
  // The first header of a name wins.
  Headers headers = {{"content-type", "application/json"}};
  headers.insert(own.begin(), own.end());
  headers.insert(job.headers.begin(), job.headers.end());
  headers.emplace("accept", "application/json");
  headers.emplace("user-agent", "halo-shadow");
  if (job.protocol == "anthropic-messages") {
    headers.emplace("anthropic-version", "2023-06-01");  // The API refuses a call without one.
  }
  const ModelCall call = job.CallTo(target.place);
  // Without streaming, the headers come only when the whole reply is ready.
  const TransferRequest request{
      .url = JoinUrl(target.url, call),
      .timeout = std::chrono::minutes(11),
      .max_answer_bytes = std::size_t{8} << 20,
      .headers = {headers.begin(), headers.end()},
      .body = call.body,
      .connect_timeout = std::chrono::seconds(10),
      .header_timeout = std::chrono::minutes(10),
      // Providers limit each model by itself.
      .rate_limit_scope = "model " + target.upstream + "\n" + target.place.model};
  const engine::Duration start = engine::SystemClock().SinceBoot();
  const auto [answer, was_sent] = TransferLong(request, stop);
  const engine::Duration latency = engine::SystemClock().SinceBoot() - start;
  Side side{.cost = was_sent ? target.reserved : 0};
  if (answer.ok()) {
    side = SideOf(*answer, target, own);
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
  json.Key("upstream").String(target.upstream).Key("model").String(target.place.model).EndObject();
  json.Key("status").Int(side.status).Key("latency_ms").Int(side.latency_ms);
  json.Key("input_tokens").Int(side.usage.input).Key("output_tokens").Int(side.usage.output);
  if (side.usage.cache_read > 0 || side.usage.cache_write > 0) {
    json.Key("cache_read_tokens").Int(side.usage.cache_read);
    json.Key("cache_write_tokens").Int(side.usage.cache_write);
  }
  if (!side.response.empty()) {
    json.Key("response").Raw(side.response);
  }
  WriteUnlessEmpty("error", side.error, json);
  json.EndObject();
}

}  // namespace

Sides Replay(const Plan& plan, const UpstreamHeaders& credentials, const std::atomic<bool>& stop) {
  Sides sides;
  engine::Thread candidate("candidate", [&] {
    sides.candidate = CallTarget(plan.job, plan.candidate, credentials, stop);
  });
  sides.control = CallTarget(plan.job, plan.control, credentials, stop);
  candidate.Join();
  return sides;
}

ShadowPair MakePair(const std::string& id, engine::Timestamp time, const Plan& plan,
                    const Sides& sides) {
  const auto& [control, candidate] = sides;
  const std::int64_t cost = std::min(control.cost + candidate.cost, kMaxShadowAmount);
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
