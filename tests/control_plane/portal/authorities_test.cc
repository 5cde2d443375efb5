// Servers whose certificates come from a private authority.

#include "api/http_client/authorities.h"

#include <cstdlib>

#include "api/http_client/uplink.h"
#include "tests/control_plane/releases/docker_registry.h"

namespace plane {
namespace {

class PrivateAuthorityTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    Write("api/v1/devices", "[]");
    Write("trusted/README", "This folder has no hashed names.");
    Shell(PathOf(""), R"(for name in other own; do
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=$name \
        -addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.pem; done
      cp own.pem trusted; sed 2d own.pem > damaged.pem)");
    server_ =
        Must(support::Process::Start({.argv = {"openssl", "s_server", "-accept", "127.0.0.1:0",
                                               "-WWW", "-cert", "own.pem", "-key", "own.key"},
                                      .working_directory = PathOf("")}));
    const std::string line = Must(server_->WaitForLine("ACCEPT 127.0.0.1:", InAMinute()));
    url = "https://127.0.0.1" + line.substr(line.rfind(':'));
  }

  static engine::Deadline InAMinute() { return engine::Deadline::After(std::chrono::minutes(1)); }

  // Returns what `halo devices` says about that server.
  std::string ListWith(const std::string& file, const std::string& folders,
                       const std::string& ca_file = "") const {
    std::vector<std::string> argv = {support::Program("halo"), "devices", "--server", url};
    if (!ca_file.empty()) {
      argv.insert(argv.end(), {"--ca-file", ca_file});
    }
    const auto run = Must(support::RunProcess(
        {.argv = argv,
         .env = {"HALO_TOKEN=t", "SSL_CERT_FILE=" + file, "SSL_CERT_DIR=" + folders},
         .working_directory = PathOf("")},
        InAMinute()));
    return run.exit.code == 0 ? "trusted" : run.err;
  }

  std::string url;

 private:
  std::unique_ptr<support::Process> server_;
};
ON_STORES(PrivateAuthorityTest, "Files");

TEST_P(PrivateAuthorityTest, TheVariablesAndTheCaFileAddUp) {
  EXPECT_THAT(ListWith("other.pem", ""), HasSubstr("peer certificate"));
  EXPECT_EQ(ListWith("own.pem", ""), "trusted");
  EXPECT_EQ(ListWith("other.pem", "absent:trusted"), "trusted");
  EXPECT_EQ(ListWith("own.pem", "", "other.pem"), "trusted");
  EXPECT_EQ(ListWith("other.pem", "", "own.pem"), "trusted");
}

TEST_P(PrivateAuthorityTest, AFileThatCannotBeUsedIsNamed) {
  for (const std::string file : {"absent", "own.key", "damaged.pem"}) {
    EXPECT_THAT(ListWith(file, ""), testing::AllOf(HasSubstr("SSL_CERT_FILE"),
                                                   HasSubstr(file + " is missing, unreadable or")));
  }
  Shell(PathOf(""), "mkdir broken; cp damaged.pem broken");
  EXPECT_THAT(ListWith("", "broken"), HasSubstr("broken/damaged.pem is missing, unreadable or"));
  EXPECT_THAT(ListWith("", "absent"), HasSubstr("absent has no readable file"));
}

TEST_P(PrivateAuthorityTest, FilesAreReadAsPeopleSaveAndJoinThem) {
  for (const std::string command :
       {R"(sed 's/$/\r/' own.pem)", "echo '# Ours'; cat own.key own.pem; echo end",
        R"(cat other.pem; printf '\357\273\277'; cat own.pem)", "head -c -1 own.pem"}) {
    Shell(PathOf(""), "(" + command + ") > saved.pem");
    EXPECT_EQ(ListWith("saved.pem", ""), "trusted") << command;
    EXPECT_EQ(ListWith("", "", "saved.pem"), "trusted") << command;
  }
}

TEST_P(PrivateAuthorityTest, AnUnusableVariableLeavesTheOtherAuthoritiesInForce) {
  for (const char* file : {"absent", "own.key", "damaged.pem"}) {
    EXPECT_EQ(ListWith(file, "absent", "own.pem"), "trusted") << file;
    EXPECT_THAT(ListWith(file, "absent"), HasSubstr("peer certificate")) << file;
  }
  EXPECT_THAT(ListWith("own.pem", "", "absent"), HasSubstr("absent"));
}

TEST_P(PrivateAuthorityTest, TheConnectionOfASyslogSinkHeedsTheVariable) {
  api::Uplink uplink("", "", [] { return true; });
  const api::TransferRequest request = {.url = url, .body = "line"};
  EXPECT_FALSE(uplink.Write(request).ok());
  const std::string file = PathOf("own.pem");
  api::TrustAuthoritiesOf(
      [&file](std::string_view name) { return name == "SSL_CERT_FILE" ? file.c_str() : nullptr; });
  EXPECT_EQ(uplink.Write(request), absl::OkStatus());
  api::TrustAuthoritiesOf([](const char*) { return nullptr; });
}

}  // namespace
}  // namespace plane
