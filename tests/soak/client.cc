#include "tests/soak/client.h"

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/status_message.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/people/browser.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr int kResources = 6;
constexpr int kSubjects = 4;
constexpr std::size_t kRememberedSessions = 16;
constexpr int kBurstLength = 30;
constexpr int kAttempts = 3;
constexpr char kChannels[] = "/api/hyperfleet/v1/channels";

const support::HttpHeaders kOperator = plane::As("operator");
const support::HttpHeaders kGateway = plane::Bearer(plane::kGatewayToken);

// The model knows no other refusal, so any other contradicts it.
std::string RefusalText(const plane::Answer& answer) {
  switch (answer.status) {
    case 401:
      return model::kRefused;
    case 404:
      return model::kAbsent;
    case 409:
      return model::kNameTaken;
    case 412:
      return model::kOtherVersion;
    default:
      return absl::StrFormat("%d %s", answer.status, answer.body);
  }
}

std::int64_t NumberAt(const plane::Answer& answer, const std::string& pointer) {
  return std::strtoll(answer.At(pointer).c_str(), nullptr, 10);
}

std::string ResourceAt(const plane::Answer& answer, const std::string& pointer) {
  return model::ResourceText(NumberAt(answer, pointer + "/spec/born"),
                             NumberAt(answer, pointer + "/generation"),
                             NumberAt(answer, pointer + "/spec/value"));
}

std::string ShownResource(const plane::Answer& answer) {
  return ResourceAt(answer, "");
}

std::string SpecMember(model::Mark born, model::Mark value) {
  return absl::StrFormat(R"("spec":{"born":%d,"value":%d})", born, value);
}

std::string KillIn(const plane::Answer& list, const std::string& toggle) {
  for (int i = 0; i < list.Count("/killed"); ++i) {
    if (list.At(absl::StrFormat("/killed/%d/experiment", i)) == "toggle:" + toggle) {
      return list.At(absl::StrFormat("/killed/%d/reason", i));
    }
  }
  return model::kAbsent;
}

}  // namespace

void Client::DoAnything() {
  const std::string resource = Numbered("channel", Below(kResources));
  const std::string subject = Numbered("spender", Below(kSubjects));
  // Half of the reads follow a write at once, because a stale replica shows best then.
  const bool writes = Below(2) == 0;
  switch (Below(6)) {
    case 0:
    case 1:
      // In a quick run of writes a replica's guesses are mostly right.
      for (int left = Below(50) == 0 ? kBurstLength : 0; left > 0; --left) {
        ChangeResource(resource, Kind::kWrite);
      }
      if (writes) {
        ChangeResource(resource, Below(2) == 0 ? Kind::kKeyedWrite : Kind::kWrite);
      }
      ReadResource(resource, AnyReplica());
      break;
    case 2:
      if (writes) {
        ChangeKill();
      }
      ReadKills(AnyReplica());
      break;
    case 3:
      if (writes) {
        ChangeDevice();
      } else if (const auto device = AnyDevice()) {
        UseDevice(*device, AnyReplica());
      }
      break;
    case 4:
      if (writes) {
        ChangeSessions();
      }
      if (const auto session = AnySession()) {
        UseSession(*session, AnyReplica());
      }
      break;
    default:
      if (writes || batch_) {
        Spend(subject);
      }
      ReadSpent(subject, AnyReplica());
  }
}

bool Client::Finish() {
  if (batch_) {
    Spend(batch_->ticket.object);
  }
  return !batch_;
}

void Client::ReadEverything() {
  const auto insist = [this](const std::function<bool()>& read) {
    Await<Violation>(Numbered("replica", home_) + " answers a read", read);
  };
  for (int i = 0; i < kResources; ++i) {
    insist([&] { return ReadResource(Numbered("channel", i), home_); });
  }
  for (int i = 0; i < kSubjects; ++i) {
    insist([&] { return ReadSpent(Numbered("spender", i), home_); });
  }
  insist([&] { return ReadKills(home_); });
  shared_.mutex.Lock();
  const auto devices = shared_.devices;
  const auto sessions = shared_.sessions;
  shared_.mutex.Unlock();
  for (const Shared::Device& device : devices) {
    insist([&] { return UseDevice(device, home_); });
  }
  for (const Shared::Session& session : sessions) {
    insist([&] { return UseSession(session, home_); });
  }
}

bool Client::PatchEverything() {
  bool has_all = true;
  for (int i = 0; i < kResources; ++i) {
    const std::string name = Numbered("channel", i);
    const Shared::Resource known = Known(name);
    has_all &= known.id.empty() || Patch(name, known, false, Kind::kKeyedWrite);
  }
  return has_all;
}

void Client::ChangeSomeOfEach() {
  for (int round = 0; round < 3; ++round) {
    ChangeResource(Numbered("channel", Below(kResources)), Kind::kWrite);
    FlipKill();
    ChangeDevice();
    ChangeSessions();
  }
}

Client::Exchange Client::Send(int replica, support::HttpRequest request, Kind kind,
                              const Reader& reader) {
  // Refused credentials count against an address, so each request names another.
  request.headers = plane::From(plane::AddressNumber(Below(65536)), std::move(request.headers));
  const absl::StatusOr<Answer> answer = site_.Call(replica, request, 3 * kPatience);
  if (absl::IsUnavailable(answer.status())) {
    return {};
  }
  if (absl::IsDeadlineExceeded(answer.status())) {
    throw Violation(Numbered("replica", replica) + " never answered " + request.path);
  }
  const bool writes = kind == Kind::kWrite || kind == Kind::kKeyedWrite;
  const Outcome in_doubt = writes ? Outcome::kUnknown : Outcome::kNone;
  if (!answer.ok()) {
    return {{in_doubt}};
  }
  if (answer->status == 429 || answer->Said() == "401 state store unavailable") {
    return {};
  }
  if (answer->status == 503) {
    return {{answer->At("/outcome") == "none" ? Outcome::kNone : in_doubt}};
  }
  const bool refused = answer->status >= 300;
  const bool is_promised = writes && !refused;
  return {{is_promised || !shared_.unreplicated ? Outcome::kAnswered : Outcome::kTentative,
           refused  ? RefusalText(*answer)
           : reader ? reader(*answer)
                    : model::kDone},
          *answer};
}

// All attempts under one key are one operation of the model.
Client::Exchange Client::SendWithRetries(support::HttpRequest request, const Reader& reader) {
  request.headers.emplace_back("Idempotency-Key", Numbered("key", ++shared_.last_mark));
  Exchange last;
  bool in_doubt = false;
  for (int attempt = 0; attempt < kAttempts && !last.answered(); ++attempt) {
    last = Send(attempt == 0 ? home_ : AnyReplica(), request, Kind::kKeyedWrite, reader);
    in_doubt |= last.result.outcome == Outcome::kUnknown;
  }
  if (!last.succeeded()) {
    return in_doubt ? Exchange{{Outcome::kUnknown}} : last;
  }
  if (Below(4) == 0) {
    const Exchange again = Send(AnyReplica(), request, Kind::kKeyedWrite, reader);
    if (again.answered() && (again.answer.body != last.answer.body ||
                             again.answer.Header("idempotent-replayed") != "true")) {
      throw Violation(absl::StrFormat("a retry of %s %s with its key got\n  %d %s\nafter\n  %d %s",
                                      request.method, request.path, again.answer.status,
                                      again.answer.body, last.answer.status, last.answer.body));
    }
  }
  return last;
}

std::optional<Checker::Ticket> Client::Begin(Operation operation, int replica) {
  operation.text += " on " + Numbered("replica", replica);
  return shared_.checker.Begin(std::move(operation));
}

void Client::End(const Checker::Ticket& ticket, const Result& result) {
  ++shared_.outcomes[static_cast<int>(result.outcome)];
  if (const absl::Status verdict = shared_.checker.End(ticket, result); !verdict.ok()) {
    throw Violation(engine::MessageOf(verdict));
  }
}

Client::Exchange Client::Run(Operation operation, int replica, const support::HttpRequest& request,
                             Kind kind, const Reader& reader) {
  operation.text += kind == Kind::kKeyedWrite ? " with a key" : "";
  const std::optional<Checker::Ticket> ticket = Begin(std::move(operation), replica);
  if (!ticket) {
    return {};
  }
  Exchange exchange = kind == Kind::kKeyedWrite ? SendWithRetries(request, reader)
                                                : Send(replica, request, kind, reader);
  End(*ticket, exchange.result);
  return exchange;
}

Shared::Resource Client::Known(const std::string& name) {
  const engine::MutexLock lock(shared_.mutex);
  return shared_.resources[name];
}

void Client::ChangeResource(const std::string& name, Kind kind) {
  const Shared::Resource known = Known(name);
  const std::string path = kChannels + ("/" + known.id);
  const int choice = Below(10);
  if (known.id.empty() || choice == 0) {
    const model::Mark mark = ++shared_.last_mark;
    const std::string body =
        R"({"kind":"Channel","name":")" + name + "\"," + SpecMember(mark, mark) + "}";
    Learn(name,
          Run(model::Create(name, mark), home_, {"POST", kChannels, body, kOperator}, kind,
              ShownResource),
          "");
  } else if (choice == 1) {
    if (Run(model::Delete(name, known.born), home_, {"DELETE", path, "", kOperator}, kind)
            .succeeded()) {
      const engine::MutexLock lock(shared_.mutex);
      shared_.resources.erase(name);
    }
  } else {
    Patch(name, known, choice % 2 == 0 && !known.etag.empty(), kind);
  }
}

bool Client::Patch(const std::string& name, const Shared::Resource& known, bool is_conditional,
                   Kind kind) {
  const model::Mark mark = ++shared_.last_mark;
  support::HttpRequest request{"PATCH", kChannels + ("/" + known.id),
                               "{" + SpecMember(known.born, mark) + "}", kOperator};
  std::optional<model::Mark> if_value;
  if (is_conditional) {
    if_value = known.value;
    request.headers.emplace_back("If-Match", known.etag);
  }
  const Exchange exchange =
      Run(model::Patch(name, known.born, if_value, mark), home_, request, kind, ShownResource);
  Learn(name, exchange, "");
  return exchange.succeeded();
}

bool Client::ReadResource(const std::string& name, int replica) {
  const Exchange exchange = Run(
      model::ReadResource(name), replica,
      {"GET", kChannels + ("?search=name%3D%27" + name + "%27"), "", kOperator}, Kind::kRead,
      [](const Answer& list) -> std::string {
        const int count = list.Count("/items");
        return count == 0 ? model::kAbsent : count == 1 ? ResourceAt(list, "/items/0") : list.body;
      });
  if (exchange.result.answer == model::kAbsent) {
    const engine::MutexLock lock(shared_.mutex);
    shared_.resources.erase(name);
  } else {
    Learn(name, exchange, "/items/0");
  }
  return exchange.answered();
}

void Client::Learn(const std::string& name, const Exchange& exchange, const std::string& pointer) {
  const Answer& answer = exchange.answer;
  const engine::MutexLock lock(shared_.mutex);
  Shared::Resource& known = shared_.resources[name];
  // A list has no tag of an item. The old tag stays, so that some patches carry an outdated one.
  if (exchange.succeeded() && (pointer.empty() || known.id != answer.At(pointer + "/id"))) {
    known = {answer.At(pointer + "/id"), pointer.empty() ? answer.Header("etag") : "",
             NumberAt(answer, pointer + "/spec/born"), NumberAt(answer, pointer + "/spec/value")};
  }
}

void Client::ChangeKill() {
  const std::string toggle = Numbered("toggle", Below(kToggles));
  SetKill(toggle, Below(2) == 0);
}

void Client::FlipKill() {
  const std::string toggle = Numbered("toggle", Below(kToggles));
  if (SetKill(toggle, true).result.answer == model::kUnchanged) {
    SetKill(toggle, false);
  }
}

Client::Exchange Client::SetKill(const std::string& toggle, bool kills) {
  const model::Mark mark = ++shared_.last_mark;
  return Run(kills ? model::Kill(toggle, mark) : model::Unkill(toggle), home_,
             {"POST", "/api/v1/toggles/" + toggle + (kills ? "/kill" : "/unkill"),
              absl::StrFormat(R"({"reason":"%d"})", mark), kOperator},
             Kind::kWrite, [](const Answer& answer) -> std::string {
               return answer.At("/changed") == "true" ? model::kDone : model::kUnchanged;
             });
}

bool Client::ReadKills(int replica) {
  std::vector<Checker::Ticket> tickets;
  for (int toggle = 0; toggle < kToggles; ++toggle) {
    tickets.push_back(*Begin(model::ReadKill(Numbered("toggle", toggle)), replica));
  }
  const Exchange list =
      Send(replica, {"GET", "/api/v1/killswitch", "", kOperator}, Kind::kRead, {});
  for (const Checker::Ticket& ticket : tickets) {
    const bool is_list = list.answered() && list.answer.status == 200;
    End(ticket,
        is_list ? Result{list.result.outcome, KillIn(list.answer, ticket.object)} : list.result);
  }
  return list.answered();
}

void Client::ChangeDevice() {
  const std::optional<Shared::Device> known = AnyDevice();
  const int choice = Below(4);
  if (known && choice > 1 && !known->enrolled.id.empty()) {
    Run(model::RevokeDevice(known->name), home_,
        {"POST", "/api/v1/devices/" + known->enrolled.id + "/revoke", "", kOperator}, Kind::kWrite);
    UseDevice(*known, AnyReplica());
  } else if (known && choice == 1 && !known->enrollment_token.empty()) {
    Enroll(*known);
  } else {
    Shared::Device device{Numbered("device", ++shared_.last_mark)};
    const Exchange launch = Run(model::Launch(device.name), home_,
                                {"POST", "/api/v1/launch/laptop", "", kOperator}, Kind::kWrite);
    device.enrollment_token = launch.succeeded() ? launch.answer.At("/token") : "";
    shared_.mutex.Lock();
    shared_.devices.push_back(device);
    shared_.mutex.Unlock();
    if (launch.succeeded()) {
      Enroll(device);
    }
  }
}

void Client::Enroll(const Shared::Device& device) {
  const Exchange exchange = Run(
      model::Enroll(device.name), AnyReplica(),
      {"POST", "/api/v1/enroll", R"({"token":")" + device.enrollment_token + "\"}"}, Kind::kWrite);
  if (exchange.succeeded()) {
    const engine::MutexLock lock(shared_.mutex);
    std::ranges::find(shared_.devices, device.name, &Shared::Device::name)->enrolled =
        plane::DeviceIn(exchange.answer);
  }
}

bool Client::UseDevice(const Shared::Device& device, int replica) {
  if (device.enrolled.token.empty()) {
    return true;
  }
  const support::HttpHeaders token = plane::Bearer(device.enrolled.token);
  const support::HttpRequest request =
      Below(4) == 0
          ? support::HttpRequest{"POST", "/api/v1/fleet/report", R"({"hostname":"laptop"})", token}
          : support::HttpRequest{"GET", "/api/v1/fleet/ring", "", token};
  return Run(model::UseDevice(device.name), replica, request, Kind::kRead).answered();
}

void Client::ChangeSessions() {
  const std::string user = Numbered("user", Below(kUsers));
  const std::optional<Shared::Session> known = AnySession();
  const int choice = Below(6);
  if (choice == 0) {
    Run(model::RevokeSessions(user), home_,
        {"POST", "/api/v1/users/" + user + "/revoke-sessions", "", kOperator}, Kind::kWrite);
  } else if (choice == 1 && known) {
    Run(model::LogOut(known->user, known->mark), home_, {"POST", "/auth/logout", "", known->cookie},
        Kind::kWrite);
  } else {
    const model::Mark mark = ++shared_.last_mark;
    const Exchange login =
        Run(model::LogIn(user, mark), home_,
            {"POST", "/auth/token", R"({"token":")" + plane::OperatorToken(user) + "\"}"},
            Kind::kWrite);
    const engine::MutexLock lock(shared_.mutex);
    if (login.succeeded()) {
      shared_.sessions.push_back({user, mark, plane::CookieOf(login.answer)});
    }
    if (shared_.sessions.size() > kRememberedSessions) {
      shared_.sessions.pop_front();
    }
  }
}

bool Client::UseSession(const Shared::Session& session, int replica) {
  return Run(model::UseSession(session.user, session.mark), replica,
             {"GET", "/api/v1/capabilities", "", session.cookie}, Kind::kRead)
      .answered();
}

// Sends a new batch, or the unacknowledged one again, as a gateway does.
void Client::Spend(const std::string& subject) {
  if (!batch_) {
    const model::Mark mark = ++shared_.last_mark;
    const std::optional<Checker::Ticket> ticket = Begin(model::Spend(subject, mark + 1), home_);
    if (!ticket) {
      return;
    }
    const auto record = [&](std::int64_t tokens) {
      return absl::StrFormat(R"({"subject":"%s","usd":0,"tokens":%d})", subject, tokens);
    };
    batch_ = {*ticket, absl::StrFormat(R"({"batch":"%d","records":[%s,%s]})", mark, record(mark),
                                       record(1))};
  }
  const Exchange exchange =
      Send(AnyReplica(), {"POST", "/api/v1/gateway/budget/usage", batch_->body, kGateway},
           Kind::kWrite, [this](const Answer& answer) -> std::string {
             const bool is_duplicate = answer.At("/duplicate") == "true";
             return is_duplicate && !batch_->may_have_counted ? "duplicate" : model::kDone;
           });
  batch_->may_have_counted |= exchange.result.outcome != Outcome::kNone;
  if (!exchange.answered()) {
    return;
  }
  const Batch batch = *std::exchange(batch_, std::nullopt);
  End(batch.ticket, exchange.result);
  // The counter shows whether this repeat counts.
  if (Below(4) == 0) {
    Send(AnyReplica(), {"POST", "/api/v1/gateway/budget/usage", batch.body, kGateway}, Kind::kWrite,
         {});
  }
}

bool Client::ReadSpent(const std::string& subject, int replica) {
  return Run(model::ReadSpent(subject), replica,
             {"POST", "/api/v1/gateway/budget/check", R"({"subject":")" + subject + "\"}",
              kGateway},
             Kind::kRead, [](const Answer& answer) { return answer.At("/budgets/0/spentTokens"); })
      .answered();
}

std::optional<Shared::Device> Client::AnyDevice() {
  const engine::MutexLock lock(shared_.mutex);
  const auto& all = shared_.devices;
  return all.empty() ? std::nullopt : std::optional(all[Below(all.size())]);
}

std::optional<Shared::Session> Client::AnySession() {
  const engine::MutexLock lock(shared_.mutex);
  const auto& all = shared_.sessions;
  return all.empty() ? std::nullopt : std::optional(all[Below(all.size())]);
}

}  // namespace soak
