// The removal of devices, reports and requests.

#include "api/control/devices/handlers.h"
#include "api/control/devices/sighting_writer.h"
#include "engine/compaction/compactor.h"
#include "projections/all.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"
#include "projections/removals.h"
#include "tests/control_plane/retention/fixture.h"

namespace plane {
namespace {

class RetentionSweepTest : public RetentionPlane {
 protected:
  static constexpr std::chrono::hours kHour{1};

  void SetUp() override {
    Plane::SetUp();
    Open();
  }

  template <class Image>
  const Image& Now() {
    views_.push_back(replica().main().Last());
    return *Must(engine::ImageIn<Image>(*views_.back()));
  }

  void RevokeNow(const std::string& id) {
    Put([&](const engine::DecideContext& context, auto& records) {
      const auto& devices = **engine::ImageIn<projections::Devices>(context.view);
      records =
          ProposeRevocation(devices, devices.Find(id)->table(), "ops", context.footprint).records;
    });
  }

  void PutRequest(const std::string& id, const std::string& status, engine::Duration age) {
    projections::AccessRequest request{id, kAlice, kAlice, "model", "large", ""};
    request.status = status;
    request.created_at = Ago(kRetentionOverdue);
    request.decided_at = request.is_pending() ? engine::Timestamp() : Ago(age);
    Put([&](const auto& context, auto& records) {
      records.push_back(Now<projections::Requests>().Draft(request, context.footprint));
    });
  }

  // Returns the ids of the devices, the hosts and the requests.
  std::string Kept() {
    std::string text;
    for (const auto* device : Now<projections::Devices>().All()) {
      text += device->id()->str() + " ";
    }
    for (const auto* report : Now<projections::Reports>().Newest()) {
      text += report->host()->str() + " ";
    }
    for (const auto* request : Now<projections::Requests>().NewestFirst(std::nullopt)) {
      text += request->id()->str() + " ";
    }
    return text;
  }

  // Compacts in steps of one row, and checks after each that a replay gives the served state.
  void ExpectEqualReplaysWhileCompacting(engine::StreamId stream) {
    const engine::StreamView served = *replica().main().Last()->Find(stream);
    engine::Compactor compactor(journal(), {.retentions = {}});
    for (engine::Position floor{1}; floor < served.position; floor = Next(floor)) {
      Must(compactor.RaiseTo(stream, floor, std::chrono::seconds(30)));
      engine::Follower follower(projections::MainProjections());
      Must(follower.Replay(journal(), std::nullopt, engine::Deadline::Infinite()));
      const engine::StreamView replayed = *follower.view()->Find(stream);
      Must(replayed.health);
      EXPECT_EQ(replayed.image->StateDigest(), served.image->StateDigest()) << Raw(floor);
    }
  }

  const api::RetentionOptions all{.devices = kHour, .fleet_reports = kHour, .requests = kHour};

 private:
  std::vector<engine::ViewPtr> views_;
};
ON_STORES(RetentionSweepTest, "Files");

TEST_P(RetentionSweepTest, RemovesWhatIsDueAndNothingElse) {
  for (const char* id : {"live", "revoked-early", "revoked-late"}) {
    PutDevice(id, Ago(-kRetentionMonth));
  }
  RevokeNow("revoked-early");
  clock.Advance(2 * kHour);
  RevokeNow("revoked-late");
  PutDevice("expired-early", Ago(kHour));
  PutDevice("expired-late", Ago(kHour - std::chrono::microseconds(1)));
  PutReports({"device:expired-early", "device:live", "host:a/b", "host:back"}, Ago(3 * kHour));
  PutReports({"device:expired-early", "host:a/b"}, Ago(2 * kHour));
  PutReports({"device:revoked-early", "host:back"}, Ago({}));
  PutRequest("approved", "approved", 2 * kHour);
  PutRequest("denied-late", "denied", {});
  PutRequest("pending", "pending", {});
  PutRequest("with-effect", "denied", 2 * kHour);
  Put([&](const auto& context, auto& records) {
    records.push_back(
        Now<projections::Effects>().Draft({"e", "request.approve", "with-effect"}, context));
  });
  const std::string before = Kept();
  Must(Sweep({}));
  ASSERT_EQ(Kept(), before);

  Must(Sweep(all));
  EXPECT_EQ(Kept(), "expired-late live revoked-late host:back denied-late pending with-effect ");
  EXPECT_FALSE(Now<projections::Devices>().IsRevoked("revoked-early"));
  Must(Sweep(all));
  EXPECT_THAT(Shell("halo journal cat $STORE --stream audit"),
              testing::AllOf(HasSubstr(R"("action":"retention.sweep")"),
                             HasSubstr(R"("devices":"2","fleetReports":"2")"),
                             HasSubstr(R"("requests":"1")")));
  EXPECT_THAT(Shell("halo audit verify $STORE"), HasSubstr("0 audit verified: 1 entries"));

  PutReports({"host:a/b"}, Ago({}));
  EXPECT_EQ(Now<projections::Reports>().Find("host:a/b")->table().number(), 0U);
  ExpectEqualReplaysWhileCompacting(schemas::kReportsStream);
  ExpectEqualReplaysWhileCompacting(schemas::kDevicesStream);
}

TEST_P(RetentionSweepTest, ATransactionHasAtMostAThousandTombstones) {
  std::vector<std::string> hosts;
  hosts.reserve(25);
  for (int i = 0; i < 25; ++i) {
    hosts.push_back("host:" + std::to_string(i));
  }
  for (int report = 0; report < 52; ++report) {
    PutReports(hosts, Ago(2 * kHour));
  }
  Must(Sweep(all));
  EXPECT_EQ(Kept(), "");
  std::map<engine::Tx, int> tombstones;
  for (const engine::Record& row : Must(journal().ReadStream(
           schemas::kReportsStream, engine::Position{1301}, 2000, engine::Deadline::Infinite()))) {
    ++tombstones[row.tx];
  }
  EXPECT_THAT(tombstones,
              testing::ElementsAre(testing::Pair(testing::_, 950), testing::Pair(testing::_, 300)));
}

TEST_P(RetentionSweepTest, AReportOrSightingInFlightBringsNothingBack) {
  PutDevice("gone", Ago(2 * kHour));
  PutDevice("live", Ago(-kHour));
  const projections::Devices& admitted = Now<projections::Devices>();
  api::RequestParts parts;
  parts.body = R"({"hostname":"laptop"})";
  api::Call call{std::make_shared<api::Request>(parts), {}};
  call.caller.device = "gone";
  const auto report = std::get<api::Mutation>(api::PrepareHostReport(call));

  // Neither may share a batch with the removal, whichever comes first.
  const engine::ViewPtr view = replica().main().Last();
  engine::Footprint of_removal;
  engine::Footprint of_report;
  engine::Footprint of_sighting;
  std::vector<engine::RecordDraft> unused;
  Must(projections::DraftDeviceRemoval({*view, Ago({}), of_removal}, "gone", unused));
  Must(report(call, {*view, Ago({}), of_report}));
  DraftSighting(Now<projections::Sightings>(), "gone", Ago({}), of_sighting);
  for (const engine::Footprint& other : {of_report, of_sighting}) {
    engine::ChangedFacts by_removal;
    by_removal.Add(of_removal);
    engine::ChangedFacts by_other;
    by_other.Add(other);
    EXPECT_TRUE(by_removal.Touch(other) && by_other.Touch(of_removal));
  }

  Must(Sweep(all));
  int status = 0;
  Put([&](const auto& context, auto& records) {
    api::Decision decision = *report(call, context);
    status = decision.response.status;
    records = std::move(decision.proposal.records);
  });
  EXPECT_EQ(status, 401);
  api::SightingWriter writer(replica());
  writer.Note(*admitted.Find("gone"), Ago({}));
  writer.Note(*admitted.Find("live"), Ago({}));
  ASSERT_TRUE(Eventually([&] { return Now<projections::Sightings>().LastOf("live").has_value(); }));
  EXPECT_FALSE(Now<projections::Sightings>().LastOf("gone").has_value());
  EXPECT_EQ(Kept(), "live ");
}

TEST_P(RetentionSweepTest, KeepsAHostThatReportsDuringTheSweep) {
  PutReports({"host:back"}, Ago(2 * kHour));
  Must(api::RetentionSweep(replica(), all).Run([this] {
    PutReports({"host:back"}, Ago({}));
    return true;
  }));
  EXPECT_EQ(Kept(), "host:back ");
}

TEST_P(RetentionSweepTest, KeepsAuditEntriesThatWereDatedByAClockThatWasBehind) {
  AppendAged(3, kRetentionOverdue);
  AppendAged(2, std::chrono::days(730));
  AppendAged(2, {});
  for (int sweep = 0; sweep < 3; ++sweep) {
    Must(Sweep({.audit = kRetentionMonth}));
    ASSERT_EQ(FirstKept(), 3U);
  }
  clock.Advance(kRetentionOverdue);
  Must(Sweep({.audit = kRetentionMonth}));
  EXPECT_EQ(FirstKept(), 8U);
}

TEST_P(RetentionSweepTest, KeepsTheRowsOfACutThatIsDatedInTheFuture) {
  AppendAged(3, {});
  projections::AuditCut cut = CutThrough(2);
  cut.cutoff = Ago(std::chrono::days(-700));
  AppendEntries({cut.Draft()}, Ago(std::chrono::days(-730)));
  EXPECT_THAT(Sweep({.audit = kRetentionMonth}).ToString(), HasSubstr("dated in the future"));
  EXPECT_EQ(AuditFloor(), 0U);
}

}  // namespace
}  // namespace plane
