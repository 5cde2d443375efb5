// Runs halo-shadow processes against a stand-in for the model providers.

#pragma once

#include "api/shadow/service.h"
#include "tests/control_plane/plane.h"

namespace plane {

inline constexpr char kPairKey[] = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
inline constexpr char kShadowBody[] =
    R"({"model":"fast","max_tokens":1000,"messages":[{"role":"user","content":"hi"}]})";
inline const HttpHeaders kShadowToken = {{"X-Halo-Shadow-Token", "mirror-token"}};

// Returns a valid job. `more` are further members, which override earlier ones.
std::string MirrorJob(const std::string& more = "");
// Returns a job for `alias` whose body has `members`. The call is `messages`, `responses`,
// `gemini`, `invoke` or `converse`.
std::string CallJob(const std::string& call, const std::string& alias, const std::string& members);

// Thread-safe.
class ModelProvider {
 public:
  ModelProvider();

  // Sets the response, and gives it to the calls that wait. Without one, calls wait.
  void Respond(const std::optional<api::Response>& response);
  void RespondWith(std::function<api::Response(const api::Request&)> reply);
  int count();
  // Returns the last call with that path and query, or with any if `target` is empty.
  api::RequestPtr CallTo(const std::string& target);

  std::string url;

 private:
  engine::Mutex mutex_;
  std::optional<api::Response> response_ = api::JsonResponse(200, "{}");
  std::function<api::Response(const api::Request&)> reply_;
  std::vector<api::RequestPtr> calls_;
  std::vector<api::Responder> waiting_;
  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
};

struct ShadowWorker {
  // These two return the status and the body: "429 queue full".
  std::string Get(const std::string& path) const;
  std::string Post(const std::string& job = MirrorJob(),
                   const HttpHeaders& headers = kShadowToken) const;
  // Posts a job that must be accepted, and returns its id.
  std::string Accept(const std::string& job = MirrorJob()) const;
  double Metric(const std::string& name) const;
  void AwaitMetric(const std::string& name, double value) const;
  std::string AwaitLog(const std::string& text) const;
  // Returns the exit code. Signal 0 only waits.
  int End(int signal) const;

  std::unique_ptr<support::Process> process;
  std::string url;
};

// Commands run in a shell in the test's directory, which has `policy/` and `key`.
class ShadowSite : public Plane {
 protected:
  void SetUp() override;

  // Unless `args` say otherwise, MirrorJob() reserves 2 dollars.
  ShadowWorker Serve(const std::string& args = "");
  // Returns the exit code, a blank and all output.
  std::string Shell(const std::string& command);
  // Compiles the policy to policy.json, with `from` replaced by `to`.
  void Compile(const std::string& from = "", const std::string& to = "");
  std::vector<Answer> Pairs();
  std::string Query(const std::string& sql);
  void AwaitCalls(int count);

  const bool on_files = GetParam() == "Files";
  ModelProvider provider;
  std::vector<std::string> variables;  // Commands get these too.

 private:
  support::ProcessOptions InShell(const std::string& command);
};

class ShadowTest : public ShadowSite {};
class ShadowFileTest : public ShadowSite {};
class ShadowDatabaseTest : public ShadowSite {};
class ShadowPoolerTest : public ShadowSite {};

}  // namespace plane
