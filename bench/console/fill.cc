#include "bench/console/fill.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "bench/support/figures.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/plane.h"

namespace bench {
namespace {

constexpr const char* kGatewaySecret = "6a1f0c9e4b7d2385a6f1e0c9d4b72358";
constexpr const char* kProviderSecret = "d3b8a47c1e95f206b8d3c74a9e15620f";
constexpr std::size_t kUsersAtOnce = 1000;

support::HttpHeaders HeadersWith(const std::string& secret) {
  return {{"Authorization", "Bearer " + secret}};
}

std::string UserName(std::size_t user) {
  return absl::StrFormat("user-%d@example.com", user);
}

EnrolledDevice EnrollFor(support::HttpClient& client, const std::string& user) {
  const std::string launch =
      CallOrDie(client, {"POST", "/api/v1/launch/laptop", "", plane::Session(user)});
  const std::string file = CallOrDie(client, {"POST", "/api/v1/enroll", launch});
  return {file.substr(file.find("device ") + 7, 36), file.substr(file.find("Token: ") + 7, 43)};
}

// Returns the id of what it made.
std::string PostForId(support::HttpClient& client, const std::string& path, const std::string& body,
                      const support::HttpHeaders& headers) {
  const std::string made = CallOrDie(client, {"POST", path, body, headers});
  return api::TextAt(api::ParseJson(made).value.value_or(nullptr), "id");
}

std::string CreateCluster(support::HttpClient& client, const std::string& name) {
  const std::string body = absl::StrFormat(
      R"({"kind":"Cluster","name":"%s","spec":{"nodes":40},"labels":{"region":"eu"}})", name);
  return PostForId(client, "/api/hyperfleet/v1/clusters", body, support::HaloServer::Admin());
}

struct JournalSize {
  std::size_t records = 0;
  std::size_t tx = 0;
  std::size_t reports_head = 0;
};

std::size_t Count(const api::JsonValue& object, const char* name) {
  return static_cast<std::size_t>(api::NumberAt(object, name));
}

JournalSize SizeOfJournal(support::HttpClient& client) {
  const api::JsonValue answer = api::ParseJson(CallOrDie(client, {"GET", "/api/v1/streams", "",
                                                                  support::HaloServer::Admin()}))
                                    .value.value_or(nullptr);
  JournalSize size{.tx = Count(answer, "tx")};
  for (const api::JsonValue& stream : api::ListAt(answer, "streams")) {
    size.records += Count(stream, "records");
    if (api::TextAt(stream, "name") == "reports") {
      size.reports_head = Count(stream, "head");
    }
  }
  return size;
}

// Returns the id of a group with the first users.
std::string FillDirectory(const Site& site, support::HttpClient& client, std::size_t users) {
  const auto create = [](support::HttpClient& own, const char* type, const std::string& members) {
    return PostForId(
        own, absl::StrFormat("/scim/v2/%ss", type),
        absl::StrFormat(R"({"schemas":["urn:ietf:params:scim:schemas:core:2.0:%s"],%s})", type,
                        members),
        HeadersWith(kProviderSecret));
  };
  std::vector<std::string> ids(users);
  site.InParallel(users, [&](support::HttpClient& own, std::size_t i) {
    ids[i] = create(own, "User", absl::StrFormat(R"("userName":"%s")", UserName(i)));
  });
  std::string members;
  for (std::size_t i = 0; i < std::min(users, kUsersAtOnce); ++i) {
    absl::StrAppendFormat(&members, R"(%s{"value":"%s"})", i == 0 ? "" : ",", ids[i]);
  }
  return create(client, "Group",
                absl::StrFormat(R"("displayName":"team","members":[%s])", members));
}

void ReportSpend(support::HttpClient& client, std::size_t users) {
  for (std::size_t first = 0; first < users; first += kUsersAtOnce) {
    std::string records;
    for (std::size_t i = first; i < std::min(users, first + kUsersAtOnce); ++i) {
      absl::StrAppendFormat(&records, R"(%s{"subject":"%s","usd":%d,"tokens":1000})",
                            i == first ? "" : ",", UserName(i), i % 52);
    }
    CallOrDie(client, {"POST", "/api/v1/gateway/budget/usage",
                       absl::StrFormat(R"({"batch":"%d","records":[%s]})", first, records),
                       HeadersWith(kGatewaySecret)});
  }
}

}  // namespace

std::vector<std::string> FlagsForFilling(const support::PrivateDirectory& directory) {
  const std::string hash = engine::ToHex(engine::Sha256Of(kProviderSecret));
  return {"--gateway-token-file=" + OrDie(directory.Write("gateway-token", kGatewaySecret)),
          "--scim-token-sha256-file=" + OrDie(directory.Write("scim-hashes", hash))};
}

ConsoleSubjects FillSite(Site& site, std::size_t devices, std::size_t records) {
  const engine::Duration began = Now();
  support::HttpClient client(site.replicas[0]->url());
  const std::size_t users = devices / 2;
  ConsoleSubjects subjects;
  subjects.cluster_name = "europe-prod";
  subjects.cluster = CreateCluster(client, subjects.cluster_name);
  subjects.user = UserName(users / 2);
  subjects.group = FillDirectory(site, client, users);
  ReportSpend(client, users);
  site.devices.resize(devices);
  site.InParallel(devices, [&site](support::HttpClient& own, std::size_t i) {
    site.devices[i] = EnrollFor(own, UserName(i / 2));
    SendHostReport(own, site.devices[i]);
  });
  subjects.device = site.devices[users].id;
  std::size_t clusters = 0;
  JournalSize size = SizeOfJournal(client);
  subjects.tx_before_clusters = size.tx;
  for (; size.records < records; size = SizeOfJournal(client)) {
    // A cluster makes at most three records.
    const std::size_t more = (records - size.records + 2) / 3;
    site.InParallel(more, [clusters](support::HttpClient& own, std::size_t i) {
      CreateCluster(own, absl::StrFormat("cluster-%d", clusters + i));
    });
    clusters += more;
  }
  subjects.reports_head = size.reports_head;
  subjects.last_tx = size.tx;
  absl::PrintF("%s records, %s devices, %s users and %s clusters, written in %s\n\n",
               WithCommas(size.records), WithCommas(devices), WithCommas(users),
               WithCommas(clusters + 1), TimeText(MicrosSince(began)));
  return subjects;
}

}  // namespace bench
