#include "bench/load/halo_site.h"

#include <iostream>

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/verify.h"
#include "tests/support/certificate.h"
#include "tests/support/paths.h"
#include "tests/support/token_key.h"

namespace bench {
namespace {

constexpr char kOperatorToken[] = "4be07d19c3a85f62e9170cb4d8a36f25";

}  // namespace

HaloSite::HaloSite(HaloSiteOptions options, const support::PostgresCluster& postgres)
    : options_(std::move(options)),
      url_(OrDie(postgres.CreateDatabase("fleet"))),
      directory_(OrDie(support::PrivateDirectory::Make())) {
  constexpr char kRole[] = "halo_app";
  OrDie(postgres.CreateRole(kRole));
  OrDie(support::RunToSuccess({{options_.program, "migrate", "--new-store", "--grant-to", kRole,
                                "--database-url-file", OrDie(directory_->Write("owner", url_))}},
                              StepDeadline()));
  std::string url = support::WithRole(url_, kRole);
  if (options_.is_far) {
    pooler_ = OrDie(support::PgBouncer::Start(postgres, {.pool_size = kDefaultPoolSize}));
    url = delayed_.emplace(pooler_->Through(url)).url();
  }
  AddFileFlag("database-url-file", url);
  AddFileFlag("admin-token-file", absl::StrFormat("ops:%s\n", kOperatorToken));
  if (options_.is_secure) {
    Secure();
  } else if (!options_.team.empty()) {
    AddFileFlag("config",
                "server: {jwt: {enabled: false}, tenant: {enabled: true, system_header: X-System,"
                " dimensions: [{header: X-Team, key: team, required: true}]}}\n");
    flags_.emplace_back("--trusted-proxy-cidrs=127.0.0.1");
    target_.headers = {{"X-Team", options_.team}};
  } else {
    flags_.emplace_back("--server-jwt-enabled=false");
  }
}

HaloSite::~HaloSite() {
  replicas_.clear();
  pooler_.reset();
  OrDie(fleet_.CheckStored(url_));
  if (options_.program == support::Program("halo-server")) {
    VerifyJournal(url_, fleet_.clusters());
  }
  if (fleet_.dropped_reports() > 0) {
    std::cerr << options_.program << " answered " << fleet_.dropped_reports()
              << " reports with 204; they do not count\n";
  }
  // Autovacuum would otherwise work on these tables during later measurements.
  OrDie(support::Sql(url_, "set client_min_messages = warning; drop schema public cascade"));
}

void HaloSite::AddFileFlag(const std::string& name, const std::string& text) {
  flags_.insert(flags_.end(), {"--" + name, OrDie(directory_->Write(name, text))});
}

void HaloSite::Secure() {
  const support::Certificate certificate = OrDie(support::MakeCertificate());
  flags_.emplace_back("--server-https-enabled=true");
  AddFileFlag("server-https-cert-file", certificate.certificate);
  AddFileFlag("server-https-key-file", certificate.key);
  const auto key = support::TokenKey::Make("RS256", "fleet");
  AddFileFlag("config",
              absl::StrFormat("server: {jwt: {configs: [{issuer_url: 'https://issuer.example',"
                              " jwk_cert_file: '%s', audience: halo}]}}\n",
                              OrDie(directory_->Write("keys", support::KeySetText({&key})))));
  target_.has_tls = true;
  target_.token = key.Token(R"({"iss":"https://issuer.example","aud":"halo","exp":4102444800,)"
                            R"("email":"adapter@fleet.example"})");
}

void HaloSite::AddReplicas(std::size_t count, const std::vector<std::string>& wrapper) {
  for (std::size_t i = 0; i < count; ++i) {
    Replica& replica = replicas_.emplace_back();
    std::vector<std::string> argv = wrapper;
    argv.insert(argv.end(), {options_.program, "serve", "--listen", replica.address.text()});
    argv.insert(argv.end(), flags_.begin(), flags_.end());
    argv.insert(argv.end(), options_.flags.begin(), options_.flags.end());
    replica.process = OrDie(support::Process::Start({argv}));
    OrDie(replica.process->WaitForLine("listening on ", StepDeadline()));
    target_.ports.push_back(replica.address.port());
  }
  Settle();
  if (options_.is_secure) {
    ExpectStatus(CallOnce({target_.ports, true}, 0, {"GET", support::kClusters}), 401);
  }
}

void HaloSite::RemoveLastReplica() {
  replicas_.pop_back();
  target_.ports.pop_back();
}

LoadReply HaloSite::CallAsOperator(std::size_t index, const support::HttpRequest& request) const {
  return CallOnce({target_.ports, target_.has_tls, kOperatorToken}, index, request);
}

void HaloSite::Settle() const {
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    ExpectStatus(CallOnce(target_, i, {"GET", std::string(support::kClusters) + "?size=1"}), 200);
  }
  OrDie(support::Sql(url_, "checkpoint"));
}

}  // namespace bench
