#include "bench/floors/etcd.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/http_client.h"

namespace bench {

Etcd::Etcd() : directory_(OrDie(support::PrivateDirectory::Make())) {
  process_ = OrDie(support::Process::Start(
      {.argv = {"etcd", "--data-dir=" + directory_->path() + "/data",
                "--listen-client-urls=" + url(), "--advertise-client-urls=" + url(),
                "--listen-peer-urls=" + peers_.url(),
                "--initial-advertise-peer-urls=" + peers_.url(),
                "--initial-cluster=default=" + peers_.url()}}));
  OrDie(process_->WaitForErrorLine("ready to serve client requests", StepDeadline()));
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
