// The fixture of OFREP and of the check for proxies.

#pragma once

#include "api/common/json_path.h"
#include "tests/control_plane/tokens/fixture.h"

namespace plane::enforcement_cases {

inline constexpr char kFlagsPath[] = "/ofrep/v1/evaluate/flags";
inline constexpr char kCheckPath[] = "/api/v1/gateway/check";
inline constexpr char kBecause[] = R"({"reason":"r"})";

inline std::string ContextOf(const std::string& user, const std::vector<std::string>& groups = {}) {
  const api::JsonObject context{{"targetingKey", user}, {"groups", api::JsonTexts(groups)}};
  return api::CanonicalJson(api::JsonObject{{"context", context}});
}

inline HttpHeaders ViaProxy(HttpHeaders headers = {}) {
  headers.emplace_back("X-Halo-Gateway-Token", kGatewayToken);
  return headers;
}

inline HttpHeaders ProxyLogin(const std::string& user, HttpHeaders headers = {}) {
  headers.emplace_back("X-Halo-Subject", user);
  return ViaProxy(std::move(headers));
}

// Returns "200 SUBJECT RING", "403 REASON", or the status alone.
inline std::string CheckOutcome(const support::HttpResponse& answer) {
  std::string text = std::to_string(answer.status);
  for (const char* header : {"x-halo-subject", "x-halo-ring", "x-halo-denied"}) {
    text += answer.Header(header).empty() ? "" : " " + answer.Header(header);
  }
  return text;
}

// Returns "VALUE REASON" or "VALUE killed", or the status with the error's code.
inline std::string FlagOutcome(const Answer& answer) {
  const std::string code = api::TextAt(answer.json, "errorCode");
  const std::string why = answer.At("/metadata/killed") == "true" ? "killed" : answer.At("/reason");
  return answer.status == 200 ? answer.At("/value") + " " + why
                              : std::to_string(answer.status) + (code.empty() ? "" : " " + code);
}

class EnforcementPlane : public TokenPlane {
 protected:
  void SetUp() override {
    TokenPlane::SetUp();
    flags["gateway-trust-subject"] = "";
  }
  std::string Check(const HttpHeaders& headers) {
    return CheckOutcome(a().Get(kCheckPath, headers));
  }
  Answer Evaluate(const std::string& key, const std::string& body,
                  const HttpHeaders& headers = Bearer(kGatewayToken)) {
    return a().Post(kFlagsPath + (key.empty() ? "" : "/" + key), body, headers);
  }
  Answer NewServiceToken() {
    return a().Post("/api/v1/service-tokens", R"({"name":"app","role":"auditor"})");
  }
  void AddToPolicy(const std::string& documents) { Write("policy/more.yaml", documents); }

  static std::string ToggleText(const std::string& name, const std::string& more) {
    return "---\n{apiVersion: halos.dev/v1, kind: Toggle, name: " + name +
           ", owner: o, expires: 2999-01-01, axis: client, " + more +
           ", client: {harnesses: {claude-code: {env: {A: b}}}}}\n";
  }
  static std::string ExperimentText(const std::string& name, const std::string& rings,
                                    int control_weight) {
    return "---\n{apiVersion: halos.dev/v1, kind: Experiment, name: " + name +
           ", type: canary, axis: traffic, status: running, rings: [" + rings +
           "], variants: [{name: new, weight: 50, routes: {default: {upstream: main, model: x}}}, "
           "{name: old, control: true, weight: " +
           std::to_string(control_weight) +
           "}], metrics: {primary: {metric: error_rate, direction: decrease}}, "
           "stopping: {method: msprt, alpha: 0.05, minSamples: 100}}\n";
  }
};

}  // namespace plane::enforcement_cases
