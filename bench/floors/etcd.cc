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

std::size_t Etcd::CountKeys() const {
  const support::HttpResponse all = OrDie(support::HttpClient(url()).Post(
      "/v3/kv/range", R"({"key":"AA==","range_end":"AA==","count_only":true})"));
  ENGINE_CHECK(all.status == 200);
  constexpr std::string_view kCount = R"("count":")";
  const std::size_t at = all.body.find(kCount);  // It is left out when it is zero.
  return at == std::string::npos ? 0 : std::stoul(all.body.substr(at + kCount.size()));
}

}  // namespace bench
