#include "projections/statuses/renewal.h"

#include <map>

#include "schemas/json.h"
#include "tests/projections/statuses/reports.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace projections {
namespace {

// Each request goes to a store with renewals and to one without.
class RenewalTest : public testing::Test {
 protected:
  RenewalTest() : id_(renewing_.Add("Cluster", "one")) {
    whole_.Add("Cluster", "one");
    renewing_.AllowRenewals();
  }

  // Returns the bytes of the payloads that the report has stored.
  std::size_t Send(const std::string& adapter, const char* data = "{}",
                   schemas::ConditionStatus available = schemas::ConditionStatus::kTrue) {
    whole_.Pass(10'000'000);
    renewing_.Pass(10'000'000);
    ReportRequest request = Report(whole_, id_, adapter, 1, available);
    request.data = data;
    const Judgement judgement = renewing_.Do(request);
    EXPECT_EQ(judgement.document, whole_.Do(request).document);
    EXPECT_EQ(renewing_.statuses()->StateDigest(), whole_.statuses()->StateDigest());
    std::size_t bytes = 0;
    for (const engine::RecordDraft& draft : judgement.proposal.records) {
      bytes += draft.payload.size();
    }
    return bytes;
  }

  // Returns the most that one report has stored.
  std::size_t SendRound(int others) {
    std::size_t most = 0;
    for (int i = 0; i < others; ++i) {
      most = std::max(most, Send("other-" + std::to_string(i)));
    }
    for (const std::string& adapter : whole_.registry().FindKind("Cluster")->required_adapters) {
      most = std::max(most, Send(adapter));
    }
    return most;
  }

  static std::vector<std::string> PartsOf(const engine::ProjectionImage& image) {
    std::vector<std::string> parts;
    EXPECT_OK(image.Save([&parts](std::string_view part) {
      parts.emplace_back(part);
      return absl::OkStatus();
    }));
    return parts;
  }

  void ExpectSameStateFromLiveRowsAndSnapshot() {
    std::map<engine::Position, const engine::Record*> live;
    for (const engine::Record& row : renewing_.status_log()) {
      live.erase(row.previous);
      live[row.position] = &row;
    }
    StatusesProjection compacted;
    for (const auto& [position, row] : live) {
      EXPECT_OK(compacted.Apply(*row));
    }
    const std::vector<std::string> parts = PartsOf(*renewing_.statuses());
    EXPECT_TRUE(PartsOf(*compacted.Publish()) == parts);
    StatusesProjection loaded;
    for (const std::string& part : parts) {
      EXPECT_OK(loaded.Load(part));
    }
    EXPECT_TRUE(PartsOf(*loaded.Publish()) == parts);
  }

  TestStore whole_;
  TestStore renewing_;
  const std::string id_;
};

TEST_F(RenewalTest, GivesTheStateOfWholeRecordsFromTheLiveRowsAlone) {
  support::SeededRandom random;
  SendRound(12);
  for (int step = 0; step < 400 && !HasFailure(); ++step) {
    const std::string required = random.Below(2) == 0 ? "dns" : "validation";
    Send(random.Below(3) == 0 ? required : "other-" + std::to_string(random.Below(12)),
         random.Below(8) == 0 ? R"({"a":1})" : "{}",
         random.Below(6) == 0 ? kFalse : schemas::ConditionStatus::kTrue);
    if (step % 8 == 0) {
      ExpectSameStateFromLiveRowsAndSnapshot();
    }
  }
}

TEST_F(RenewalTest, RenewsEachOfManyResourcesInAReplay) {
  for (int i = 0; i < 300; ++i) {
    const std::string id = renewing_.Add("Cluster", "cluster-" + std::to_string(i));
    renewing_.Do(Report(renewing_, id, "dns", 1));
    renewing_.Do(Report(renewing_, id, "dns", 1));
  }
  ExpectSameStateFromLiveRowsAndSnapshot();
}

TEST_F(RenewalTest, MovesAReportIntoTheSharedRenewalOnceThatHasRoom) {
  for (int i = 0; i < 18; ++i) {
    Send("other-" + std::to_string(i % 9));
  }
  EXPECT_EQ(renewing_.status_log().back().key, RenewalKey(id_, "other-8"));
  Send("other-0", R"({"a":1})");
  Send("other-8");
  EXPECT_EQ(renewing_.status_log().back().key, RenewalKey(id_));
  ExpectSameStateFromLiveRowsAndSnapshot();
}

TEST_F(RenewalTest, StaysSmallWithFiveHundredAdapters) {
  SendRound(0);
  EXPECT_LE(SendRound(0), 112U);
  SendRound(500);
  EXPECT_LE(SendRound(40), 160U);
}

TEST_F(RenewalTest, RenewsOnlyTheConditionsIfTheDataHasChanged) {
  SendRound(0);
  Send("dns", R"({"a":1})");
  ASSERT_OK_AND_ASSIGN(const auto renewal,
                       schemas::DecodeRenewal(renewing_.status_log().back().payload));
  EXPECT_FALSE(renewal.renews_report);
}

TEST_F(RenewalTest, GoesWithItsResource) {
  SendRound(10);
  SendRound(10);
  renewing_.Delete(id_);
  renewing_.ForceDelete(id_);
  EXPECT_TRUE(PartsOf(*renewing_.statuses()).empty());
}

TEST_F(RenewalTest, StopsTheStreamIfItsKeyOrBytesAreWrong) {
  SendRound(0);
  Send("dns");
  engine::Record row = renewing_.status_log().back();
  for (const std::string& key : {id_, id_ + "/dns", "/" + id_ + "/", std::string("/")}) {
    row.key = key;
    EXPECT_TRUE(absl::IsDataLoss(StatusesProjection().Apply(row))) << key;
  }
  row.key = RenewalKey(id_);
  const std::string longer = std::string(renewing_.statuses()->FindRenewal(id_)->packed()) + "x";
  for (std::size_t size = 0; size <= longer.size(); ++size) {
    row.payload = engine::Payload(schemas::EncodeRenewal(longer.substr(0, size)));
    EXPECT_EQ(StatusesProjection().Apply(row).ok(), size + 1 == longer.size()) << size;
  }
}

TEST_F(RenewalTest, HasTheDocumentedBytes) {
  schemas::Renewal renewal{true,
                           true,
                           {{engine::Position{7}, 100}, {engine::Position{5}, 90}},
                           engine::Position{8},
                           {90, 100, 80}};
  const std::string packed = PackRenewal(renewal);
  EXPECT_EQ(engine::ToHex(packed), "03020ec8010313030601000213");
  EXPECT_EQ(
      schemas::RecordJson(StatusesImage::kStream, engine::Payload(schemas::EncodeRenewal(packed)))
          .value(),
      R"({"type":"status renewal","record":{"renews":"report and conditions","reports":[)"
      R"({"position":7,"last_report_time":100},{"position":5,"last_report_time":90}],)"
      R"("conditions":{"position":8,"last_updated_times":[90,100,80]}}})");
  renewal.last_updated_times = {INT64_MIN, INT64_MAX, 0, -1};
  EXPECT_EQ(schemas::UnpackRenewal(PackRenewal(renewal)).value(), renewal);
}

}  // namespace
}  // namespace projections
