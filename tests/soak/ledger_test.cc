#include "tests/soak/ledger.h"

#include <gmock/gmock.h>

#include "engine/base/status_message.h"

namespace soak {
namespace {

class SoakLedgerTest : public testing::Test {
 protected:
  static constexpr std::size_t kKill = 0;
  static constexpr std::size_t kDevice = 1;

  // These two return the ledger's objection, which is empty if it has none.
  std::string Says(int replica, std::size_t denial, Verdict verdict, int second = 0) {
    return engine::MessageOf(
        ledger.Answer(ledger.Ask(replica, denial), verdict, std::chrono::seconds(second)));
  }
  std::string Audits(const std::vector<AuditLine>& entries) const {
    return engine::MessageOf(ledger.CheckAudit(entries));
  }

  const AuditLine kill{kRecoveryActor, {kKillAction, "a"}};
  const AuditLine device{kRecoveryActor, {kDeviceAction, "b"}};
  Ledger ledger{{kill.what, device.what}};
};

TEST_F(SoakLedgerTest, AReplicaThatHadSeenADenialMayOnlyDenyOrBeUnavailable) {
  EXPECT_EQ(Says(0, kKill, Verdict::kDenies), "");
  ledger.Lose();
  EXPECT_EQ(Says(0, kKill, Verdict::kUnavailable), "");
  EXPECT_EQ(Says(0, kKill, Verdict::kAccepts),
            "replica-0 answered without the denial `toggle.kill a`, although it had seen it");
  EXPECT_EQ(Says(0, kDevice, Verdict::kAccepts), "");
}

TEST_F(SoakLedgerTest, OtherReplicasMayAcceptUntilTheDenialIsBack) {
  EXPECT_EQ(Says(0, kKill, Verdict::kDenies), "");
  const Ledger::Question before_loss = ledger.Ask(0, kKill);
  ledger.Lose();
  EXPECT_TRUE(ledger.Answer(before_loss, Verdict::kDenies, {}).ok());
  EXPECT_EQ(Says(1, kKill, Verdict::kAccepts), "");
  const Ledger::Question overlapping = ledger.Ask(2, kKill);
  EXPECT_EQ(Says(0, kKill, Verdict::kDenies), "");
  EXPECT_TRUE(ledger.Answer(overlapping, Verdict::kAccepts, {}).ok());
  EXPECT_THAT(Says(1, kKill, Verdict::kAccepts), testing::HasSubstr("in force again on another"));
  EXPECT_EQ(ledger.counts().accepted, 2);
  EXPECT_EQ(ledger.counts().denied, 1);
}

TEST_F(SoakLedgerTest, DenialsHoldFromTheFirstAnswerWithTheLastOfThem) {
  Says(0, kDevice, Verdict::kDenies, 1);
  ledger.Lose();
  Says(0, kKill, Verdict::kDenies, 2);
  Says(0, kDevice, Verdict::kUnavailable, 3);
  EXPECT_FALSE(ledger.HoldsSince(0).has_value());
  Says(0, kDevice, Verdict::kDenies, 4);
  Says(0, kKill, Verdict::kDenies, 5);
  EXPECT_TRUE(ledger.HoldsSince(0) == std::chrono::seconds(4));
  EXPECT_FALSE(ledger.HoldsSince(1).has_value());
}

TEST_F(SoakLedgerTest, EachDenialIsLostAndCommittedAgainOnce) {
  using testing::HasSubstr;
  const AuditLine other{kRecoveryActor, {kSessionAction, "c"}};
  const AuditLine ordinary{"operator", other.what};
  const AuditLine loss{kRecoveryActor, {"history.lost", ""}};
  EXPECT_EQ(Audits({loss, kill, other, ordinary, ordinary, device}), "");
  EXPECT_THAT(Audits({loss, kill}), HasSubstr("no entry by halo-recovery for `device.revoke b`"));
  EXPECT_THAT(Audits({loss, kill, device, kill}), HasSubstr("kill a` was committed again twice"));
  EXPECT_THAT(Audits({loss, kill, device, other, other}), HasSubstr("twice"));
  EXPECT_THAT(Audits({{"operator", kill.what}, loss, kill, device}), HasSubstr("have been lost"));
  EXPECT_THAT(Audits({kill, device}), HasSubstr("0 entries history.lost"));
}

TEST_F(SoakLedgerTest, EachRepeatedDenialHasAnAuthor) {
  const std::vector<AuditLine> lost = {{"operator", kill.what}, {"c", {"logout", ""}}};
  EXPECT_TRUE(CheckAuthors(lost, {kill, {kRecoveryActor, {kSessionAction, "c"}}}).ok());
  EXPECT_TRUE(CheckAuthors(lost, {{"operator", device.what}}).ok());
  EXPECT_TRUE(CheckAuthors(lost, {{kRecoveryActor, {"recovery.confirm", ""}}}).ok());
  EXPECT_FALSE(CheckAuthors(lost, {{kRecoveryActor, {kSessionAction, "d"}}}).ok());
  EXPECT_EQ(engine::MessageOf(CheckAuthors(lost, {kill, device})),
            "the recovery has `device.revoke b`, which nobody asked for");
}

}  // namespace
}  // namespace soak
