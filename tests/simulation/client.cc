#include "tests/simulation/client.h"

#include "api/common/json_path.h"
#include "api/control/people/cookie.h"
#include "schemas/codec.h"
#include "schemas/session_generated.h"
#include "schemas/streams.h"

namespace simulation {
namespace {

const std::string kClusters = "/api/hyperfleet/v1/clusters/";

std::string ScimPatch(const char* verb, const char* path, const std::string& value) {
  return absl::StrFormat(R"({"Operations":[{"op":"%s","path":"%s","value":%s}]})", verb, path,
                         value);
}

// Returns the cookie that a login would give now.
std::string CookieOf(const std::string& user, const Facts& facts) {
  api::Cookie cookie{.user = user,
                     .issued_nanos = WallTime().micros * 1000,
                     .expires_seconds = WallTime(MachineClockError()).micros / 1'000'000 + 3600};
  if (const Fact& ended = facts.Of({Kind::kSessions, user}); ended.row != nullptr) {
    cookie.issued_nanos = std::max(cookie.issued_nanos, ended.number + 1'000'000'000);
    cookie.generation =
        schemas::DecodeAs<schemas::SessionRevocation>(ended.row->payload).value()->generation();
  }
  return "halo_session=" + SealCookie(cookie, kSessionKey);
}

}  // namespace

Client::Client(const Database& database, const Checker& checker, std::deque<Replica>& replicas,
               Story& story)
    : database_(database), checker_(checker), replicas_(replicas), story_(story) {
  constexpr std::array kTopics = {
      &Client::ChangeKill,    &Client::ChangeFreeze,        &Client::ChangeUser,
      &Client::ChangeGroup,   &Client::ChangeDevice,        &Client::ChangeDevice,
      &Client::ChangeDevice,  &Client::ChangeServiceToken,  &Client::ChangeCluster,
      &Client::ChangeCluster, &Client::ChangeKindUnderLoad, &Client::ChangeVolume,
      &Client::ChangeVolume};
  topics_.resize(1 + Below(4));
  for (auto& topic : topics_) {
    topic = kTopics.at(Below(kTopics.size()));
  }
}

api::Response Client::Send(Replica& replica, const char* method, const std::string& path,
                           const std::string& body, const std::string& cookie) {
  api::RequestParts request{method, path,          {{"Content-Type", "application/json"}},
                            body,   "192.0.2.1:1", ""};
  if (!cookie.empty()) {
    request.headers.push_back({"Cookie", cookie});
  } else if (path != "/api/v1/enroll") {
    const std::string token = path.starts_with("/scim/") ? kScimToken : kOperatorToken;
    request.headers.push_back({"Authorization", "Bearer " + token});
  }
  if (std::string_view(method) == "DELETE") {
    // Volumes counts a delay from this time.
    request.headers.push_back({"X-Halo-Reason", std::to_string(Elapsed().count())});
  }
  api::Response response = replica.Call(std::move(request));
  if (story_.is_verbose) {
    story_.Tell(absl::StrFormat("%s answers %s %s with %d %s", replica.name, method, path,
                                response.status, response.status < 300 ? "" : response.body));
  }
  return response;
}

const Fact* Client::Pick(Kind kind) const {
  std::vector<const Fact*> found = checker_.FactsAt(database_.head()).all;
  std::erase_if(found, [kind](const Fact* fact) {
    return fact->subject.first != kind || fact->state == State::kRemoved;
  });
  return found.empty() ? nullptr : found[Below(found.size())];
}

std::string Client::NewName(const char* stem) {
  return absl::StrFormat(R"("%s-%d")", stem, ++names_);
}

void Client::ChangeSomething(Replica& replica) {
  (this->*topics_[Below(topics_.size())])(replica);
}

bool Client::Request(const std::string& word, Replica& replica) {
  const Fact* user = Pick(Kind::kUser);
  const Fact* device = Pick(Kind::kDevice);
  if (word == "user") {
    AddUser(replica);
  } else if (word == "cluster") {
    WriteCluster(Pick(Kind::kCluster), replica);
  } else if (const Fact* cluster = word == "delete-cluster" ? Pick(Kind::kCluster) : nullptr) {
    Send(replica, "DELETE", kClusters + cluster->subject.second);
  } else if (word == "freeze") {
    ChangeFreeze(replica);
  } else if (word == "enroll" && user != nullptr) {
    Enroll(*user, replica);
  } else if (word == "revoke" && device != nullptr) {
    Revoke(*device, replica);
  } else if (word == "leave" && user != nullptr) {
    Send(replica, "DELETE", "/scim/v2/Users/" + user->subject.second);
  } else if (word.starts_with("kind-")) {
    DefineDisks(word.back() - '0', replica);
  } else if (word.starts_with("disk-")) {
    AddDisk(word.back() - '0', replica);
  } else {
    return RequestForVolume(word, replica);
  }
  return true;
}

void Client::ApplyAll(Replica& replica) {
  Send(replica, "POST", "/api/v1/recovery/apply", R"({"all":true})");
}

void Client::DismissAll(Replica& replica) {
  Send(replica, "POST", "/api/v1/recovery/dismiss", R"({"all":true,"reason":"reviewed"})");
}

bool Client::IsHeld(Replica& replica) {
  return Send(replica, "GET", "/api/v1/recovery").body.find(R"("held":true)") != std::string::npos;
}

void Client::Confirm(Replica& replica) {
  Send(replica, "POST", "/api/v1/recovery/confirm", R"({"reason":"reviewed"})");
}

bool Client::ReadKillList(Replica& replica) {
  const Node* seen = replica.seen();
  const api::Response list = Send(replica, "GET", "/api/v1/killswitch");
  if (list.status == 200 && seen != nullptr &&
      api::NumberAt(api::ParseJson(list.body).value.value(), "version") <
          static_cast<double>(Raw(seen->TailOf(schemas::kKillSwitchStream).position))) {
    story_.Fail(replica.name + " answers with an older kill list");
  }
  return list.status == 200;
}

void Client::ChangeKill(Replica& replica) {
  const std::string name = OneIn(3) ? "red" : "blue";
  const Fact& kill = checker_.FactsAt(database_.head()).Of({Kind::kKill, "toggle:" + name});
  Send(replica, "POST",
       "/api/v1/toggles/" + name + (kill.state == State::kDenied ? "/unkill" : "/kill"),
       R"({"reason":)" + NewName("reason") + "}");
}

void Client::ChangeFreeze(Replica& replica) {
  const Fact* freeze = Pick(Kind::kFreeze);
  Send(replica, "POST", "/api/v1/freeze",
       absl::StrFormat(R"({"frozen":%s,"reason":%s})",
                       freeze == nullptr || freeze->state == State::kLive ? "true" : "false",
                       NewName("reason")));
}

void Client::ChangeUser(Replica& replica) {
  const Fact* user = Pick(Kind::kUser);
  if (user == nullptr || OneIn(6)) {
    AddUser(replica);
    return;
  }
  const std::string path = "/scim/v2/Users/" + user->subject.second;
  if (OneIn(3)) {
    Send(replica, "DELETE", path);
  } else if (OneIn(6)) {
    Send(replica, "POST", "/api/v1/users/" + user->name + "/revoke-sessions");
  } else if (OneIn(6)) {
    Send(replica, "PATCH", path, ScimPatch("replace", "externalId", NewName("id")));
  } else {
    Send(replica, "PATCH", path,
         ScimPatch("replace", "active", user->state == State::kLive ? "false" : "true"));
  }
}

void Client::ChangeGroup(Replica& replica) {
  const Fact* user = Pick(Kind::kUser);
  const Fact* group = Pick(Kind::kGroup);
  if (user == nullptr || OneIn(6)) {
    ChangeUser(replica);
  } else if (group == nullptr || OneIn(10)) {
    Send(replica, "POST", "/scim/v2/Groups", R"({"displayName":)" + NewName("group") + "}");
  } else if (OneIn(6)) {
    Send(replica, "DELETE", "/scim/v2/Groups/" + group->subject.second);
  } else {
    const Subject member{Kind::kMember, group->subject.second + "/" + user->subject.second};
    const bool is_member = checker_.FactsAt(database_.head()).Of(member).state == State::kLive;
    Send(replica, "PATCH", "/scim/v2/Groups/" + group->subject.second,
         ScimPatch(is_member ? "remove" : "add", "members",
                   R"([{"value":")" + user->subject.second + "\"}]"));
  }
}

void Client::ChangeDevice(Replica& replica) {
  const Fact* user = Pick(Kind::kUser);
  const Fact* device = Pick(Kind::kDevice);
  if (user == nullptr || user->state != State::kLive || OneIn(3)) {
    ChangeUser(replica);
  } else if (device != nullptr && device->state == State::kLive && OneIn(3)) {
    Revoke(*device, replica);
  } else {
    Enroll(*user, replica);
  }
}

void Client::AddUser(Replica& replica) {
  Send(replica, "POST", "/scim/v2/Users", R"({"userName":)" + NewName("user") + "}");
}

void Client::Revoke(const Fact& device, Replica& replica) {
  Send(replica, "POST", "/api/v1/devices/" + device.subject.second + "/revoke");
}

void Client::Enroll(const Fact& user, Replica& replica) {
  const api::Response issued = Send(replica, "POST", "/api/v1/me/enrollments", "",
                                    CookieOf(user.name, checker_.FactsAt(database_.head())));
  if (issued.status == 200) {
    Send(replica, "POST", "/api/v1/enroll",
         absl::StrFormat(R"({"withoutAgent":true,"token":"%s"})",
                         api::TextAt(api::ParseJson(issued.body).value.value(), "token")));
  }
}

void Client::ChangeServiceToken(Replica& replica) {
  const Fact* token = Pick(Kind::kServiceToken);
  if (token == nullptr || token->state != State::kLive || OneIn(3)) {
    Send(replica, "POST", "/api/v1/service-tokens",
         R"({"role":"viewer","ttl":"2160h","owner":"ops","name":)" + NewName("token") + "}");
  } else {
    Send(replica, "POST", "/api/v1/service-tokens/" + token->subject.second + "/revoke",
         R"({"reason":"leaked"})");
  }
}

void Client::WriteCluster(const Fact* cluster, Replica& replica) {
  if (cluster == nullptr) {
    Send(replica, "POST", kClusters,
         R"({"kind":"Cluster","spec":{},"name":)" + NewName("cluster") + "}");
  } else {
    Send(replica, "PATCH", kClusters + cluster->subject.second,
         R"({"spec":{"mark":)" + NewName("spec") + "}}");
  }
}

// Most of these reports repeat the last one of their adapter.
void Client::Report(const Fact& cluster, Replica& replica) {
  for (const char* adapter : {"dns", "other", "dns", "other"}) {
    Send(replica, "PUT", kClusters + cluster.subject.second + "/statuses",
         absl::StrFormat(R"({"adapter":"%s","observed_generation":%d,"conditions":[)"
                         R"({"type":"Available","status":"%s"},{"type":"Applied","status":"True"},)"
                         R"({"type":"Health","status":"True"}]})",
                         adapter, cluster.number, OneIn(8) ? "False" : "True"));
  }
}

void Client::ChangeCluster(Replica& replica) {
  const Fact* cluster = Pick(Kind::kCluster);
  if (cluster == nullptr || OneIn(6)) {
    WriteCluster(nullptr, replica);
  } else if (cluster->state == State::kDenied) {
    Send(replica, "POST", kClusters + cluster->subject.second + "/force-delete",
         R"({"reason":"stuck"})");
  } else if (OneIn(5)) {
    Send(replica, "DELETE", kClusters + cluster->subject.second);
  } else if (OneIn(4)) {
    Report(*cluster, replica);
  } else {
    WriteCluster(cluster, replica);
  }
}

}  // namespace simulation
