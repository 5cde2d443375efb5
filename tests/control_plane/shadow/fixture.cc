#include "tests/control_plane/shadow/fixture.h"

#include <filesystem>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/policy/load.h"
#include "api/policy/snapshot.h"
#include "tests/support/exposition.h"
#include "tests/support/postgres.h"

namespace plane {
namespace {

constexpr char kShadowPolicy[] = R"(
apiVersion: halos.dev/v1
kind: Gateway
name: gateway
baseURL: https://gateway.example.com
upstreams:
  up-a: {url: "URL/a/", kind: anthropic}
  up-b: {url: "URL/b?v=1", kind: anthropic}
  aws: {url: "URL/aws", kind: bedrock, region: us-east-1}
  gcp: {url: "URL/gcp", kind: vertex, project: p, region: us-east5}
  azure: {url: "URL/az", kind: azure-openai}
  azure-dated: {url: "URL/az", kind: azure-openai, apiVersion: v+1}
pricing:
  small: {inputPerMTok: 1, outputPerMTok: 5}
  large: {inputPerMTok: 15, outputPerMTok: 75, cacheReadPerMTok: 1.5, cacheWritePerMTok: 18.75}
models:
  priced: {upstream: up-a, model: small}
  clouds: {upstream: aws, model: "us.claude-v1:0"}
  azure: {upstream: azure, model: deployment}
  tiers:
    targets:
      - {upstream: up-b, model: failover, priority: 2}
      - {upstream: up-a, model: usual, priority: 1}
      - {upstream: up-a, model: unused, priority: 1}
  fast: {upstream: up-a, model: m-1}
  deep: {upstream: up-a, model: unused}
  other: {upstream: up-a, model: m-1}
---
apiVersion: halos.dev/v1
kind: Profile
name: base
harnesses: {claude-code: {version: 2.1.0}}
models: {default: fast, allowed: [fast]}
---
{apiVersion: halos.dev/v1, kind: Ring, name: pilot, profile: base, membership: {default: true}}
---
apiVersion: halos.dev/v1
kind: Experiment
name: exp-a
type: shadow
axis: traffic
status: running
sampleRate: 1
rings: [pilot]
variants:
  - {name: a, weight: 50, control: true, routes: {deep: {upstream: up-a, model: m-3}}}
  - name: b
    weight: 50
    routes:
      fast: {upstream: up-b, model: m-2}
      priced: {upstream: up-b, model: large}
      clouds: {upstream: gcp, model: claude@1}
      azure: {upstream: azure-dated, model: deployment}
      tiers:
        targets: [{upstream: up-a, model: unused, priority: 1}, {upstream: up-b, model: next}]
      deep: {targets: [{upstream: up-b, model: "a:b/c"}, {upstream: up-a, model: unused}]}
metrics: {primary: {metric: error_rate, direction: decrease}}
stopping: {method: msprt, alpha: 0.05, minSamples: 100}
)";

engine::Deadline ShadowPatience() {
  return engine::Deadline::After(std::chrono::minutes(1));
}

std::string StatusAndText(const support::HttpResponse& response) {
  const std::string text = std::to_string(response.status) + " " + response.body;
  return text.substr(0, text.size() - 1);
}

}  // namespace

ON_BOTH_STORES(ShadowTest);
ON_STORES(ShadowFileTest, "Files");
ON_STORES(ShadowDatabaseTest, "Postgres");
ON_STORES(ShadowPoolerTest, "Pooler");

std::string MirrorJob(const std::string& more) {
  return R"({"experiment":"exp-a","variant":"b","ring":"pilot","protocol":"anthropic-messages",)"
         R"("method":"POST","path":"/v1/messages","body":)" +
         (kShadowBody + (more.empty() ? "}" : "," + more + "}"));
}

std::string CallJob(const std::string& call, const std::string& alias, const std::string& members) {
  const std::map<std::string, std::pair<std::string, std::string>> calls = {
      {"messages", {"anthropic-messages", "/v1/messages"}},
      {"responses", {"openai-responses", "/v1/responses"}},
      {"gemini", {"gemini", "/v1beta/models/" + alias + ":generateContent"}},
      {"invoke", {"bedrock-invoke", "/model/" + alias + "/invoke"}},
      {"converse", {"bedrock-invoke", "/model/" + alias + "/converse"}}};
  const auto& [protocol, path] = calls.at(call);
  const std::string model = path.starts_with("/v1/") ? R"("model":")" + alias + "\"," : "";
  return MirrorJob(absl::StrFormat(R"("protocol":"%s","path":"%s","body":{%s%s})", protocol, path,
                                   model, members));
}

ModelProvider::ModelProvider() {
  const api::Handler take = [this](const api::RequestPtr& request, api::Responder responder) {
    engine::MutexLock lock(mutex_);
    calls_.push_back(request);
    if (reply_) {
      responder.Answer(reply_(*request));
    } else if (response_) {
      responder.Answer(*response_);
    } else {
      waiting_.push_back(std::move(responder));
    }
  };
  std::string pattern;
  for (char name = 'a'; name <= 'j'; ++name) {
    pattern += {'/', '{', name, '}'};
    router_.Handle(api::Method::kPost, pattern, take);
    router_.Handle(api::Method::kGet, pattern, take);
  }
  url = "http://" + Must(transport_.Listen("127.0.0.1:0", router_));
  transport_.Start();
}

void ModelProvider::Respond(const std::optional<api::Response>& response) {
  engine::MutexLock lock(mutex_);
  response_ = response;
  for (; response && !waiting_.empty(); waiting_.pop_back()) {
    waiting_.back().Answer(*response);
  }
}

void ModelProvider::RespondWith(std::function<api::Response(const api::Request&)> reply) {
  engine::MutexLock lock(mutex_);
  reply_ = std::move(reply);
}

int ModelProvider::count() {
  engine::MutexLock lock(mutex_);
  return static_cast<int>(calls_.size());
}

api::RequestPtr ModelProvider::CallTo(const std::string& target) {
  engine::MutexLock lock(mutex_);
  for (auto call = calls_.rbegin(); call != calls_.rend(); ++call) {
    if (target.empty() || (*call)->target() == target) {
      return *call;
    }
  }
  throw std::runtime_error("nobody called " + target);
}

std::string ShadowWorker::Get(const std::string& path) const {
  return StatusAndText(Must(support::HttpClient(url).Get(path)));
}

std::string ShadowWorker::Post(const std::string& job, const HttpHeaders& headers) const {
  return StatusAndText(Must(support::HttpClient(url).Post("/mirror", job, headers)));
}

std::string ShadowWorker::Accept(const std::string& job) const {
  const auto response = Must(support::HttpClient(url).Post("/mirror", job, kShadowToken));
  if (response.status != 202) {
    throw std::runtime_error(StatusAndText(response) + "\n" + process->Stderr());
  }
  return response.Header("x-halo-shadow-job");
}

double ShadowWorker::Metric(const std::string& name) const {
  const std::string text = Must(support::HttpClient(url).Get("/metrics", kShadowToken)).body;
  return Must(support::Exposition::Parse(text)).Value("halo_shadow_" + name).value();
}

void ShadowWorker::AwaitMetric(const std::string& name, double value) const {
  if (!Eventually([&] { return Metric(name) == value; })) {
    throw std::runtime_error(name + " is " + std::to_string(Metric(name)) + "\n" +
                             process->Stderr());
  }
}

std::string ShadowWorker::AwaitLog(const std::string& text) const {
  return Must(process->WaitForErrorLine(text, ShadowPatience()));
}

int ShadowWorker::End(int signal) const {
  process->Signal(signal);
  return Must(process->Wait(ShadowPatience())).code;
}

void ShadowSite::SetUp() {
  Plane::SetUp();
  Write("policy/policy.yaml", api::Substitute(kShadowPolicy, {{"URL/", provider.url + "/"}}));
  Write("key", std::string(kPairKey) + "\r\n");
  Write("database", store->url());
}

support::ProcessOptions ShadowSite::InShell(const std::string& command) {
  support::ProcessOptions options{
      .argv = {"/bin/sh", "-c", command},
      .env = {"PATH=" + std::filesystem::path(HALO_SHADOW).parent_path().string() +
                  ":/usr/bin:/bin",
              "HALO_SHADOW_TOKEN=mirror-token", "HALO_SHADOW_LISTEN=127.0.0.1:0",
              "HALO_SHADOW_POLICY=policy", "KEY_OF_A=a: #1\n",
              std::string("HALO_SHADOW_DATABASE_URL_FILE=") + (on_files ? "" : "database")},
      .working_directory = PathOf("")};
  options.env.insert(options.env.end(), variables.begin(), variables.end());
  return options;
}

ShadowWorker ShadowSite::Serve(const std::string& args) {
  auto process = Must(support::Process::Start(
      InShell("exec halo-shadow -pair-key-file key -price-in=0 --price-out 1000 " + args)));
  const std::string line = Must(process->WaitForLine("listening on ", ShadowPatience()));
  return {std::move(process), line.substr(line.find("http"))};
}

std::string ShadowSite::Shell(const std::string& command) {
  const support::Finished run = Must(support::RunProcess(InShell(command), ShadowPatience()));
  return std::to_string(run.exit.code) + " " + run.out + run.err;
}

void ShadowSite::Compile(const std::string& from, const std::string& to) {
  std::string text = api::policy::WriteSnapshot(*Must(api::policy::Load(PathOf("policy"))));
  if (!from.empty()) {  // A bare org has no digest to break.
    text = api::Substitute(api::shadow::RawObject(text).Find("org"), {{from, to}});
  }
  std::filesystem::rename(Write("next.json", text), PathOf("policy.json"));
}

std::vector<Answer> ShadowSite::Pairs() {
  const std::string source = on_files ? "cat pairs.jsonl" : "halo-shadow export-pairs";
  std::istringstream rows(
      Shell(source + " | halo-shadow decrypt-pairs -pair-key-file key").substr(2));
  std::vector<Answer> pairs;
  for (std::string row; std::getline(rows, row);) {
    EXPECT_TRUE(row.starts_with('{')) << row;
    pairs.emplace_back().body = row;
    pairs.back().json = api::ParseJson(row).value.value_or(nullptr);
  }
  return pairs;
}

std::string ShadowSite::Query(const std::string& sql) {
  const support::Rows rows = Must(support::Sql(store->owner_url(), sql));
  return rows.empty() ? "" : rows[0][0];
}

void ShadowSite::AwaitCalls(int count) {
  EXPECT_TRUE(Eventually([&] { return provider.count() == count; })) << provider.count();
}

}  // namespace plane
