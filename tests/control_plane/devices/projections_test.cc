#include <algorithm>

#include "api/identity/user_id.h"
#include "projections/all.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"
#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

// The main projections, fed by hand.
class Folds {
 public:
  absl::Status Apply(const engine::RecordDraft& draft) {
    engine::Record record;
    record.position = engine::Position{++rows_};
    record.key = draft.key;
    record.payload = engine::Payload(draft.payload);
    return Of(draft.stream).Apply(record);
  }

  template <class Image>
  std::shared_ptr<const Image> Get() {
    return std::static_pointer_cast<const Image>(Of(Image::kStream).Publish());
  }

  engine::Projection& Of(engine::StreamId stream) {
    return **std::ranges::find(folds_, stream, &engine::Projection::stream);
  }

  // Step 0 is a revocation, 1 and 2 are sightings, and 3 is a report.
  std::optional<engine::RecordDraft> Draft(int step) {
    const engine::Timestamp at{step * projections::kSightingInterval.count()};
    if (step == 0) {
      const auto devices = Get<projections::Devices>();
      return ProposeRevocation(*devices, devices->Find("d")->table(), "ops", footprint).records[0];
    }
    projections::NewReport report;
    report.host = "device:d";
    return step == 3 ? DraftHostReport(*Get<projections::Reports>(), report, at, footprint)
                     : DraftSighting(*Get<projections::Sightings>(), "d", at, footprint);
  }

  engine::Footprint footprint;

 private:
  std::vector<std::unique_ptr<engine::Projection>> folds_ = projections::MainProjections();
  std::uint64_t rows_ = 0;
};

// Each step is drafted at its first turn and written at its second, however stale it is by then.
TEST(FleetFoldTest, NoInterleavingOfSightingsAndReportsRevivesADevice) {
  std::array turns = {0, 0, 1, 1, 2, 2, 3, 3};
  int interleavings = 0;
  do {
    Folds folds;
    Must(folds.Apply(
        projections::DraftDevice({"d", "u", "u", {}, "hash", {}, {}}, folds.footprint)));
    std::map<int, std::optional<engine::RecordDraft>> drafts;
    bool is_revoked = false;
    for (const int step : turns) {
      if (!drafts.contains(step)) {
        drafts[step] = folds.Draft(step);
      } else if (drafts[step]) {
        Must(folds.Apply(*drafts[step]));
        is_revoked = is_revoked || step == 0;
      }
      ASSERT_EQ(folds.Get<projections::Devices>()->IsRevoked("d"), is_revoked);
    }
    ++interleavings;
  } while (std::ranges::next_permutation(turns).found);
  EXPECT_EQ(interleavings, 2520);
}

TEST(FleetFoldTest, ASightingIsStoredAtMostEveryTenMinutes) {
  Folds folds;
  Must(folds.Apply(*folds.Draft(1)));
  EXPECT_FALSE(folds.Draft(1).has_value());
  EXPECT_TRUE(folds.Draft(2).has_value());
}

TEST(FleetFoldTest, ReportsAreEqualAfterASnapshotAndAfterCompaction) {
  using projections::Reports;
  Folds whole;
  Folds compacted;
  Folds loaded;
  for (int i = 0; i < 120; ++i) {
    if (i == 70) {
      compacted.Of(Reports::kStream).Reset();
    }
    const engine::RecordDraft draft = *whole.Draft(3);
    EXPECT_EQ(engine::Raw(draft.previous), std::max(i - 49, 0));
    Must(whole.Apply(draft));
    Must(compacted.Apply(draft));
  }
  const auto reports = whole.Get<Reports>();
  Must(
      reports->Save([&](std::string_view part) { return loaded.Of(Reports::kStream).Load(part); }));
  for (Folds* other : {&compacted, &loaded}) {
    EXPECT_EQ(other->Get<Reports>()->StateDigest(), reports->StateDigest());
    EXPECT_TRUE(other->Get<Reports>()->OfDevice("d")->slots == reports->OfDevice("d")->slots);
  }
  engine::RecordDraft misfiled = *whole.Draft(3);
  misfiled.key = "device:other/20";
  EXPECT_TRUE(absl::IsDataLoss(whole.Apply(misfiled)));
}

TEST(UserIdTest, CaseAndBlanksAreIgnoredButLookalikesStayDifferent) {
  EXPECT_EQ(api::CanonicalUser(" \tZoË B@Example.com\u00A0\n"), "zoë b@example.com");
  for (const char* kept : {"\u212Aim", "\u2126", "\u212B", "\u0130", "\uFF41", "a\xFFz"}) {
    EXPECT_EQ(api::CanonicalUser(kept), kept);
  }
}

}  // namespace
}  // namespace plane
