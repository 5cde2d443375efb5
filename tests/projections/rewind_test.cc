// A rewind gives the state that a replay gives, and reads only what changed.

#include "projections/rewind.h"

#include <algorithm>
#include <string>
#include <vector>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "tests/projections/statuses/reports.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/row_builder.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace projections {
namespace {

// Shows the cursors, the digests and what each index finds.
std::string DescribeView(const engine::View& view) {
  std::string text = absl::StrFormat("tx %d at %d\n", engine::Raw(view.tx), view.at.micros);
  for (const engine::StreamView& stream : view.streams) {
    absl::StrAppendFormat(&text, "%d %d %d %d\n", engine::Raw(stream.position),
                          engine::Raw(stream.digest), engine::Raw(stream.tx),
                          stream.image->StateDigest());
  }
  const ResourcesImage& resources = **engine::ImageIn<ResourcesImage>(view);
  const StatusesImage& statuses = **engine::ImageIn<StatusesImage>(view);
  absl::StrAppendFormat(&text, "%d %d %d %d\n", resources.Count({.kind = "Cluster"}),
                        resources.without_tenancy(), resources.tree<ByName>().size(),
                        resources.tree<ByMark>().size());
  for (const ResourceEntry* entry : resources) {
    absl::StrAppendFormat(&text, "%s@%d %d %d\n", entry->name(), engine::Raw(entry->position()),
                          resources.Children(entry->id()).size(),
                          statuses.Reports(entry->id()).size());
  }
  for (const StatusEntry* entry :
       statuses.WithCondition(kReconciled, schemas::ConditionStatus::kFalse)) {
    absl::StrAppendFormat(&text, "pending@%d\n", engine::Raw(entry->position()));
  }
  return text;
}

class RewindTest : public testing::Test {
 protected:
  // Commits what the rules make of the request, unless they refuse it.
  void Write(const auto& request) {
    const Judgement judgement = store_.Do(request);
    if (judgement.proposal.records.empty()) {
      return;
    }
    const auto transaction = journal_.Begin(support::Soon());
    support::RowBuilder rows(*(*transaction)->Read({}));
    for (const engine::RecordDraft& draft : judgement.proposal.records) {
      rows.Add(draft.stream, draft.key, draft.payload, draft.previous, draft.flags);
    }
    ASSERT_OK((*transaction)->Append(rows.rows(), {}));
    ASSERT_OK((*transaction)->Commit(support::Soon()).why);
    last_ = rows.rows().front().tx;
  }

  void AddClusters(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      Write(made_.emplace_back(Creation(store_, "Cluster", NextName())));
    }
  }

  void ChangeAtRandom(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const CreateRequest made = made_[random_.Below(made_.size())];
      const ResourceEntry* entry = store_.Find(made.id);
      const std::uint64_t choice = random_.Below(7);
      if (entry == nullptr) {
        Write(made);  // As a restore does, this makes a removed key again.
      } else if (choice == 0) {
        Write(made_.emplace_back(Creation(store_, "NodePool", NextName(), made.id)));
      } else if (choice == 1) {
        Write(Patch(made.id, R"({"name":")" + NextName() + R"("})", Labels{{NextName(), "x"}}));
      } else if (choice == 2) {
        Write(DeleteRequest{{made.id, {}, {}}, {}, "carol"});
      } else if (choice == 3) {
        Write(ForceDeleteRequest{{made.id, {}, {}}, {}, "dave", "stuck"});
      } else {
        Write(Report(store_, made.id, choice == 4 ? "dns" : "validation",
                     entry->table().generation()));
      }
    }
  }

  engine::ViewPtr Replayed(engine::Tx tx) {
    engine::Follower follower(ResourceProjections());
    EXPECT_OK(follower.Replay(journal_, tx, support::Soon()));
    return follower.view();
  }
  absl::StatusOr<engine::ViewPtr> Rewound(const engine::ViewPtr& later, engine::Tx tx) {
    return Rewind(journal_, *later, tx, support::Soon());
  }
  void ExpectSameAsReplay(const engine::ViewPtr& later, engine::Tx tx) {
    const auto rewound = Rewound(later, tx);
    ASSERT_OK(rewound);
    ASSERT_EQ(DescribeView(**rewound), DescribeView(*Replayed(tx))) << engine::Raw(tx);
  }
  void ExpectRefusal(const engine::ViewPtr& later, engine::Tx tx) {
    EXPECT_THAT(Rewound(later, tx), support::StatusIs(absl::StatusCode::kFailedPrecondition));
  }

  std::string NextName() { return "name-" + std::to_string(++names_); }
  const std::string& FirstId() const { return made_.front().id; }
  engine::Tx last() const { return last_; }
  support::HookedJournal& journal() { return journal_; }

 private:
  support::SeededRandom random_;
  TestStore store_;
  std::unique_ptr<engine::Engine> engine_ = engine::memory::Open(schemas::Streams());
  support::HookedJournal journal_{engine_->journal()};
  std::vector<CreateRequest> made_;
  engine::Tx last_ = engine::Tx::kBeforeFirst;
  int names_ = 0;
};

TEST_F(RewindTest, GivesWhatAReplayGivesAtEveryTransaction) {
  AddClusters(8);
  ChangeAtRandom(300);
  AddClusters(100);
  const engine::Tx first = last();
  ChangeAtRandom(40);
  for (int round = 0; round < 3; ++round) {
    Write(DeleteRequest{{FirstId(), {}, {}}, {}, "carol"});
    Write(ForceDeleteRequest{{FirstId(), {}, {}}, {}, "dave", "stuck"});
    ChangeAtRandom(10);
  }
  const engine::ViewPtr present = Replayed(last());
  const std::string before = DescribeView(*present);
  for (engine::Tx tx = first; tx <= last(); tx = engine::Next(tx)) {
    ExpectSameAsReplay(present, tx);
    ExpectSameAsReplay(*Rewound(present, tx), first);
  }
  EXPECT_EQ(DescribeView(*present), before);
}

TEST_F(RewindTest, RebuildsTheIndexesAfterManyChanges) {
  AddClusters(2600);
  const engine::Tx then = last();
  AddClusters(2400);
  ChangeAtRandom(50);
  ExpectSameAsReplay(Replayed(last()), then);
}

TEST_F(RewindTest, ReadsOnlyWhatChanged) {
  AddClusters(500);
  const engine::Tx then = last();
  ChangeAtRandom(3);
  const engine::ViewPtr present = Replayed(last());
  const std::uint64_t before = journal().rows_read();
  ASSERT_OK(Rewound(present, then));
  EXPECT_LT(journal().rows_read() - before, 300U);
}

TEST_F(RewindTest, RefusesWhereAReplayIsShorterOrTheStateIsEarlier) {
  AddClusters(9);
  const engine::ViewPtr earlier = Replayed(last());
  AddClusters(1);
  ExpectRefusal(earlier, last());
  ExpectRefusal(earlier, engine::Tx{2});
}

TEST_F(RewindTest, GoesBackToTheFloorAndNoFurther) {
  AddClusters(20);
  Write(Patch(FirstId(), R"({"a":2})"));
  const engine::Tx at_floor = last();
  Write(Patch(FirstId(), R"({"a":3})"));
  const engine::ViewPtr present = Replayed(last());
  engine::Compactor compactor(journal(), {});
  ASSERT_OK(
      compactor.RaiseTo(schemas::kResourcesStream, engine::Position{21}, std::chrono::seconds(30)));
  ExpectSameAsReplay(present, at_floor);
  ExpectRefusal(present, engine::Tx{engine::Raw(at_floor) - 1});
}

TEST_F(RewindTest, RefusesAStateOfAnotherHistory) {
  AddClusters(10);
  const engine::ViewPtr present = Replayed(last());
  journal().hooks.on_rows = [](std::vector<engine::Record>& rows) {
    for (engine::Record& row : rows) {
      row.key += row.position == engine::Position{10} ? "-other" : "";
    }
  };
  ExpectRefusal(present, engine::Tx{8});
}

TEST_F(RewindTest, RefusesWhenAReplacedRowIsMissing) {
  AddClusters(20);
  const engine::Tx then = last();
  Write(Patch(FirstId(), R"({"a":2})"));
  Write(Patch(FirstId(), R"({"a":3})"));
  const engine::ViewPtr present = Replayed(last());
  // The compaction comes after the rewind has looked at the floor.
  journal().hooks.before_scan = [this] {
    return engine::Compactor(journal(), {})
        .RaiseTo(schemas::kResourcesStream, engine::Position{21}, std::chrono::seconds(30))
        .status();
  };
  ExpectRefusal(present, then);
}

}  // namespace
}  // namespace projections
