// What Halos' verifier demands of a signed audit.

#include "api/identity/base64.h"
#include "api/identity/ed25519.h"
#include "tests/control_plane/retention/fixture.h"

namespace plane {
namespace {

class SignedEntriesTest : public RetentionPlane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags["audit-signing-key-file"] = Write("audit.pem", PrivateKeyPem("audit"));
    flags["audit-checkpoint-interval"] = "100ms";
    Write("audit.pub", key.PublicPem());
  }

  // Returns the entries of exactly this action.
  std::vector<Answer> EntriesOf(const std::string& action) {
    const Answer page = a().Get("/api/v1/audit?action=" + action);
    std::vector<Answer> entries;
    for (const api::JsonValue& entry : page.json.at("entries").as_array()) {
      entries.push_back({{}, entry});
    }
    std::erase_if(entries, [&](const Answer& entry) { return entry.At("/action") != action; });
    return entries;
  }

  Answer Erase() {
    const std::string order = R"({"user":"dan@example.com","reason":"ticket 1"})";
    const std::string id = a().Post("/api/v1/users/erase", order).At("/id");
    EXPECT_EQ(b().Post("/api/v1/users/erase/" + id + "/confirm", order, As(kCarol)).status / 100,
              2);
    return EntriesOf("subject.erase").at(0);
  }

  void ExpectSigned(const Answer& entry, const std::string& domain, const std::string& rest) {
    const Answer checkpoint = EntriesOf("audit.checkpoint").at(0);
    for (const std::string name : {"log", "since", "alg", "keyId"}) {
      EXPECT_EQ(entry.At("/details/" + name), checkpoint.At("/details/" + name));
    }
    const std::string text =
        domain + "\n" + entry.At("/details/log") + "\n" + entry.At("/details/since") + "\n" + rest;
    EXPECT_TRUE(key.Verifies(text, api::DecodeBase64(entry.At("/details/sig")).value_or("")));
  }

  void ExpectVerified() {
    EXPECT_THAT(Shell("halo audit verify $STORE --public-key-file audit.pub"),
                testing::StartsWith("0 "));
  }

  const api::Ed25519Key key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("audit")));
};
ON_STORES(SignedEntriesTest, "Postgres");

TEST_P(SignedEntriesTest, ACheckpointNamesARecentEntryUnderLoad) {
  Open();
  Start();
  // Only some checkpoints have an append between their verification and their commit.
  for (std::size_t count = 1; count <= 10; ++count) {
    ASSERT_TRUE(Eventually([&] {
      for (int i = 0; i < 4; ++i) {
        AppendAged(255, {});
      }
      return EntriesOf("audit.checkpoint").size() >= count;
    }));
  }
  const std::vector<Answer> checkpoints = EntriesOf("audit.checkpoint");
  for (const Answer& entry : checkpoints) {
    EXPECT_LT(std::stoi(entry.At("/seq")) - std::stoi(entry.At("/details/seq")), 256);
    EXPECT_EQ(entry.At("/details/since"), checkpoints.front().At("/seq"));
  }
  ExpectVerified();
}

TEST_P(SignedEntriesTest, CutsAndErasuresAreSigned) {
  Open();
  AppendAged(5, kRetentionOverdue);
  AppendAged(1, {});
  Close();
  flags["retention-audit"] = "720h";
  flags["retention-interval"] = "100ms";
  Start();
  ASSERT_TRUE(Eventually([&] { return !EntriesOf("audit.retention").empty(); }));
  const Answer cut = EntriesOf("audit.retention").at(0);
  ExpectSigned(cut, "halos.audit.retention.v3",
               "5\n" + cut.At("/details/throughHash") + "\n" + cut.At("/details/cutoff") + "\n" +
                   cut.At("/time"));
  const Answer erasure = Erase();
  ExpectSigned(erasure, "halos.audit.erase.v3", erasure.At("/details/subject") + "\n");
  ExpectVerified();
}

TEST_P(SignedEntriesTest, AnErasureNeedsNoCheckpointBeforeIt) {
  flags["audit-checkpoint-interval"] = "24h";
  StartTwo();
  EXPECT_EQ(Erase().At("/actor"), kCarol);
}

}  // namespace
}  // namespace plane
