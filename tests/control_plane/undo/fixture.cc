#include "tests/control_plane/undo/fixture.h"

#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "engine/base/bytes.h"
#include "engine/base/text.h"
#include "engine/compaction/compactor.h"
#include "engine/file/file.h"
#include "engine/sqlite/backend.h"
#include "schemas/streams.h"

namespace undo_cases {
namespace {

constexpr char kUndoConfig[] = R"(
  jwt: {enabled: false}
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Org, key: org, required: true}, {header: X-Team, key: team}]
entities:
- {kind: Cluster, plural: clusters, required_adapters: [dns, infra]}
- {kind: Pool, plural: pools, parent_kind: Cluster, on_parent_delete: cascade,
   required_adapters: [infra]}
- {kind: Note, plural: notes, parent_kind: Cluster, on_parent_delete: cascade,
   references: [{ref_type: channel, target_kind: Channel}]}
- {kind: Channel, plural: channels, spec_schema_name: Channel,
   references: [{ref_type: channel, target_kind: Channel}]}
- {kind: Version, plural: versions, parent_kind: Channel, on_parent_delete: cascade,
   references: [{ref_type: version, target_kind: Version}]}
- {kind: Build, plural: builds, parent_kind: Version, on_parent_delete: restrict}
- {kind: Backup, plural: backups}
- {kind: Restore, plural: restore, parent_kind: Backup, on_parent_delete: cascade}
)";

constexpr char kUndoSchema[] = R"(
openapi: 3.0.3
info: {title: Specs, version: '1'}
paths: {}
components: {schemas: {Channel: {type: object, properties: {size: {BOUND}}}}}
)";

Answer Succeeded(Answer answer) {
  if (answer.status >= 300) {
    throw std::runtime_error(answer.body);
  }
  return answer;
}

}  // namespace

ON_STORES(UndoTest, "Files");
ON_BOTH_STORES(UndoStoreTest);

HttpHeaders By(const std::string& user, const std::string& org, HttpHeaders more) {
  more.push_back(plane::As(user).front());
  more.emplace_back(org.empty() ? "X-System" : "X-Org", org.empty() ? "true" : org);
  return more;
}

std::string Each(const Answer& answer, const std::string& array, const std::string& member) {
  std::string values;
  for (int i = 0; i < answer.Count(array); ++i) {
    values += answer.At(absl::StrFormat("%s/%d/%s", array, i, member)) + " ";
  }
  return values;
}

std::string RefersTo(const std::string& type, const std::vector<Answer>& targets) {
  std::string list;
  for (const Answer& target : targets) {
    absl::StrAppendFormat(&list, R"(%s{"id":"%s","kind":"%s"})", list.empty() ? "" : ",",
                          target.At("/id"), target.At("/kind"));
  }
  return absl::StrFormat(R"("references":{"%s":[%s]})", type, list);
}

void UndoTest::Serve(bool has_schema) {
  const std::string schema =
      "\n  openapi_schema_path: " +
      Write("specs.yaml",
            api::Substitute(kUndoSchema, {{"BOUND", has_schema ? "maximum: 5" : ""}}));
  flags = {{"config", Write("halo.conf", "server:" + schema + kUndoConfig)},
           {"trusted-proxy-cidrs", "127.0.0.1"}};
  users = {plane::kAlice, plane::kCarol, kScript};
  portal.clear();
  Start();
  document_ = std::make_unique<support::OpenApi>(a().Get(kApi + "openapi").json);
}

Answer UndoTest::Send(const std::string& method, const std::string& path, const std::string& body,
                      const HttpHeaders& headers) {
  const std::string whole = path.starts_with('/') ? path : kApi + path;
  Answer answer = a().Call({method, whole, body, headers});
  if (whole.starts_with(kApi)) {
    EXPECT_THAT(document_->CheckAnswer({method, whole.substr(0, whole.find('?')), answer.status,
                                        answer.headers, answer.body}),
                testing::IsEmpty())
        << method << " " << whole;
  }
  return answer;
}

Answer UndoTest::Show(const Answer& resource, const std::string& more) {
  return Send("GET", "resources/" + resource.At("/id") + more, "", By(plane::kAlice, ""));
}

Answer UndoTest::Make(const std::string& kind, const std::string& name, const Answer* owner,
                      const std::string& more, const HttpHeaders& headers) {
  const std::string spec = more.starts_with(R"("spec")") ? "" : R"(,"spec":{})";
  return Succeeded(Send("POST",
                        (owner ? owner->At("/href") + "/" : "") + engine::LowerCase(kind) + "s",
                        absl::StrFormat(R"({"kind":"%s","name":"%s"%s%s%s})", kind, name, spec,
                                        more.empty() ? "" : ",", more),
                        headers));
}

Answer UndoTest::Patch(const Answer& resource, const std::string& members,
                       const HttpHeaders& headers) {
  return Succeeded(Send("PATCH", resource.At("/href"), "{" + members + "}", headers));
}

Answer UndoTest::Delete(const Answer& resource, const HttpHeaders& headers) {
  return Succeeded(Send("DELETE", resource.At("/href"), "", headers));
}

Answer UndoTest::Restore(const Answer& resource, const HttpHeaders& headers) {
  return Send("POST", resource.At("/href") + "/restore", "", headers);
}

Answer UndoTest::Undo(const std::string& since, const std::string& query, const std::string& more,
                      const HttpHeaders& tenant) {
  HttpHeaders headers = tenant;
  headers.push_back(support::HaloServer::Admin().front());
  return a().Post(
      "/api/v1/undo" + query,
      absl::StrFormat(R"({"actor":"script","since":"%s","reason":"it went wrong"%s})", since, more),
      headers);
}

std::string UndoTest::NextTx() {
  return std::to_string(std::stoull(Send("GET", "backups").Header("x-halo-tx")) + 1);
}

Answer UndoTest::NewestAudit() {
  const Answer page = a().Get("/api/v1/audit?limit=1");
  return {{}, page.json.at("entries").as_array().back()};
}

void UndoTest::Compact() {
  Must(a().server->Stop());
  {
    const auto engine = Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir()}));
    engine::Journal& journal = engine->journal();
    for (const engine::StreamTail& tail : Must(journal.Tails(engine::Deadline::Infinite()))) {
      if (tail.stream == schemas::kResourcesStream) {
        const engine::Position to{engine::Raw(tail.position) - 1};
        Must(engine::Compactor(journal, {}).RaiseTo(tail.stream, to, std::chrono::seconds(30)));
      }
    }
  }
  Start();
}

void UndoTest::ExpectStoreVerifies() {
  for (const char* noun : {"journal", "audit"}) {
    std::vector<std::string> arguments = {noun, "verify"};
    arguments.insert(arguments.end(), store->flags().begin(), store->flags().end());
    const support::Finished verified = Must(support::RunHalo(arguments));
    EXPECT_EQ(verified.exit.code, 0) << verified.out << verified.err;
  }
}

std::string UndoTest::Sh(const std::string& script) {
  const std::string programs = std::filesystem::path(support::Program("halo")).parent_path();
  const support::Finished finished = Must(support::RunProcess(
      {{"sh", "-ec", "PATH=$PROGRAMS:$PATH; " + script},
       {"PROGRAMS=" + programs, "HALO_SERVER=" + a().server->url(), "HALO_SESSION=", "SHELL=sh",
        "HALO_TOKEN=" + engine::ToHex(plane::kAlice), "HALO_TENANT=X-Org=one",
        "HOME=" + PathOf("user"), "XDG_CONFIG_HOME=" + PathOf("user")},
       PathOf("")},
      engine::Deadline::After(std::chrono::minutes(2))));
  return std::to_string(finished.exit.code) + " " + finished.out + finished.err;
}

}  // namespace undo_cases
