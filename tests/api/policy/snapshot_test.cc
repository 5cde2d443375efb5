#include "api/policy/snapshot.h"

#include <absl/strings/str_format.h>

#include "api/policy/assign.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/api/policy/fixture.h"

namespace api::policy {
namespace {

using PolicySnapshotTest = PolicyTest;

std::string Envelope(const std::string& hashed, const std::string& org) {
  return absl::StrFormat(R"({"version":"halos.dev/snapshot/v1","digest":"sha256:%s","org":%s})",
                         engine::ToHex(engine::Sha256Of(hashed)), org);
}

TEST_F(PolicySnapshotTest, TheDigestCoversTheCompactOrg) {
  Write("gateway.yaml", "");
  Write("base.yaml", "");
  const std::string org =
      R"({"Name":"acme","Identity":{},"SelfService":{},"Gateway":null,"Profiles":{},"Rings":[)"
      R"({"apiVersion":"halos.dev/v1","kind":"Ring","name":"ga","order":9,"profile":"base",)"
      R"("membership":{"default":true}}],"Experiments":[]})";
  EXPECT_EQ(WriteSnapshot(Loaded()), Envelope(org, org));
  for (const std::string& text : {org, Envelope(org, org)}) {
    const auto read = ReadSnapshot(text).value();
    EXPECT_EQ(read->digest, Loaded().digest);
    EXPECT_EQ(RingOf(*read, "alice", {})->name, "ga");
  }
}

TEST_F(PolicySnapshotTest, OtherWritersMayEscapeIndentAndAddFields) {
  const auto read =
      ReadSnapshot(Envelope(R"({"Name":"a \u0026 \"}\\","Rings":null,"New":[1.0]})",
                            R"( { "Name": "a \u0026 \"}\\", "Rings": null, "New": [ 1.0 ] } )"));
  EXPECT_EQ(read.value()->org, "a & \"}\\");
}

TEST_F(PolicySnapshotTest, DamagedSnapshotsAreRefused) {
  const std::string edited = Envelope(R"({"Name":"a"})", R"({"Name":"b"})");
  for (const Row& row : {Row{edited.c_str(), "digest does not match"},
                         {R"({"version":"v2"})", "unknown version"},
                         {R"({"Rings":[null]})", "null"},
                         {R"({"Profiles":{"a":null}})", "null"},
                         {R"({"Units":1})", "wrong type"},
                         {R"({"Rings":[{"order":"1"}]})", "order must be"},
                         {"[]", "with a Name"},
                         {"{", "snapshot: "}}) {
    EXPECT_THAT(ReadSnapshot(row.given).status().ToString(), HasSubstr(row.expected));
  }
}

}  // namespace
}  // namespace api::policy
