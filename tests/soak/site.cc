#include "tests/soak/site.h"

#include <filesystem>
#include <iostream>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/identity/ed25519.h"
#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr char kBudgetsYaml[] =
    "budgets: [{name: users, scope: user, window: rolling, period: 720h, limitUSD: 1000, action: "
    "warn}]\n";
constexpr char kToggleYaml[] = R"(---
apiVersion: halos.dev/v1
kind: Toggle
name: %s
owner: platform
expires: 2999-01-01
axis: client
rules: [{name: half, percent: 50}]
client: {harnesses: {claude-code: {env: {TOGGLE_%d: "1"}}}}
)";

// libfaketime leaves these behind when its process is killed.
void RemoveFakeTimeFiles(pid_t pid) {
  for (const char* name : {"faketime_shm_", "sem.faketime_sem_"}) {
    std::error_code ignored;
    std::filesystem::remove(absl::StrFormat("/dev/shm/%s%d", name, pid), ignored);
  }
}

}  // namespace

using plane::Must;

Site::Site(const Database& database, std::string program, std::chrono::seconds request_timeout)
    : database_(database),
      program_(std::move(program)),
      request_timeout_(request_timeout),
      directory_(Must(support::PrivateDirectory::Make())) {
  Must(support::Sql(database_.Url("postgres"),
                    absl::StrFormat("create role %s login", kServingRole)));
  Must(support::Sql(database_.Url("postgres"), "create database halo"));
  Migrate("halo");
  WriteSettings();
  for (int replica = 0; replica < kReplicas; ++replica) {
    Connect(replica);
    Start(replica);
  }
}

std::string Site::Write(const std::string& name, const std::string& text) const {
  return Must(directory_->Write(name, text));
}

void Site::WriteSettings() {
  const std::string examples = HALO_SOURCE_ROOT "/tests/control_plane/";
  std::string policy = kBudgetsYaml + Must(api::ReadTextFile(examples + "policy.yaml"));
  for (int toggle = 0; toggle < kToggles; ++toggle) {
    policy += absl::StrFormat(kToggleYaml, Numbered("toggle", toggle), toggle);
  }
  std::string operators = "operator:" + plane::OperatorToken("operator") + "\n";
  for (int spare = 0; spare < kMostDenialsOfEachKind; ++spare) {
    policy += absl::StrFormat(kToggleYaml, Numbered("spare", spare), kToggles + spare);
    operators +=
        Numbered("spare", spare) + ":" + plane::OperatorToken(Numbered("spare", spare)) + "\n";
  }
  std::filesystem::create_directory(directory_->path() + "/policy");
  Write("policy/policy.yaml", policy);
  Write("policy/halos.yaml", Must(api::ReadTextFile(examples + "halos.yaml")));
  for (int user = 0; user < kUsers; ++user) {
    operators += Numbered("user", user) + ":" + plane::OperatorToken(Numbered("user", user)) + "\n";
  }
  const auto release_key = Must(api::Ed25519Key::FromPrivatePem(plane::PrivateKeyPem("release")));
  const api::JsonObject portal{
      {"baseURL", "https://halo.example.com"},
      {"registry", registry_.text() + "/halos"},
      {"sessionKeyFile", Write("session-key", plane::kSessionKey)},
      {"pubKeyFile", Write("release.pub", release_key.PublicPem())},
      {"halodURL", "https://downloads.example.com/halod-{os}-{arch}"},
      {"halodSHA256", api::JsonObject{{"linux-amd64", std::string(64, 'a')}}}};
  flags_ = {"--log-level=warn",
            "--shutdown-delay=0",
            "--require-synchronous",
            "--lease-ttl=3s",
            "--retention=resources=1s,session-revocations=1s,reports=1s",
            "--trusted-proxy-cidrs=127.0.0.1",
            "--database-connect-attempts=1000",
            "--database-connect-interval=250ms",
            absl::StrFormat("--database-max-conns=%d", kMaxConnections),
            absl::StrFormat("--database-request-timeout=%ds", request_timeout_.count()),
            "--policy-dir=" + directory_->path() + "/policy",
            "--admin-token-file=" + Write("admins", operators),
            "--portal-config=" + Write("portal.json", api::CanonicalJson(portal)),
            "--gateway-token-file=" + Write("gateway-token", plane::kGatewayToken),
            "--killswitch-key-file=" + Write("kill.pem", plane::PrivateKeyPem("kill"))};
}

void Site::Connect(int replica) {
  std::string hosts;
  std::string ports;
  for (const Socket& socket : database_.Sockets(replica == kPooledReplica)) {
    const auto& proxy = replicas_[replica].proxies.emplace_back(
        Must(support::FaultProxy::Start(socket.directory, socket.port)));
    const std::string host = proxy->Through("host=&");
    hosts += "," + host.substr(host.find('/'), host.find('&') - host.find('/'));
    ports += "," + std::to_string(socket.port);
  }
  replicas_[replica].url_file =
      Write(Numbered("url", replica),
            absl::StrFormat("postgresql:///halo?host=%s&port=%s&user=%s&application_name=%s",
                            hosts.substr(1), ports.substr(1), kServingRole,
                            Numbered("replica", replica)));
}

void Site::Migrate(const std::string& database) const {
  RunTool({program_, "migrate", "--new-store", "--database-url-file",
           Write("owner-url", database_.Url(database)), "--grant-to", kServingRole});
}

absl::StatusOr<plane::Answer> Site::Call(int replica, const support::HttpRequest& request,
                                         engine::Duration patience) const {
  ASSIGN_OR_RETURN(support::HttpResponse response,
                   support::HttpClient(replicas_[replica].address.url(), patience).Call(request));
  plane::Answer answer{std::move(response), {}};
  answer.json = api::ParseJson(answer.body).value.value_or(nullptr);
  return answer;
}

bool Site::Writes(int replica, engine::Duration patience) const {
  const auto answer =
      Call(replica, {"POST", "/api/v1/users/probe/revoke-sessions", "", plane::As("operator")},
           patience);
  return answer.ok() && answer->status == 204;
}

bool Site::Proves(int replica, engine::Duration patience) const {
  const auto answer =
      Call(replica, {"GET", "/api/v1/killswitch", "", plane::As("operator")}, patience);
  return answer.ok() && answer->status == 200;
}

void Site::AwaitService(int replica) {
  Await<Violation>(Numbered("replica", replica) + " serves writes and proven reads", [&] {
    KeepRunning(replica);
    return Writes(replica, kPatience) && Proves(replica, kPatience);
  });
}

// A start that fails with exit code 1 has served nothing, and systemd would repeat it.
void Site::KeepRunning(int replica) {
  support::Process& server = process(replica);
  if (server.Running()) {
    return;
  }
  const int code = Must(server.Wait(engine::Deadline::Infinite())).code;
  const std::string log = server.Stderr();
  const std::size_t error = log.rfind("error: ");
  if (code != 1 || error == std::string::npos || !server.Stdout().empty()) {
    throw Violation(absl::StrFormat("replica-%d ended by itself with code %d", replica, code));
  }
  std::cout << "           replica-" << replica << " starts again after " << log.substr(error);
  RemoveFakeTimeFiles(server.pid());
  const std::string earlier = Log(replica);
  Start(replica, replicas_[replica].clock_offset);
  replicas_[replica].log_of_failed_starts = earlier;
}

std::string Site::Log(int replica) const {
  return replicas_[replica].log_of_failed_starts + replicas_[replica].process->Stderr();
}

std::optional<engine::Duration> Site::WhenLogged(int replica, const std::string& text,
                                                 std::size_t from) const {
  const std::string log = Log(replica);
  const std::size_t found = log.find(text, from);
  if (found == std::string::npos) {
    return std::nullopt;
  }
  constexpr std::string_view kMember = R"({"timestamp":")";
  const std::size_t begin = log.rfind(kMember, found) + kMember.size();
  const auto time = engine::ParseTimestamp(log.substr(begin, log.find('"', begin) - begin));
  if (!time) {
    throw std::runtime_error("the log has no time before " + text);
  }
  const std::chrono::microseconds age(engine::SystemClock().Now().micros - time->micros);
  return engine::SystemClock().SinceBoot() - age - replicas_[replica].clock_offset;
}

plane::Answer Site::Insist(int replica, const support::HttpRequest& request) const {
  absl::StatusOr<plane::Answer> answer;
  Await<Violation>(Numbered("replica", replica) + " answers " + request.path, [&] {
    answer = Call(replica, request, kPatience);
    return answer.ok() && answer->status < 300;
  });
  return *answer;
}

plane::Answer Site::Get(int replica, const std::string& path) const {
  return Insist(replica, {"GET", path, "", plane::As("operator")});
}

std::int64_t Site::Metric(int replica, const std::string& name) const {
  const std::string metrics = Get(replica, "/metrics").body;
  const std::size_t line = metrics.find("\n" + name + " ");
  if (line == std::string::npos) {
    throw std::runtime_error("the server has no metric " + name);
  }
  return std::stoll(metrics.substr(line + name.size() + 2));
}

void Site::Start(int replica, std::chrono::seconds clock_offset) {
  Replica& own = replicas_[replica];
  if (own.process != nullptr && own.process->Running()) {
    return;
  }
  support::ProcessOptions options{.argv = {program_, "serve", "--listen", own.address.text(),
                                           "--database-url-file", own.url_file, "--cache-dir",
                                           directory_->path() + Numbered("/cache", replica)}};
  options.argv.insert(options.argv.end(), flags_.begin(), flags_.end());
  if (clock_offset.count() != 0) {
    options.env = plane::ClockOffBy(absl::StrFormat("%+d", clock_offset.count()));
  }
  own.clock_offset = clock_offset;
  own.log_of_failed_starts.clear();
  own.process = Must(support::Process::Start(options));
}

void Site::Stop(int replica, int signal) {
  support::Process& server = process(replica);
  if (!server.Running()) {
    throw Violation(Numbered("replica", replica) + " ended by itself");
  }
  server.Signal(signal);
  Await<Violation>(Numbered("replica", replica) + " ends", [&] { return !server.Running(); });
  RemoveFakeTimeFiles(server.pid());
}

void Site::KillAll() {
  for (Replica& replica : replicas_) {
    if (replica.process != nullptr) {
      replica.process->Signal(SIGKILL);
      RemoveFakeTimeFiles(replica.process->pid());
    }
  }
}

std::string Site::Logs() const {
  constexpr std::size_t kShownBytes = 3000;
  std::string logs;
  for (int replica = 0; replica < kReplicas; ++replica) {
    // The lines of the answers would push their causes out.
    std::istringstream lines(Log(replica));
    std::string log;
    for (std::string line; std::getline(lines, line);) {
      log += line.find(R"("message":"answered")") == std::string::npos ? line + "\n" : "";
    }
    logs += "The log of " + Numbered("replica", replica) + " ends with:\n" +
            log.substr(log.size() < kShownBytes ? 0 : log.find('\n', log.size() - kShownBytes) + 1);
  }
  return logs;
}

void Site::BackUp(const std::string& name) {
  RunTool({"pg_dump", "--format=custom", "--compress=0", "--file", directory_->path() + "/" + name,
           database_.Url("halo")});
}

void Site::Restore(const std::string& name) {
  Must(support::Sql(database_.Url("postgres"), "create database restored"));
  RunTool({"pg_restore", "--single-transaction", "--dbname", database_.Url("restored"),
           directory_->path() + "/" + name});
  SwitchToRestored();
  // The replicas that remember the lost writes may come late, and the others shall serve before.
  static_cast<void>(Inspect({"recover", "confirm", "--reason=soak", "--yes"}));
}

void Site::Empty() {
  Must(support::Sql(database_.Url("postgres"), "create database restored"));
  SwitchToRestored();
}

void Site::SwitchToRestored() {
  const std::string postgres = database_.Url("postgres");
  Migrate("restored");
  // Both fail if a session takes more than five seconds to end.
  for (const std::string statement :
       {"drop database halo with (force)", "alter database restored rename to halo"}) {
    Await("Postgres does: " + statement, [&] { return support::Sql(postgres, statement).ok(); });
  }
}

std::string Site::Inspect(std::vector<std::string> command) const {
  const std::string name = "halo " + command[0] + " " + command[1];
  command.insert(command.end(), {"--database-url-file", Write("owner-url", database_.Url("halo"))});
  // The `halo` beside the server knows the same streams.
  const auto beside = std::filesystem::path(program_).replace_filename("halo");
  command.insert(command.begin(),
                 std::filesystem::exists(beside) ? beside.string() : support::Program("halo"));
  const support::Finished finished =
      Must(support::RunProcess({.argv = command}, engine::Deadline::After(kPatience)));
  if (finished.exit.code != 0) {
    throw Violation(name + " failed: " + finished.out + finished.err);
  }
  return finished.out;
}

}  // namespace soak
