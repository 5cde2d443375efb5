#include "tests/control_plane/resources/fixture.h"

#include <filesystem>
#include <set>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"

namespace resource_cli {
namespace {

constexpr char kEntities[] = R"(
entities:
- {kind: Cluster, plural: clusters, required_adapters: [dns], name_min_len: 3}
- {kind: NodePool, plural: nodepools, parent_kind: Cluster, on_parent_delete: cascade}
- {kind: Machine, plural: machines, parent_kind: NodePool, on_parent_delete: restrict}
- kind: Channel
  plural: channels
  references:
  - {ref_type: next, target_kind: Channel, max: 2}
  - {ref_type: pool, target_kind: NodePool}
)";

engine::Deadline Patience() {
  return engine::Deadline::After(std::chrono::minutes(2));
}

}  // namespace

ON_STORES(ResourceCommandTest, "Files");
ON_BOTH_STORES(ResourceStoreTest);

void ResourceCommandTest::Serve(const std::string& settings) {
  flags = {{"config", Write("halo.conf", "server: " + settings + kEntities)},
           {"trusted-proxy-cidrs", "127.0.0.1"}};
  portal.clear();
  Start();
  url = a().server->url();
  token = engine::ToHex(plane::kAlice);
}

std::unique_ptr<support::Process> ResourceCommandTest::Spawn(const std::string& script) {
  const std::string programs = std::filesystem::path(support::Program("halo")).parent_path();
  return Must(support::Process::Start(
      {{"sh", "-ec", "PATH=$PROGRAMS:$PATH; " + script},
       {"PROGRAMS=" + programs, "HALO_SERVER=" + url, "HALO_TOKEN=" + token, "HALO_SESSION=",
        "NO_COLOR=", "TERM=xterm", "HOME=" + PathOf("user"), "XDG_CONFIG_HOME=" + PathOf("user")},
       PathOf("")}));
}

std::string ResourceCommandTest::Finish(support::Process& process) {
  const int code = Must(process.Wait(Patience())).code;
  return std::to_string(code) + " " + process.Stdout() + process.Stderr();
}

std::string ResourceCommandTest::Sh(const std::string& script) {
  return Finish(*Spawn(script));
}

std::string ResourceCommandTest::Apply(const std::string& documents) {
  Write("in.yaml", documents);
  return Sh("halo apply -f in.yaml");
}

plane::Answer ResourceCommandTest::Json(const std::string& arguments) {
  const std::string said = Sh("halo " + arguments + " -o json");
  EXPECT_THAT(said, StartsWith("0 ")) << arguments;
  return {{}, api::ParseJson(said.substr(2, said.find('\n') - 2)).value.value_or(nullptr)};
}

std::string ResourceCommandTest::Names(const std::string& arguments) {
  const plane::Answer list = Json("get " + arguments);
  std::string names;
  for (int i = 0; i < list.Count("/items"); ++i) {
    names += list.At(absl::StrFormat("/items/%d/name", i)) + " ";
  }
  return names;
}

std::string ResourceCommandTest::IdOf(const std::string& kind_and_name) {
  return Json("get " + kind_and_name).At("/id");
}

void ResourceCommandTest::Report(const std::string& id, int generation,
                                 const std::string& condition) {
  std::string conditions;
  for (const std::string& type :
       std::set<std::string>{"Applied", "Available", "Health", condition}) {
    absl::StrAppendFormat(&conditions, R"(%s{"type":"%s","status":"True"})",
                          conditions.empty() ? "" : ",", type);
  }
  const std::string body = absl::StrFormat(
      R"({"adapter":"dns","observed_generation":%d,"conditions":[%s]})", generation, conditions);
  EXPECT_EQ(a().Post(kApi + ("clusters/" + id) + "/statuses", body).status, 201);
}

void ResourceCommandTest::Await(support::Process& process, const std::string& text) {
  Must(process.WaitForLine(text, engine::Deadline::After(std::chrono::seconds(30))));
}

std::string Doc(const std::string& kind, const std::string& name, const std::string& more) {
  return absl::StrFormat("--- {kind: %s, name: %s, %s}\n", kind, name, more);
}

}  // namespace resource_cli
