// Grows a random tree of histories, and compares the states of any two nodes. The clock stands
// still and the names are few, so different branches often have equal rows.

#include <set>

#include "api/control/recovery/records.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/kill_list.h"
#include "projections/scim/drafts.h"
#include "tests/simulation/connection.h"
#include "tests/support/clocks.h"
#include "tests/support/row_builder.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace simulation {
namespace {

using api::recovery::KeptImage;

class HistoryTreeTest : public testing::Test {
 protected:
  // The model has the number of the node that made each kill and each group.
  using Made = std::map<std::string, std::size_t>;
  struct Modelled {
    engine::ViewPtr view;
    Made kills;
    Made groups;
  };

  // An older release begins a branch without a lineage record.
  void Grow(bool has_older_release) {
    for (int branch = 0; branch < 10; ++branch) {
      database.StartFrom(branch == 0 ? database.head() : AnyNode());
      engine::Follower follower(projections::MainProjections());
      ASSERT_OK(follower.Replay(journal, std::nullopt, support::Soon()));
      std::vector<engine::RecordDraft> drafts;
      if (branch == 0 || !has_older_release || random.Below(2) == 0) {
        const engine::Branch mark{"store", std::to_string(branch),
                                  has_older_release ? 0 : engine::kLineageLevel};
        drafts.push_back({.stream = schemas::kLineageStream,
                          .key = {},
                          .payload = projections::LineageFormat().encode(mark)});
      }
      for (int i = 0; i < 5; ++i) {
        Modelled state = states[database.head().number];
        DraftChange(*follower.view(), state, drafts);
        support::RowBuilder rows(database.current().Read(engine::Question()));
        for (const engine::RecordDraft& draft : std::exchange(drafts, {})) {
          rows.Add(draft.stream, draft.key, draft.payload, draft.previous, draft.flags);
        }
        ASSERT_OK(database.current().Append(rows.rows(), {}));
        follower.Deliver(database.head().NewsAfter(follower.cursors()));
        state.view = follower.view();
        states.push_back(state);
      }
    }
  }

  void DraftChange(const engine::View& view, Modelled& state,
                   std::vector<engine::RecordDraft>& drafts) {
    const std::string name(1, static_cast<char>('a' + random.Below(3)));
    Made& made = random.Below(3) == 0 ? state.kills : state.groups;
    const auto [entry, is_new] = made.try_emplace(name, states.size());
    engine::Footprint footprint;
    if (&made == &state.kills) {
      drafts.push_back(ProposeKill({name, is_new, "operator", ""},
                                   KeptImage<projections::KillList>(view), footprint,
                                   is_new ? states.size() : 0)
                           .records.at(0));
    } else {
      projections::DirectoryGroup group;
      group.id = group.name = group.canonical_name = name + std::to_string(entry->second);
      projections::DirectoryDrafts directory{KeptImage<projections::Directory>(view), footprint,
                                             drafts};
      is_new ? directory.PutGroup(group, {}) : static_cast<void>(directory.RemoveGroup(group));
    }
    if (!is_new) {
      made.erase(entry);
    }
  }

  const Node& AnyNode() { return database.nodes()[1 + random.Below(states.size() - 1)]; }

  // Returns the denials that somebody made after the fork, and that `now` lacks.
  std::set<std::string> TrueDenials(const Node& kept, const Node& now) {
    const std::size_t fork = CommonAncestor(&kept, &now)->number;
    std::set<std::string> denials;
    for (const auto& [name, made] : states[kept.number].kills) {
      if (made > fork && made > Made(states[now.number].kills)[name]) {
        denials.insert("experiment.kill " + name);
      }
    }
    for (const auto& [name, made] : states[now.number].groups) {
      if (made <= fork && made != Made(states[kept.number].groups)[name]) {
        denials.insert("scim.group.delete " + name + std::to_string(made));
      }
    }
    return denials;
  }

  struct Found {
    engine::Fork fork;
    std::set<std::string> certain = {};
    std::set<std::string> all = {};
  };

  Found Jump(const Node& kept, const Node& now) {
    database.StartFrom(now);
    const auto comparison =
        api::recovery::CompareHistories(journal, {states[kept.number].view,
                                                  states[now.number].view,
                                                  {},
                                                  api::recovery::DenialStreams(),
                                                  {}})
            .value();
    Found found{comparison.fork};
    for (const projections::LostWrite& write : FindLostWrites(comparison)) {
      if (write.is_denial) {
        (write.is_uncertain ? found.all : found.certain).insert(write.action + " " + write.target);
      }
    }
    found.all.insert(found.certain.begin(), found.certain.end());
    return found;
  }

  support::SeededRandom random;
  support::WallClock clock{{1000}};
  Database database{schemas::Streams(), clock};
  const std::unique_ptr<Connection> connection = Connect(database);
  engine::Journal& journal = connection->journal();
  std::vector<Modelled> states{1};
};

TEST_F(HistoryTreeTest, FindsTheForkAndExactlyTheLostDenials) {
  Grow(/*has_older_release=*/false);
  for (int jump = 0; jump < 500 && !HasFailure(); ++jump) {
    const Node& kept = AnyNode();
    const Node& now = AnyNode();
    const Found found = Jump(kept, now);
    EXPECT_EQ(found.fork.proven, CommonAncestor(&kept, &now)->tx);
    EXPECT_TRUE(found.fork.is_certain());
    EXPECT_EQ(found.certain, TrueDenials(kept, now));
    EXPECT_EQ(found.all, found.certain);
  }
}

TEST_F(HistoryTreeTest, NeitherInventsNorMissesADenialBesideAnOlderRelease) {
  Grow(/*has_older_release=*/true);
  for (int jump = 0; jump < 500 && !HasFailure(); ++jump) {
    const Node& kept = AnyNode();
    const Node& now = AnyNode();
    const Found found = Jump(kept, now);
    EXPECT_LE(found.fork.proven, CommonAncestor(&kept, &now)->tx);
    EXPECT_GE(found.fork.latest, CommonAncestor(&kept, &now)->tx);
    EXPECT_THAT(found.certain, testing::IsSubsetOf(TrueDenials(kept, now)));
    EXPECT_THAT(found.all, testing::IsSupersetOf(TrueDenials(kept, now)));
  }
}

TEST_F(HistoryTreeTest, OnlyAWholeStateCompletesTheList) {
  Grow(/*has_older_release=*/false);
  database.StartFrom(database.nodes()[1]);
  engine::Footprint footprint;
  const engine::RecordDraft loss =
      projections::Recovery().Draft(projections::Loss{"loss", "reapplied"}, footprint);
  support::AppendOne(journal, loss.stream, loss.key, loss.payload);
  engine::Follower now(projections::MainProjections());
  ASSERT_OK(now.Replay(journal, std::nullopt, support::Soon()));
  const auto kept = std::make_shared<engine::View>(*states.back().view);
  const auto completes = [&] {
    return !api::recovery::ProposeListing({kept, now.view()}, {}, {*now.view(), {}, footprint})
                ->records.empty();
  };
  EXPECT_TRUE(completes());
  kept->streams.front().rebuilding = engine::Rebuilding::kForgotten;
  kept->streams.front().health = absl::UnavailableError("it is being rebuilt");
  EXPECT_FALSE(completes());
}

}  // namespace
}  // namespace simulation
