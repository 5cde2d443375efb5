#include "tests/control_plane/requests/fixture.h"

#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/policy/document.h"
#include "engine/base/thread.h"

namespace plane {

void RequestsPlane::SetUp() {
  Plane::SetUp();
  Replace("policy/halos.yaml", "  enabled: true\n", R"(  enabled: true
  requestable: [ring-opt-in, mcp-server, model, harness]
  catalog: [{name: wiki, url: "https://wiki.example.com/mcp", headers: {X-Key: hush-hush}}]
)");
  // The ring `gone` is an old error.
  Write("policy/beta.yaml", R"(apiVersion: halos.dev/v1
kind: Ring            # people who test
name: beta
order: -1
profile: base
membership:
  users:
    - bob@example.com   # pilot
  optIn: true
---
apiVersion: halos.dev/v1
kind: Toggle
name: hook
owner: platform
expires: 2999-01-01
axis: client
rules:
  - name: early
    rings: [team, gone]
    groups: [eng]
)");
  forge = std::make_unique<Forge>(PathOf("forge"), PathOf("policy"));
}

Replica RequestsPlane::StartWriter(const std::string& clone, std::vector<std::string> env) {
  const std::string path = PathOf("forge/" + clone);
  portal["policyRepoDir"] = std::filesystem::exists(path) ? path : forge->Clone(clone);
  for (const std::string& variable : forge->Environment()) {
    env.push_back(variable);
  }
  return StartAnother(env);
}

void RequestsPlane::StartWriters() {
  a() = StartWriter("a");
  if (GetParam() != "Files") {
    second = StartWriter("b");
  }
}

Answer RequestsPlane::Ask(const Replica& replica, const std::string& user, const std::string& kind,
                          const std::string& item, const std::string& justification) {
  const api::JsonObject body{{"kind", kind}, {"item", item}, {"justification", justification}};
  return replica.Post(kRequestsRoute, api::CanonicalJson(body), Session(user));
}

Answer RequestsPlane::Decide(const Replica& replica, const std::string& id, const std::string& verb,
                             const std::string& body) {
  return replica.Post("/api/v1/requests/" + id + "/" + verb, body, Session(kCarol, {"approvers"}));
}

std::string RequestsPlane::Story(const Replica& replica, const std::string& id) {
  std::string story = replica.Get("/api/v1/requests?q=" + id).At("/0/status");
  const auto add = [&](const std::string& path, const char* list, const char* field) {
    const Answer answer = replica.Get(path);
    for (const api::JsonValue& entry : api::ListAt(answer.json, list)) {
      if (api::TextAt(entry, "target") == id) {
        story += " " + api::TextAt(entry, field);
      }
    }
  };
  add("/api/v1/effects", "effects", "state");
  add("/api/v1/audit?limit=10", "entries", "action");
  return story;
}

std::string RequestsPlane::LastDetails(const std::string& action) {
  api::JsonObject details = a().Get("/api/v1/audit?limit=1&action=" + action)
                                .json.at_pointer("/entries/0/details")
                                .as_object();
  details.erase("halo.records");
  details.erase("halo.sha256");
  return api::CanonicalJson(details);
}

void RequestsPlane::HoldGh() const {
  forge->BeforeGh("echo $$ > held; while [ ! -e released ]; do sleep 0.02; done");
}

void RequestsPlane::AwaitGh() const {
  EXPECT_TRUE(Eventually([this] { return std::filesystem::exists(PathOf("forge/held")); }));
}

void RequestsPlane::ReleaseGh() const {
  Write("forge/released", "");
}

std::string RequestsPlane::AtOnce(int count, const std::function<int(int)>& call) {
  std::vector<int> statuses(count);
  std::vector<engine::Thread> threads(count);
  for (int i = 0; i < count; ++i) {
    threads[i] = engine::Thread("caller", [&, i] {
      try {
        statuses[i] = call(i);
      } catch (const std::runtime_error&) {
        statuses[i] = -1;
      }
    });
  }
  threads.clear();
  std::string text;
  for (int status = -1; status < 600; ++status) {
    if (const auto times = std::ranges::count(statuses, status); times > 0) {
      absl::StrAppendFormat(&text, "%s%dx%d", text.empty() ? "" : " ", status, times);
    }
  }
  return text;
}

}  // namespace plane
