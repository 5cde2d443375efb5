// This test sends costly schemas and specs to a server whose memory is capped.

#include <atomic>
#include <fstream>
#include <future>

#include <sys/resource.h>

#include "tests/control_plane/kinds/fixture.h"

namespace plane::kind_cases {
namespace {

class KindLimitsTest : public Plane {
 protected:
  // Lets the server allocate 768 MiB more.
  void CapMemory() {
    const pid_t pid = a().server->process().pid();
    std::ifstream status(absl::StrFormat("/proc/%d/status", pid));
    for (std::string word; status >> word && word != "VmData:";) {
    }
    rlim_t kibibytes = 0;
    ASSERT_TRUE(status >> kibibytes);
    const rlim_t bytes = (kibibytes << 10) + (rlim_t{768} << 20);
    const rlimit cap{bytes, bytes};
    // A sanitizer maps terabytes, and keeps what was freed.
    if (bytes < rlim_t{1} << 40) {
      ASSERT_EQ(prlimit(pid, RLIMIT_DATA, &cap, nullptr), 0);
    }
  }

  Answer PutSchema(const std::string& schema) {
    return Send(a(), "PUT", kConfirmedKind, Database(R"(,"schema":)" + schema));
  }

  // Returns a JSON array whose items have their index between `before` and `after`.
  static std::string Numbered(int count, const std::string& before, const std::string& after) {
    std::string list;
    for (int i = 0; i < count; ++i) {
      absl::StrAppendFormat(&list, "%c%s%d%s", i == 0 ? '[' : ',', before, i, after);
    }
    return list + "]";
  }
};
ON_STORES(KindLimitsTest, "Files");

TEST_P(KindLimitsTest, WhatIsTooCostlyIsRefusedAndDelaysNoKill) {
  Start();
  CapMemory();
  const std::string rules = R"({"x-kubernetes-validations":)";
  const std::string large(60'000, 'x');
  for (const auto& [schema, cause] : std::vector<std::pair<std::string, std::string>>{
           {R"({"allOf":)" + Numbered(5000, R"({"pattern":"\\pL{60})", "\"}") + "}",
            "patterns are too large"},
           {rules + Numbered(1900, R"({"rule":"self.matches(r'\\pL{60})", "')\"}") + "}",
            "rules are too large"},
           {R"({"$schema":"https://json-schema.org/draft/2020-12/schema","$id":")" + large +
                R"(","allOf":)" + Numbered(40'000, R"({"maximum":)", "}") + "}",
            "paths"},
           {R"({"default":{},"properties":{"a":{"$ref":"#"},"b":{"$ref":"#"}}})", "defaults"}}) {
    const Answer answer = PutSchema(schema);
    EXPECT_EQ(answer.status, 400);
    EXPECT_THAT(answer.body, HasSubstr(cause));
  }
  ASSERT_EQ(
      PutSchema(R"({"properties":{"grows":{"items":{"properties":{"a":{"default":")" + large +
                R"("}}}},"slow":)" + rules +
                Numbered(1, R"({"rule":"self.all(a, self.all(b, self.all(c, c >= )", ")))\"}") +
                "}}}")
          .status,
      201);
  EXPECT_EQ(Create(a(), "grows", R"({"grows":)" + Numbered(40'000, R"({"b":)", "}") + "}").status,
            413);

  const std::string body =
      R"({"kind":"Database","name":"a","spec":{"slow":)" + Numbered(80, "", "") + "}}";
  std::atomic<int> answered = 0;
  std::atomic<bool> is_done = false;
  auto validations = std::async(std::launch::async, [&] {
    // A validation takes seconds in a build without optimization.
    support::HttpClient client(a().server->url(), std::chrono::minutes(3));
    for (; !is_done && answered < 20; ++answered) {
      EXPECT_THAT(Must(client.Post(kDatabases, body, support::HaloServer::Admin())).body,
                  HasSubstr("costs more than"));
    }
  });
  // If rules ran on the thread that answers kills, the two would take turns.
  for (int i = 0; i < 60; ++i) {
    EXPECT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"errors"})").status,
              200);
  }
  EXPECT_LT(answered, 20);
  is_done = true;
  validations.get();
}

}  // namespace
}  // namespace plane::kind_cases
