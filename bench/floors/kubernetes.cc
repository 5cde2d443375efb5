#include "bench/floors/kubernetes.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "bench/fleet/common.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/random.h"
#include "tests/support/certificate.h"
#include "tests/support/poll.h"

namespace bench {
namespace {

constexpr char kCustomClusters[] = "/apis/fleet.example/v1/clusters";
constexpr char kDefinitions[] = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
// Like Halo's side, it has no schema for the spec.
constexpr char kDefinition[] = R"({"metadata":{"name":"clusters.fleet.example"},"spec":{
    "group":"fleet.example","scope":"Cluster","names":{"kind":"Cluster","plural":"clusters"},
    "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{
        "type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}})";

}  // namespace

Kubernetes::Kubernetes(const std::string& program)
    : directory_(OrDie(support::PrivateDirectory::Make())),
      target_{.has_tls = true, .token = std::to_string(engine::SystemRandom().Below(1ULL << 63))} {
  const api::JsonValue cluster = api::ParseJson(FleetBodies().cluster()).value.value();
  name_ = api::TextAt(cluster, "name");
  body_ = absl::StrFormat(R"({"apiVersion":"fleet.example/v1","kind":"Cluster",)"
                          R"("metadata":{"name":"%s","labels":%s},"spec":%s})",
                          name_, api::CanonicalJson(api::ValueAt(cluster, "labels")),
                          api::CanonicalJson(api::ValueAt(cluster, "spec")));
  StartServers(program);
  WaitUntilServed("/readyz");
  ExpectStatus(CallOnce(target_, 0, {"POST", kDefinitions, kDefinition}), 201);
  WaitUntilServed(kCustomClusters);
  ExpectStatus(CallOnce({target_.ports, true}, 0, {"GET", kCustomClusters}), 401);
  // The servers delay creates during the first five seconds of a definition.
  Pause(std::chrono::seconds(5));
}

Kubernetes::~Kubernetes() {
  ENGINE_CHECK(etcd_.CountKeys("/registry/fleet.example/") == creates_);
}

// The group system:masters is exempt from the servers' rate limits.
void Kubernetes::StartServers(const std::string& program) {
  const support::Certificate pair = OrDie(support::MakeCertificate());
  OrDie(directory_->Write("certificate", pair.certificate));
  OrDie(directory_->Write("key", pair.key));
  OrDie(directory_->Write("tokens", target_.token + ",adapter,adapter,system:masters\n"));
  for (std::size_t i = 0; i < kFleetServers; ++i) {
    target_.ports.push_back(addresses_[i].port());
    servers_.push_back(OrDie(support::Process::Start(
        {.argv = {program, "--etcd-servers=" + etcd_.url(i), "--bind-address=127.0.0.1",
                  absl::StrFormat("--secure-port=%d", addresses_[i].port()),
                  "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                  "--tls-cert-file=certificate", "--tls-private-key-file=key",
                  "--token-auth-file=tokens", "--anonymous-auth=false",
                  "--service-account-issuer=https://issuer.example",
                  "--service-account-key-file=certificate",
                  "--service-account-signing-key-file=key",
                  "--service-cluster-ip-range=10.96.0.0/16"},
         .working_directory = directory_->path()})));
    OrDie(servers_.back()->WaitForErrorLine("Serving securely on", StepDeadline()));
  }
}

void Kubernetes::WaitUntilServed(const std::string& path) const {
  for (std::size_t i = 0; i < kFleetServers; ++i) {
    LoadReply reply;
    const auto is_served = [&] {
      reply = CallOnce(target_, i, {"GET", path});
      return reply.status == 200;
    };
    support::WaitFor(is_served, StepDeadline(), std::chrono::milliseconds(200));
    ExpectStatus(reply, 200);
  }
}

CallSource Kubernetes::Creates() {
  return [this](std::size_t) {
    return LoadCall{{"POST", kCustomClusters, WithName(body_, creates_++)}, Expecting(201)};
  };
}

CallSource Kubernetes::Reads() {
  return [this](std::size_t) {
    const std::string name = WithName(name_, reads_++ % creates_);
    return LoadCall{{"GET", absl::StrFormat("%s/%s", kCustomClusters, name)}, Expecting(200)};
  };
}

}  // namespace bench
