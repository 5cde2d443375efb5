#include "projections/devices/host_renewals.h"

#include <deque>

#include <gtest/gtest.h>

#include "projections/removals.h"
#include "schemas/renewal.h"
#include "schemas/status_generated.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace projections {
namespace {

class HostRenewalTest : public testing::Test {
 protected:
  using Sent = std::pair<NewReport, std::int64_t>;

  HostRenewalTest() { report_.host = "host:a/r1"; }

  std::shared_ptr<const Reports> Image() {
    return std::static_pointer_cast<const Reports>(fold_->Publish());
  }

  void Commit(const std::vector<engine::RecordDraft>& drafts) {
    for (const engine::RecordDraft& draft : drafts) {
      engine::Record& row = log_.emplace_back();
      row.position = engine::Position{log_.size()};
      row.key = draft.key;
      row.previous = draft.previous;
      row.flags = draft.flags;
      row.payload = engine::Payload(draft.payload);
      EXPECT_EQ(std::exchange(live_[row.key], row.position), row.previous) << row.key;
      if (row.flags != 0) {
        live_.erase(row.key);
      }
      EXPECT_OK(fold_->Apply(row));
    }
  }

  void Send(bool changes) {
    now_.micros += 900'123'457;
    report_.time = log_.size() % 11 == 0 ? "" : engine::FormatTimestamp(now_);
    if (changes) {
      report_.harnesses["codex"].installed = std::to_string(log_.size());
    }
    engine::Footprint footprint;
    Commit(DraftReportOrRenewal(*Image(), report_, now_, footprint));
    sent_.emplace_front(report_, now_.micros);
    sent_.resize(std::min(sent_.size(), kReportsKept));
  }

  void ExpectHistory() {
    const auto read = [this](engine::Position position) {
      const engine::Record& row = log_.at(Raw(position) - 1);
      EXPECT_EQ(live_.at(row.key), position);
      return row;
    };
    std::deque<Sent> history;
    const auto image = Image();
    const HostEntry& host = *image->Find(report_.host);
    EXPECT_OK(ReadHostHistory(host, read, [&history](const schemas::HostReport& report) {
      history.emplace_back(FieldsOf(report), report.received_at());
    }));
    EXPECT_TRUE(history == sent_);
    EXPECT_TRUE(Sent(FieldsOf(host.table()), host.table().received_at()) == sent_.front());
  }

  // Returns the saved state, and loads it into `copy`.
  static std::string Save(engine::Projection& fold, engine::Projection& copy) {
    std::string saved = std::to_string(fold.Publish()->StateDigest());
    EXPECT_OK(fold.Publish()->Save([&](std::string_view part) {
      saved += part;
      return copy.Load(part);
    }));
    return saved;
  }

  // Goes on from a snapshot of the rows that compaction would leave.
  void Restart(std::size_t floor) {
    std::map<engine::Position, const engine::Record*> left;
    for (const engine::Record& row : log_) {
      left[row.position] = &row;
      if (Raw(row.position) <= floor) {
        left.erase(row.previous);
      }
    }
    const auto compacted = MakeReportsProjection();
    for (const auto& [position, row] : left) {
      EXPECT_OK(compacted->Apply(*row));
    }
    const std::string expected = Save(*fold_, *MakeReportsProjection());
    fold_->Reset();
    EXPECT_TRUE(Save(*compacted, *fold_) == expected) << floor;
    EXPECT_TRUE(Save(*fold_, *MakeReportsProjection()) == expected);
  }

  const std::unique_ptr<engine::Projection> fold_ = MakeReportsProjection();
  std::vector<engine::Record> log_;
  std::map<std::string, engine::Position> live_;
  std::deque<Sent> sent_;
  NewReport report_;
  engine::Timestamp now_{1'780'000'000'000'000};
};

TEST_F(HostRenewalTest, KeepsTheLastFiftyReportsThroughCompactionAndSnapshots) {
  support::SeededRandom random;
  for (const std::uint64_t changes_in_hundred : {30U, 100U, 5U, 50U, 0U}) {
    for (int i = 1; i <= 70 && !HasFailure(); ++i) {
      Send(random.Below(100) < changes_in_hundred);
      if (i % 10 == 0) {
        Restart(log_.size() - random.Below(10));
      }
      if (random.Below(4) == 0) {
        ExpectHistory();
      }
    }
  }
  EXPECT_EQ(live_.size(), 1 + kHostRenewalsKept);
  EXPECT_LE(log_.back().payload.size(), 240U);
}

TEST_F(HostRenewalTest, SharesNoBatchWithAChangedReport) {
  Send(true);
  engine::Footprint repeat;
  DraftReportOrRenewal(*Image(), report_, now_, repeat);
  engine::Footprint change;
  DraftHostReport(*Image(), report_, now_, change);
  EXPECT_EQ(std::ranges::count(repeat.reads(), *change.writes().begin()), 1);
  EXPECT_EQ(std::ranges::count(repeat.writes(), *change.reads().begin()), 1);
}

TEST_F(HostRenewalTest, GoesWithItsHostWhereverTheFloorLies) {
  for (int i = 0; i < 70; ++i) {
    Send(i < 48 || i % 5 == 0);
  }
  engine::View view;
  view.streams.emplace_back().stream = Reports::kStream;
  view.streams.back().image = Image();
  engine::Footprint footprint;
  std::vector<engine::RecordDraft> tombstones;
  ASSERT_OK(DraftHostRemoval({.view = view, .now = now_, .footprint = footprint}, report_.host,
                             tombstones));
  Commit(tombstones);
  EXPECT_TRUE(live_.empty());
  EXPECT_TRUE(Image()->Newest().empty());
  Send(false);
  for (std::size_t floor = 70; floor < log_.size(); floor += 2) {
    Restart(floor);
  }
}

TEST_F(HostRenewalTest, StopsTheStreamIfItsKeyOrBytesAreWrong) {
  Send(true);
  Send(false);
  engine::Record row = log_.back();
  const std::string_view packed =
      PackedIn(*schemas::DecodeAs<schemas::StatusRenewal>(log_.back().payload).value());
  for (std::size_t size = 0; size <= packed.size(); ++size) {
    row.payload = engine::Payload(schemas::EncodeRenewal(packed.substr(0, size)));
    EXPECT_EQ(fold_->Apply(row).ok(), size == packed.size()) << size;
  }
  row.key = HostRenewalKey(report_.host, 1);
  EXPECT_TRUE(absl::IsDataLoss(fold_->Apply(row)));
}

}  // namespace
}  // namespace projections
