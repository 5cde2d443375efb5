#include "engine/news_facts.h"

#include <gmock/gmock.h>

#include "engine/committer.h"
#include "engine/memory/memory.h"
#include "projections/statuses/facts.h"
#include "tests/projections/resources/store.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"
#include "tests/support/toy_commands.h"

namespace projections {
namespace {

// Writes the conditions of `id`. Its answer is how far the view had the stream.
class StatusCommand final : public engine::Command {
 public:
  StatusCommand(std::string id, bool shares_commit, support::Outcomes& outcomes)
      : id_(std::move(id)), shares_commit_(shares_commit), outcomes_(outcomes) {}

  engine::Deadline deadline() const override { return deadline_; }
  engine::Proposal Decide(const engine::DecideContext& context) override {
    TrackedStatuses(**engine::ImageIn<StatusesImage>(context.view), context.footprint)
        .NoteChanged(id_);
    seen_ = std::to_string(engine::Raw(context.view.Find(StatusesImage::kStream)->position));
    return {.records = {{.stream = StatusesImage::kStream,
                         .key = id_,
                         .payload = EncodeStatus(id_, {})}},
            .audit = {},
            .shares_commit = shares_commit_};
  }
  void Finish(const engine::CommandOutcome& outcome) override {
    outcomes_.Add(0, {outcome.kind, outcome.why, seen_, outcome.tx, {}});
  }

 private:
  const std::string id_;
  const bool shares_commit_;
  support::Outcomes& outcomes_;
  const engine::Deadline deadline_ = support::Soon();
  std::string seen_;
};

class NewsFactsTest : public testing::Test {
 protected:
  void WriteElsewhere(const std::string& key, const std::string& id) {
    support::AppendOne(store_->journal(), StatusesImage::kStream, key, EncodeStatus(id, {}));
  }
  std::string PositionSeenBy(const std::string& id, bool shares_commit) {
    support::Outcomes outcomes;
    committer_.Submit(std::make_unique<StatusCommand>(id, shares_commit, outcomes));
    const support::Ended ended = outcomes.WaitFor(1).front();
    EXPECT_OK(ended.why);
    EXPECT_EQ(view()->tx, ended.tx);
    return ended.answer;
  }
  engine::LockedState Read() {
    return store_->journal().Begin(support::Soon()).value()->Read({view()->cursors()}).value();
  }
  engine::ViewPtr view() const { return follower_.view(); }
  engine::Journal& journal() { return store_->journal(); }
  engine::Committer& committer() { return committer_; }

 private:
  static std::vector<std::unique_ptr<engine::Projection>> Projections() {
    std::vector<std::unique_ptr<engine::Projection>> projections;
    projections.push_back(std::make_unique<StatusesProjection>());
    return projections;
  }

  const std::unique_ptr<engine::Engine> store_ = engine::memory::Open(schemas::Streams());
  engine::Follower follower_{Projections()};
  engine::Committer committer_{store_->journal(), follower_, nullptr, {}};
};

TEST_F(NewsFactsTest, FoldsFirstOnlyForACommandThatNeedsIt) {
  WriteElsewhere("a", "a");
  EXPECT_EQ(PositionSeenBy("b", true), "0");
  WriteElsewhere("c", "c");
  EXPECT_EQ(PositionSeenBy("c", true), "3");
  WriteElsewhere("d", "d");
  EXPECT_EQ(PositionSeenBy("e", false), "5");
}

// Its answer is the transaction that the replica showed when it was finished.
class RetryCommand final : public engine::Command {
 public:
  RetryCommand(std::function<engine::ViewPtr()> view, support::Outcomes& outcomes)
      : view_(std::move(view)), outcomes_(outcomes) {}

  engine::Deadline deadline() const override { return deadline_; }
  const engine::RetryKey* retry_key() const override { return &key_; }
  engine::Proposal Decide(const engine::DecideContext& /*context*/) override { return {}; }
  void Finish(const engine::CommandOutcome& outcome) override {
    outcomes_.Add(
        0, {outcome.kind, outcome.why, std::to_string(engine::Raw(view_()->tx)), outcome.tx, {}});
  }

 private:
  const std::function<engine::ViewPtr()> view_;
  support::Outcomes& outcomes_;
  const engine::Deadline deadline_ = support::Soon();
  const engine::RetryKey key_ = support::ToyKey("once");
};

TEST_F(NewsFactsTest, FoldsAWriteBeforeItAnswersItsRetry) {
  auto transaction = journal().Begin(support::Soon()).value();
  const auto rows = support::RowBuilder(transaction->Read({}).value())
                        .Add(StatusesImage::kStream, "a", EncodeStatus("a", {}))
                        .rows();
  const auto [key, request] = support::ToyKey("once");
  ASSERT_OK(transaction->Append(rows, {{key, request, "done", rows[0].tx, rows[0].at}}));
  ASSERT_OK(std::exchange(transaction, nullptr)->Commit(support::Soon()).why);
  support::Outcomes outcomes;
  committer().Submit(std::make_unique<RetryCommand>([this] { return view(); }, outcomes));
  const support::Ended ended = outcomes.WaitFor(1).front();
  EXPECT_EQ(ended.kind, engine::CommandOutcome::Kind::kRepeated);
  EXPECT_EQ(ended.answer, "1");
}

TEST_F(NewsFactsTest, GivesNoFactsForDamagedOrMissingRows) {
  WriteElsewhere("a", "a");
  WriteElsewhere("b", "b");
  EXPECT_TRUE(engine::FactsOfNews(*view(), Read()));
  engine::LockedState damaged = Read();
  ++damaged.news.rows[0].checksum;
  EXPECT_FALSE(engine::FactsOfNews(*view(), damaged));
  engine::LockedState cut = Read();
  cut.news.rows.pop_back();
  EXPECT_FALSE(engine::FactsOfNews(*view(), cut));
  WriteElsewhere("c", "another");
  EXPECT_FALSE(engine::FactsOfNews(*view(), Read()));
}

}  // namespace
}  // namespace projections
