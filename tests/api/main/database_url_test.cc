#include "api/main/database_url.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

class DatabaseUrlTest : public testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) {
    return directory_->Write(name, text).value();
  }
  static absl::StatusOr<engine::postgres::Options> Read(const Environment& environment) {
    ASSIGN_OR_RETURN(const Settings settings, Settings::Load({}, environment));
    ASSIGN_OR_RETURN(const bool has_database, HasDatabase(settings));
    return has_database ? ReadDatabase(settings) : absl::InternalError("no database");
  }

 private:
  const std::unique_ptr<support::PrivateDirectory> directory_ =
      support::PrivateDirectory::Make().value();
};

TEST_F(DatabaseUrlTest, APasswordLosesOnlyItsLineEnding) {
  for (const std::string ending : {"", "\n", "\r\n"}) {
    ASSERT_OK_AND_ASSIGN(
        const auto options,
        Read({{"HYPERFLEET_DATABASE_PASSWORD_FILE", Write("password", " a b\t " + ending)}}));
    EXPECT_THAT(options.url, testing::EndsWith("password=' a b\t '"));
  }
}

TEST_F(DatabaseUrlTest, KeysNameFilesLikeTheVariables) {
  std::string yaml = "database:\n  port_file: " + Write("port", "6432 \n") + "\n";
  for (const std::string part : {"host", "name", "username", "password"}) {
    yaml += "  " + part + "_file: " + Write(part, part + "\n") + "\n";
  }
  ASSERT_OK_AND_ASSIGN(const auto options, Read({{"HALO_CONFIG", Write("config", yaml)}}));
  EXPECT_EQ(
      options.url,
      "host='host' port=6432 dbname='name' user='username' sslmode='disable' password='password'");
  Write("port", "70000");
  EXPECT_THAT(Read({{"HALO_CONFIG", Write("config", yaml)}}),
              support::StatusIs(absl::StatusCode::kFailedPrecondition,
                                testing::HasSubstr("database.port_file")));
}

TEST_F(DatabaseUrlTest, AValueWinsOverAFileAndAVariableOverAKey) {
  const std::string file = Write("value", "file");
  ASSERT_OK_AND_ASSIGN(
      const auto options,
      Read({{"HALO_CONFIG",
             Write("config", "database: {host: key, name: key, name_file: " + file + "}")},
            {"HYPERFLEET_DATABASE_HOST_FILE", file},
            {"HYPERFLEET_DATABASE_USERNAME", "variable"},
            {"HYPERFLEET_DATABASE_USERNAME_FILE", file}}));
  EXPECT_THAT(options.url,
              testing::StartsWith("host='file' port=5432 dbname='key' user='variable'"));
}

TEST_F(DatabaseUrlTest, APasswordFileIsReadAgain) {
  ASSERT_OK_AND_ASSIGN(const auto options,
                       Read({{"HYPERFLEET_DATABASE_PASSWORD_FILE", Write("password", "old")}}));
  Write("password", "");
  EXPECT_FALSE(options.read_url().ok()) << "it is being rewritten";
  Write("password", "new");
  EXPECT_THAT(options.read_url().value_or(""), testing::EndsWith("password='new'"));
}

TEST_F(DatabaseUrlTest, APipeIsReadOnce) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const engine::Fd reading(ends[0]);
  ASSERT_EQ(write(engine::Fd(ends[1]).get(), "host=a", 6), 6);
  ASSERT_OK_AND_ASSIGN(
      const auto options,
      Read({{"HALO_DATABASE_URL_FILE", "/dev/fd/" + std::to_string(reading.get())}}));
  EXPECT_EQ(options.read_url().value_or(""), "host=a");
}

}  // namespace
}  // namespace api
