// `halo-server export` into a data directory of Halo or of Halos.

#include <filesystem>

#include "api/common/text_file.h"
#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

class ExportCommandTest : public Importing {
 protected:
  std::string Export(const std::vector<std::string>& more = {}) const {
    return Server("export", {"--to-data-dir", PathOf("out")}, more);
  }
  std::string Exported(const std::string& name) const {
    return Must(api::ReadTextFile(PathOf("out/" + name)));
  }
};
ON_BOTH_STORES(ExportCommandTest);

std::string MemberOf(const std::string& report, const char* name) {
  return api::CanonicalJson(api::ParseJson(report.substr(2)).value.value().at(name));
}

TEST_P(ExportCommandTest, ADataDirectoryGetsEveryRecordWithItsDigest) {
  WriteExample();
  const std::string imported = Import({"--output", "json"});
  EXPECT_THAT(Export({"--dry-run"}), StartsWith("0 would copy"));
  EXPECT_FALSE(std::filesystem::exists(PathOf("out")));
  const std::string exported = Export({"--output", "json"});
  EXPECT_EQ(MemberOf(exported, "digests"), MemberOf(imported, "digests"));
  EXPECT_EQ(Must(support::RunHalo({"journal", "streams", "--data-dir", PathOf("out")})).out,
            Halo({"journal", "streams"}));
  EXPECT_THAT(Export(), AllOf(StartsWith("1 "), HasSubstr("not empty")));
}

TEST_P(ExportCommandTest, TheFilesOfHalosImportToTheSameState) {
  WriteExample();
  const std::string imported = Import({"--output", "json"});
  EXPECT_THAT(Export({"--format", "jsonl", "--dry-run"}), StartsWith("0 would copy"));
  EXPECT_FALSE(std::filesystem::exists(PathOf("out")));
  ASSERT_THAT(Export({"--format", "jsonl"}), StartsWith("0 copied"));
  const std::string again = Outcome({{support::Program("halo-server"), "import", "--from-data-dir",
                                      PathOf("out"), "--dry-run", "--output", "json"}});
  for (const char* member : {"copied", "head", "digests"}) {
    EXPECT_EQ(MemberOf(again, member), MemberOf(imported, member));
  }
  EXPECT_THAT(Exported("audit.jsonl"),
              testing::EndsWith(Must(api::ReadTextFile(PathOf("source/audit.jsonl")))));
  EXPECT_THAT(Export({"--format", "jsonl"}), HasSubstr("has files"));
}

TEST_P(ExportCommandTest, KillsAndRevocationsGoBackToHalos) {
  Start();
  const Device device = Enroll();
  ASSERT_LT(a().Post("/api/v1/devices/" + device.id + "/revoke").status, 300);
  ASSERT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"slow"})").Said(), "200");
  ASSERT_EQ(
      a().Post("/api/hyperfleet/v1/channels", R"({"kind":"Channel","name":"c","spec":{}})").status,
      201);
  const std::string head = a().Get("/api/v1/audit").At("/head");
  Must(a().server->Stop());
  EXPECT_THAT(
      Export({"--format", "jsonl"}),
      AllOf(StartsWith("0 "), HasSubstr("left out 1 resources"), HasSubstr("head " + head)));
  EXPECT_THAT(Exported("devices.jsonl"),
              AllOf(HasSubstr(device.id), HasSubstr(R"("revoked":true)")));
  EXPECT_THAT(Exported("killswitch.jsonl"),
              HasSubstr(R"("experiment":"opus-canary","killed":true,"reason":"slow")"));
}

TEST_P(ExportCommandTest, AStoreOfANewerReleaseIsRefused) {
  WriteExample();
  ASSERT_THAT(Import(), StartsWith("0 "));
  constexpr char kRename[] = "update halo_streams set name = 'novel' where stream_id = 2";
  if (GetParam() == "Files") {
    Must(support::RunProcess({{"sqlite3", store->data_dir() + "/halo.db", kRename}},
                             engine::Deadline::Infinite()));
  } else {
    Must(support::Sql(store->owner_url(), kRename));
  }
  EXPECT_THAT(Export(), AllOf(StartsWith("1 "), HasSubstr("novel")));
  EXPECT_FALSE(std::filesystem::exists(PathOf("out")));
}

TEST_P(ExportCommandTest, WrongUseIsRefused) {
  for (const std::string& outcome :
       {Server("export", {}, {}), Export({"--to-hyperfleet-url-file", "f"})}) {
    EXPECT_THAT(outcome, AllOf(StartsWith("2 "), HasSubstr("usage: halo-server export")));
  }
}

}  // namespace
}  // namespace plane
