// The cut of the audit, and what reads the audit after it.

#include <filesystem>

#include "api/control/audit/export/signed_head.h"
#include "projections/all.h"
#include "projections/point_in_time.h"
#include "tests/control_plane/retention/fixture.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"

namespace plane {
namespace {

const api::RetentionOptions kCutAfterAMonth{.audit = kRetentionMonth};

// Returns the seqs of a page, or what is wrong with the chain.
std::string SeqsAfterCut(const Replica& replica, const std::string& query) {
  const Answer page = replica.Get("/api/v1/audit?" + query);
  std::string seqs = page.At("/verified") == "true" ? "" : page.body;
  for (int i = 0; i < page.Count("/entries"); ++i) {
    seqs += page.At("/entries/" + std::to_string(i) + "/seq") + " ";
  }
  return seqs;
}

class RetentionCutTest : public RetentionPlane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags = {{"log-level", "info"}};
    portal.clear();
    Open();
  }
};
ON_BOTH_STORES(RetentionCutTest);

TEST_P(RetentionCutTest, TheEntryComesFirstAndEveryReaderGoesOn) {
  AppendAged(5, kRetentionOverdue);
  engine::Follower lagging(projections::AuditProjections());
  Must(lagging.Replay(journal(), std::nullopt, engine::Deadline::Infinite()));
  AppendAged(1095, kRetentionOverdue);
  AppendAged(1100, std::chrono::days(29));
  AppendAged(1, kRetentionOverdue);  // A clock that was set back pulls nothing along.
  const projections::AuditCut expected = CutThrough(1100);
  ASSERT_EQ(Shell("halo journal export $STORE --stream audit --to 1100 --file old >&2").at(0), '0');

  Must(Sweep(kCutAfterAMonth));
  EXPECT_EQ(FirstKept(), 1101U);
  EXPECT_EQ(AuditFloor(), 0U);
  api::RetentionSweep interrupted(replica(), kCutAfterAMonth);
  Must(interrupted.Run([this] { return AuditFloor() == 0; }));
  EXPECT_THAT(Shell("halo audit verify $STORE"), HasSubstr("0 audit verified: entries 1001 to"));
  Must(Sweep(kCutAfterAMonth));
  ASSERT_EQ(AuditFloor(), 1101U);

  lagging.Deliver(Must(journal().ReadAfter(lagging.cursors(), engine::Deadline::Infinite())));
  Must(lagging.Refold(journal(), engine::Deadline::Infinite()));
  const engine::StreamView refolded = lagging.view()->streams.front();
  EXPECT_EQ(refolded.rebuilding, engine::Rebuilding::kRefolded);
  EXPECT_EQ(refolded.image->StateDigest(), AuditNow()->streams.front().image->StateDigest());
  const auto& index = static_cast<const projections::AuditTrail&>(*refolded.image).index();
  EXPECT_EQ(index.BlockStarts().front(), 1025U);
  Must(projections::LastTxAt(journal(), &index, Ago(std::chrono::days(35)),
                             engine::Deadline::Infinite()));
  Close();

  EXPECT_THAT(
      Shell("halo audit verify $STORE && halo journal verify $STORE && halo replay $STORE"),
      testing::AllOf(HasSubstr("0 audit verified: entries 1101 to 2202"),
                     HasSubstr("entry 2202 (audit.retention) cut the chain through seq 1100"),
                     HasSubstr("journal verified"), HasSubstr("replayed to")));
  EXPECT_THAT(Shell("halo audit verify $STORE --file old"),
              HasSubstr("0 audit verified: entries 1 to 2202"));
  EXPECT_THAT(Shell("head -n 1099 old > short; halo audit verify $STORE --file short"),
              HasSubstr("1 error: audit entry 1101: seq 1100 was expected"));
  EXPECT_THAT(Shell("halo audit verify $STORE --expect-head " + expected.through_hash),
              testing::AllOf(testing::StartsWith("1 "), HasSubstr("through seq 1100")));
  EXPECT_THAT(
      Shell("server serve $STORE --listen 127.0.0.1:0 --expect-head " + expected.through_hash),
      testing::AllOf(testing::StartsWith("1 "), HasSubstr("the cut through seq 1100")));
  EXPECT_THAT(Shell("halo replay $STORE --until 1"), HasSubstr("no longer available"));
  EXPECT_THAT(Shell("halo replay $STORE --until 1 --stream resources"), testing::StartsWith("0 "));

  // The refused start has left a snapshot. The first start is to replay, and the second to load
  // one.
  if (GetParam() == "Files") {
    std::filesystem::remove_all(store->data_dir() + "/snapshots");
  }
  for (int start = 0; start < (GetParam() == "Files" ? 2 : 1); ++start) {
    Start();
    const Answer newest = a().Get("/api/v1/audit?limit=1");
    EXPECT_EQ(newest.At("/first") + " " + newest.At("/total"), "1101 2202");
    EXPECT_EQ(newest.At("/entries/0/details/throughHash"), expected.through_hash);
    const std::string before = engine::FormatTimestamp(Ago(std::chrono::days(50)));
    for (const std::string& query :
         std::vector<std::string>{"since=0&limit=2", "since=" + before + "&limit=2", "until=1102",
                                  "until=1102&actor=ops", "since=7&limit=2&verb=kill"}) {
      EXPECT_EQ(SeqsAfterCut(a(), query), "1101 1102 ") << query;
    }
    EXPECT_EQ(SeqsAfterCut(a(), "until=" + before), "");
    EXPECT_EQ(a().server->process().Stderr().find("loaded a snapshot") != std::string::npos,
              start == 1);
    Must(a().server->Stop());
    a().server.reset();
  }
}

TEST_P(RetentionCutTest, ACutFurtherThanItsEntryFailsInTheServerAndTheCli) {
  AppendAged(8, kRetentionOverdue);
  AppendEntries({CutThrough(4).Draft()}, Ago({}));
  ASSERT_EQ(FirstKept(), 5U);
  RemoveRowsThrough(5);
  // A running replica does not cover it up with a cut of its own.
  EXPECT_TRUE(absl::IsDataLoss(Sweep(kCutAfterAMonth)));
  Close();
  const std::string finding = "the audit starts at seq 6, and no entry audit.retention";
  for (const std::string command : {"halo audit verify", "halo journal verify", "halo replay",
                                    "server export --to-data-dir copy"}) {
    EXPECT_THAT(Shell(command + " $STORE"),
                testing::AllOf(testing::StartsWith("1 "), HasSubstr(finding)));
  }
  Start();
  EXPECT_THAT(a().Get("/api/v1/audit").At("/verifyError"), HasSubstr(finding));
}

class RetentionLocalCutTest : public RetentionCutTest {
 protected:
  // Appends a checkpoint over the newest entry.
  void SignHead() {
    const engine::ViewPtr audit = AuditNow();
    const auto* trail = Must(engine::ImageIn<projections::AuditTrail>(*audit));
    const api::SignedHead head{"log", 1, trail->total(), trail->head(),
                               engine::FormatTimestamp(Ago({}))};
    const auto key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("audit")));
    Write("audit.pub", key.PublicPem());
    AppendEntries({Must(head.SignWith(key))}, Ago({}));
  }
};
ON_STORES(RetentionLocalCutTest, "Files");

TEST_P(RetentionLocalCutTest, ACutWithoutItsEntryFailsAlsoAfterAStartFromASnapshot) {
  AppendAged(8, kRetentionOverdue);
  Close();
  Start();
  Must(a().server->Stop());
  a().server.reset();
  Open();
  RemoveRowsThrough(3);
  Close();
  const std::string finding = "the audit starts at seq 4, and no entry audit.retention";
  ASSERT_THAT(Shell("halo audit verify $STORE"), HasSubstr("1 error: " + finding));
  Start();
  EXPECT_THAT(a().server->process().Stderr(), HasSubstr("loaded a snapshot"));
  // The server finds it before anybody asks.
  ASSERT_TRUE(support::WaitFor(
      [&] { return a().server->process().Stderr().find(finding) != std::string::npos; },
      engine::Deadline::After(std::chrono::seconds(10))));
  EXPECT_THAT(a().Get("/api/v1/audit").At("/verifyError"), HasSubstr(finding));
}

TEST_P(RetentionLocalCutTest, OnlyAnEntryThatKeepsTheRulesAccountsForALateStart) {
  AppendAged(3, kRetentionOverdue);
  const projections::AuditCut honest = CutThrough(2);
  const auto accounts = [&](const std::string& detail, const std::string& value) {
    engine::AuditDraft entry = honest.Draft();
    (detail == "actor" ? entry.actor : entry.details[detail]) = value;
    projections::AuditStart start;
    start.Take(3, Ago(kRetentionOverdue), {}, honest.through_hash);
    start.Take(9, Ago({}), entry, "");
    return start.Check().ok();
  };
  EXPECT_TRUE(accounts("through", "2"));
  EXPECT_TRUE(accounts("through", "3"));
  for (const char* through : {"1", "0", "9", "2x", ""}) {
    EXPECT_FALSE(accounts("through", through)) << through;
  }
  EXPECT_FALSE(accounts("throughHash", std::string(64, '0')));
  EXPECT_FALSE(accounts("actor", "ops"));
  EXPECT_TRUE(accounts("cutoff", engine::FormatTimestamp(Ago(kRetentionMonth))));
  EXPECT_FALSE(accounts("cutoff", engine::FormatTimestamp(Ago(std::chrono::hours(719)))));
}

TEST_P(RetentionLocalCutTest, AReplicaThatHasTheEntriesRefusesACutOfYoungOnes) {
  support::ExpectErrorLogs();
  AppendAged(1, std::chrono::days(1));
  AppendAged(2, kRetentionOverdue);
  AppendEntries({CutThrough(2).Draft()}, Ago({}));
  EXPECT_THAT(AuditNow()->streams.front().health.ToString(),
              HasSubstr("audit entry 4: it cuts entries that are later than its cutoff"));
  Close();
  EXPECT_THAT(Shell("halo journal export $STORE --stream audit --file copy >&2; "
                    "halo audit verify --file copy"),
              HasSubstr("audit entry 4: it cuts entries that are later than its cutoff"));
}

TEST_P(RetentionLocalCutTest, TheRowsStayUntilASignedHeadCoversTheCut) {
  api::RetentionOptions options = kCutAfterAMonth;
  options.signing_key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("audit")));
  AppendAged(5, kRetentionOverdue);
  SignHead();
  Must(Sweep(options));
  Must(Sweep(options));
  EXPECT_EQ(FirstKept(), 5U);  // The checkpoint names this entry.
  ASSERT_EQ(AuditFloor(), 0U);

  RemoveRowsThrough(2);
  const std::string verify = "halo audit verify $STORE --public-key-file audit.pub";
  EXPECT_THAT(Shell(verify), HasSubstr("1 error: audit entry 7 cuts the chain through seq 4, but "
                                       "no signed head covers it"));
  SignHead();
  Must(Sweep(options));
  EXPECT_THAT(Shell(verify), HasSubstr("0 audit verified: entries 5 to"));
}

TEST_P(RetentionLocalCutTest, BackupsAndExportsKeepTheCut) {
  AppendAged(5, kRetentionOverdue);
  AppendAged(2, {});
  Must(Sweep(kCutAfterAMonth));
  Must(Sweep(kCutAfterAMonth));
  Close();
  for (const std::string copy :
       {"mkdir to; halo backup $STORE to/halo.db", "server export $STORE --to-data-dir to",
        "server export $STORE --to-data-dir lines --format jsonl && "
        "server import --from-data-dir lines --data-dir to"}) {
    EXPECT_THAT(Shell("rm -rf to; " + copy + " && halo journal verify --data-dir to && " +
                      "halo audit verify --data-dir to"),
                testing::AllOf(testing::StartsWith("0 "), HasSubstr("verified: entries 6 to 8")));
  }
  EXPECT_THAT(Shell("halo audit verify --file lines/audit.jsonl"),
              HasSubstr("0 audit verified: entries 6 to 8"));
  EXPECT_THAT(Shell("sed 1d lines/audit.jsonl > less; halo audit verify --file less"),
              HasSubstr("1 error: the copy starts at seq 7"));
}

}  // namespace
}  // namespace plane
