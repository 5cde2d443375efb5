// Which certificate authorities vouch for a database.

#include "engine/postgres/client/authorities.h"

#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>

#include "engine/postgres/admin/long_transaction.h"
#include "tests/engine/postgres/fixture.h"
#include "tests/support/certificate.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/reserved_address.h"

namespace engine::postgres::inline libhalo {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// A pooler on loopback has a certificate that vouches for itself. The home folder is empty.
class AuthoritiesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(home_, support::PrivateDirectory::Make(support::ServerUser()));
    ASSERT_OK_AND_ASSIGN(const support::Certificate pem, support::MakeCertificate());
    ASSERT_OK_AND_ASSIGN(certificate_, home_->Write("tls.crt", pem.certificate));
    ASSERT_OK_AND_ASSIGN(const std::string key, home_->Write("tls.key", pem.key));
    ASSERT_OK_AND_ASSIGN(
        pooler_, support::PgBouncer::Start(support::SharedCluster(),
                                           {.settings = {{"listen_addr", "127.0.0.1"},
                                                         {"client_tls_sslmode", "allow"},
                                                         {"client_tls_key_file", key},
                                                         {"client_tls_cert_file", certificate_}},
                                            .port = address_.port()}));
    Set("HOME", home_->path());
  }

  void TearDown() override {
    SetMachineAuthorityFile(nullptr);
    for (const auto& [name, value] : variables_) {
      value ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
    }
  }

  void Set(const std::string& name, const std::string& value) {
    const char* before = getenv(name.c_str());
    variables_.emplace(name, before == nullptr ? std::nullopt : std::optional<std::string>(before));
    setenv(name.c_str(), value.c_str(), 1);
  }

  std::string OtherAuthority() const {
    return home_->Write("other.crt", support::MakeCertificate().value().certificate).value();
  }

  absl::Status Connect(const std::string& keys) const {
    return ConnectForTool(OptionsFor("host=localhost hostaddr=127.0.0.1 user=postgres port=" +
                                     std::to_string(pooler_->port()) + " " + keys))
        .status();
  }

  const support::ReservedAddress address_;
  std::unique_ptr<support::PrivateDirectory> home_;
  std::string certificate_;
  std::unique_ptr<support::PgBouncer> pooler_;
  std::map<std::string, std::optional<std::string>> variables_;
};

TEST_F(AuthoritiesTest, TheMachinesAuthoritiesVouchUnlessTheUrlOrTheHomeFolderHasOne) {
  Set("SSL_CERT_FILE", certificate_);
  SetMachineAuthorityFile(certificate_.c_str());
  EXPECT_OK(Connect("sslmode=verify-full"));
  EXPECT_OK(Connect("sslmode=verify-full sslrootcert=system"));
  EXPECT_OK(Connect("sslrootcert=system"));
  EXPECT_FALSE(Connect("sslmode=verify-full host=other.invalid").ok());
  EXPECT_FALSE(Connect("sslmode=verify-ca").ok()) << "anybody can get a public certificate";
  EXPECT_FALSE(Connect("sslmode=verify-full sslrootcert=" + OtherAuthority()).ok());

  std::filesystem::create_directory(home_->path() + "/.postgresql");
  std::filesystem::copy(OtherAuthority(), home_->path() + "/.postgresql/root.crt");
  EXPECT_FALSE(Connect("sslmode=verify-full").ok());
  EXPECT_OK(Connect("sslmode=verify-full sslrootcert=system"));
}

TEST_F(AuthoritiesTest, AnUnknownAuthorityIsRefusedWithoutAdviceToStopVerifying) {
  for (const char* keys : {"sslmode=verify-full", "sslmode=verify-full sslrootcert=/absent"}) {
    EXPECT_THAT(Connect(keys).ToString(),
                AllOf(HasSubstr("sslrootcert=FILE"), Not(HasSubstr("change sslmode"))));
  }
  EXPECT_THAT(Connect("sslmode=verify-full").ToString(), HasSubstr("certificate verify failed"));
  EXPECT_OK(Connect("sslmode=verify-full sslrootcert=" + certificate_));
  EXPECT_OK(Connect("sslmode=require"));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
