#include "bench/floors/etcd.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/http_client.h"

namespace bench {

Etcd::Etcd(std::size_t members)
    : directory_(OrDie(support::PrivateDirectory::Make())), members_(members) {
  std::string cluster;
  for (std::size_t i = 0; i < members; ++i) {
    cluster += absl::StrFormat("%sm%d=%s", i == 0 ? "" : ",", i, members_[i].advertised.url());
  }
  for (std::size_t i = 0; i < members; ++i) {
    Member& member = members_[i];
    member.proxy.emplace(Endpoint::Loopback(member.advertised.port()),
                         Endpoint::Loopback(member.peers.port()));
    member.process = OrDie(support::Process::Start(
        {.argv = {"etcd", absl::StrFormat("--name=m%d", i),
                  absl::StrFormat("--data-dir=%s/m%d", directory_->path(), i),
                  "--listen-client-urls=" + url(i), "--advertise-client-urls=" + url(i),
                  "--listen-peer-urls=" + member.peers.url(),
                  "--initial-advertise-peer-urls=" + member.advertised.url(),
                  "--initial-cluster=" + cluster}}));
  }
  for (const Member& member : members_) {
    OrDie(member.process->WaitForErrorLine("ready to serve client requests", StepDeadline()));
  }
  ENGINE_CHECK(CountKeys() == 0);
}

// Keys are in base64 too, and any twelve digits are that.
std::string Etcd::PutRequest(const std::string& value) {
  return absl::StrFormat(
      R"(wrk.format('POST', '/v3/kv/put', nil, string.format('{"key":"%%012d","value":"%s"}', n)))",
      absl::Base64Escape(value));
}

std::size_t Etcd::CountKeys(const std::string& prefix) const {
  return NumberInRange(prefix, "count");
}

// An empty store has the revision 1.
std::size_t Etcd::CountWrites() const {
  return NumberInRange("", "revision") - 1;
}

std::size_t Etcd::NumberInRange(const std::string& prefix, const std::string& field) const {
  const support::HttpResponse range = OrDie(support::HttpClient(url()).Post(
      "/v3/kv/range",
      absl::StrFormat(R"({"key":"%s","range_end":"%s","count_only":true})",
                      absl::Base64Escape(prefix + '\0'), absl::Base64Escape(prefix + '\xff'))));
  ENGINE_CHECK(range.status == 200);
  const std::string name = absl::StrFormat(R"("%s":")", field);
  const std::size_t at = range.body.find(name);  // It is left out when it is zero.
  return at == std::string::npos ? 0 : std::stoul(range.body.substr(at + name.size()));
}

}  // namespace bench
