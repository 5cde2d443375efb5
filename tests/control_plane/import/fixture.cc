#include "tests/control_plane/import/fixture.h"

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "engine/audit/audit_chain.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "schemas/streams.h"

namespace plane {

ON_BOTH_STORES(ImportTest);
ON_STORES(ImportToFilesTest, "Files");
ON_STORES(ImportToPostgresTest, "Postgres");

void Importing::WriteExample() {
  std::filesystem::remove_all(PathOf("source"));
  Append("audit-00000000000000000001.jsonl",
         R"({"seq":1,"time":"$T","actor":"alice@example.com","action":"device.enroll",)"
         R"("target":"$D","details":{"ring":"ga"},"prev":"",)"
         R"("hash":"808376ddd7c11e3c0bb24d32c59aef2f267bd35751d6b9b5b5b0372aabbbd09b"})");
  Append("audit.jsonl",
         R"({"seq":2,"time":"2026-10-20T08:05:00.25Z","actor":"alice@example.com",)"
         R"("action":"agent.token.denied","target":"reviewer",)"
         R"j("details":{"chain":"planner(codex/)\u003ereviewer(codex/)"},"prev":"$H",)j"
         R"("hash":"3cb17dbbf7fd909f891bfff06da96aeb2205484cc3ff255657a89077f0b5ba52"})");
  Append("devices.jsonl",
         R"({"id":"$D",)"
         R"("hash":"22eb9a7a9b34b26e6b7214206fab347624caff78c5601ea53d54b3b35986c1d1",)"
         R"("userID":"alice@example.com","groups":["eng"],"createdAt":"$T","lastSeen":"$T",)"
         R"("lastAuth":"$T","expiresAt":"2127-01-18T08:00:00Z","revoked":false})");
  Append("requests.jsonl", R"({"id":"r1","user":"alice@example.com","kind":"model","item":"opus",)"
                           R"("justification":"x","status":"pending","createdAt":"$T"})");
  Append("session-revocations.jsonl", R"({"user":"Bob@Example.com","at":1792483260000000000})");
  Append("killswitch.jsonl",
         R"({"experiment":"exp-a","killed":true,"by":"root@example.com","reason":"p95",)"
         R"("at":"$T"})");
  Append("controller-state.jsonl", R"({"experiment":"exp-a","verdict":"promote","action":"pr",)"
                                   R"("detail":"https://git.example.com/1","at":"$T"})");
  Append("scim.jsonl",
         R"({"user":{"id":"u1","userName":"alice@example.com","active":true,"created":"$T",)"
         R"("lastModified":"$T"}})");
  Append("reports.jsonl",
         R"({"time":"$T","hostname":"lap-1","user":"alice@example.com","device":"$D",)"
         R"("ring":"ga","digest":"sha256:aa","harnesses":{},"drift":[],"lastSeen":"$T"})");
  Append("budgets.json",
         R"({"version":1,)"
         R"("counters":{"dev-daily":{"user:alice@example.com":{"1792454400":{"usd":2.5,)"
         R"("tokens":1200}}}}})");
  Append("audit-forward/siem.json", R"({"seq":1,"hash":"$H"})");
  Append("rollouts/codex-2.json",
         R"({"rollout":"codex-2","step":0,"stepName":"canary","enteredAt":"$T",)"
         R"("lastAt":"0001-01-01T00:00:00Z","history":[{"seq":1,"at":"$T","event":"enter",)"
         R"("index":0,"step":"canary","prev":"",)"
         R"("hash":"6b1085211649e75c8beeb8e58a43186fa38f6d39e47d848286cccf47c039b77b"}]})");
  Append("credential-revocations.jsonl",
         R"({"Kind":"jti","Key":"abc","Epoch":0,"Expires":"2026-10-20T09:01:00Z",)"
         R"("Record":"eyJieSI6InJvb3RAZXhhbXBsZS5jb20iLCJyZWFzb24iOiJsZWFrIiwiYXQiOiIyMDI2)"
         R"(LTEwLTIwVDA4OjAwOjAwWiJ9"})");
}

void Importing::Append(const std::string& name, std::string text) {
  const std::map<char, std::string> values = {
      {'T', "2026-10-20T08:00:00Z"},
      {'D', "3f0c9a52-7d41-4c8e-9b1a-5e2d6f708192"},
      {'H', "808376ddd7c11e3c0bb24d32c59aef2f267bd35751d6b9b5b5b0372aabbbd09b"}};
  for (auto at = text.find('$'); at != std::string::npos; at = text.find('$', at)) {
    text.replace(at, 2, values.at(text[at + 1]));
  }
  const std::filesystem::path path = PathOf("source/" + name);
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path, std::ios::app) << text << "\n";
}

std::string Importing::WriteChain(const std::vector<std::string>& entries, int first,
                                  std::string prev) {
  std::string lines;
  for (const std::string& members : entries) {
    std::string line =
        absl::StrFormat(R"({"seq":%d,%s,"prev":"%s","hash":""})", first++, members, prev);
    prev = engine::AuditHash(line);
    lines += line.insert(line.size() - 2, prev) + "\n";
  }
  Write("source/audit.jsonl", lines);
  return prev;
}

std::map<std::string, std::string> Importing::SourceFiles() const {
  std::map<std::string, std::string> files;
  for (const auto& file : std::filesystem::recursive_directory_iterator(PathOf("source"))) {
    files[file.path()] = engine::AuditHash(api::ReadTextFile(file.path()).value_or(""));
  }
  return files;
}

support::ProcessOptions Importing::Command(const std::vector<std::string>& more) const {
  std::vector<std::string> argv = {support::Program("halo-server"), "import", "--from-data-dir",
                                   PathOf("source")};
  argv.insert(argv.end(), store->flags().begin(), store->flags().end());
  argv.insert(argv.end(), more.begin(), more.end());
  return {argv};
}

std::string Importing::Outcome(const support::ProcessOptions& command) {
  const auto run = Must(RunProcess(command, engine::Deadline::After(std::chrono::minutes(2))));
  return std::to_string(run.exit.code) + " " + run.out + (run.exit.code == 0 ? "" : run.err);
}

std::string Importing::Import(const std::vector<std::string>& more) const {
  return Outcome(Command(more));
}

std::string Importing::Server(const std::string& command, const std::vector<std::string>& other_end,
                              const std::vector<std::string>& more) const {
  std::vector<std::string> argv = {support::Program("halo-server"), command};
  for (const auto* args : {&other_end, &store->flags(), &more}) {
    argv.insert(argv.end(), args->begin(), args->end());
  }
  return Outcome({argv});
}

std::string Importing::Halo(std::vector<std::string> args) const {
  args.insert(args.end(), store->flags().begin(), store->flags().end());
  const auto run = Must(support::RunHalo(args));
  EXPECT_EQ(run.exit.code, 0) << run.err;
  return run.out;
}

void Importing::ExpectVerified() const {
  Halo({"journal", "verify"});
  Halo({"audit", "verify"});
  Halo({"replay"});
}

bool Importing::IsTargetEmpty() const {
  return GetParam() == "Files"
             ? !std::filesystem::exists(store->data_dir())
             : Must(support::Sql(
                        store->owner_url(),
                        "select 1 from halo_journal union select 1 from halo_budget_buckets"))
                   .empty();
}

std::unique_ptr<engine::Engine> Importing::OpenTarget() const {
  engine::postgres::Options options;
  options.url = store->url();
  return Must(GetParam() == "Files" ? engine::file::OpenReadOnly(store->data_dir())
                                    : engine::postgres::Open(schemas::Streams(), options));
}

}  // namespace plane
