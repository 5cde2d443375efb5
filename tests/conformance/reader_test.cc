// Each operation of the reader meets each fault, and must end in the same way on every backend.

#include "engine/backend/reader.h"

#include <map>

#include <gmock/gmock.h>

#include "engine/backend/floor_scan.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/compaction/compactor.h"
#include "tests/conformance/conformance.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/status_matchers.h"

namespace conformance {
namespace {

using engine::Position;
using engine::Record;

enum class RowFault { kNone, kFlags, kDigest, kMissing };

// Shows a fault of one row in front of a backend whose rows cannot be edited.
class FaultyRowJournal final : public support::HookedJournal {
 public:
  explicit FaultyRowJournal(engine::Journal& behind) : HookedJournal(behind), behind_(&behind) {}

  void Use(engine::Journal& behind) {
    SwitchTo(behind, "");
    behind_ = &behind;
  }
  void Show(RowFault fault, Position position) {
    fault_ = fault;
    position_ = position;
  }

  absl::StatusOr<std::vector<Record>> ReadStream(engine::StreamId stream, Position from, int limit,
                                                 engine::Deadline deadline) override {
    if (fault_ == RowFault::kNone || stream != kThings) {
      return behind_->ReadStream(stream, from, limit, deadline);
    }
    ASSIGN_OR_RETURN(auto rows, behind_->ReadStream(stream, from, limit + 1, deadline));
    if (const auto row = std::ranges::find(rows, position_, &Record::position); row != rows.end()) {
      if (fault_ == RowFault::kMissing) {
        rows.erase(row);
      } else if (fault_ == RowFault::kFlags) {
        row->flags = engine::kTombstone;
      } else {
        row->digest = engine::Digest{1};
      }
    }
    rows.resize(std::min<std::size_t>(rows.size(), limit));
    return rows;
  }
  absl::StatusOr<std::vector<Record>> ReadKeyHistory(engine::StreamId stream, Position newest,
                                                     int limit,
                                                     engine::Deadline deadline) override {
    return fault_ == RowFault::kNone
               ? behind_->ReadKeyHistory(stream, newest, limit, deadline)
               : HookedJournal::ReadKeyHistory(stream, newest, limit, deadline);
  }

 private:
  engine::Journal* behind_;
  RowFault fault_ = RowFault::kNone;
  Position position_ = {};
};

// A store with twelve things. The first has a key of its own, and each later one replaces the one
// before. An event lies between the fourth and the fifth.
class ReaderScene {
 public:
  explicit ReaderScene(const StoreFactory& factory) : factory_(factory) {
    things_ = Fill("first history", 12);
  }

  void Spoil(RowFault fault, std::uint64_t position) {
    const char* const change = fault == RowFault::kMissing ? "delete from halo_journal"
                               : fault == RowFault::kFlags ? "update halo_journal set flags = 1"
                                                           : "update halo_journal set digest = 1";
    if (store_->Edit(absl::StrFormat("%s where position = %d", change, position))) {
      journal_.Use(store_->engine().journal());
    } else {
      journal_.Show(fault, Position{position});
    }
  }
  void CompactTo(std::uint64_t floor) {
    EXPECT_OK(engine::Compactor(journal_, {})
                  .RaiseTo(kThings, Position{floor}, std::chrono::seconds(30)));
  }
  void RestoreWith(std::uint64_t things) {
    store_ = factory_.open();
    journal_.Use(store_->engine().journal());
    Fill("second history", things);
  }

  // An operation calls this once it holds its first page, or before its only one.
  void AfterPage() {
    if (between_pages) {
      std::exchange(between_pages, nullptr)();
    }
  }
  bool Note(const Record& row) {
    seen_ += row.stream == kEvents ? "event " : std::to_string(Raw(row.position)) + " ";
    return true;
  }
  bool NoteInPage(const Record& row) {
    AfterPage();
    return Note(row);
  }
  // Returns the rows that were noted, and how the read has ended.
  std::string Outcome(const absl::Status& end) {
    const std::string rows = std::exchange(seen_, "");
    if (absl::IsDataLoss(end) && engine::DamagedPositionOf(end)) {
      return rows + "damage at " + std::to_string(Raw(*engine::DamagedPositionOf(end)));
    }
    if (absl::IsAborted(end) && engine::IsHistoryChanged(end)) {
      return rows + "changed";
    }
    return rows + (absl::IsOutOfRange(end) ? "compacted" : end.ToString());
  }

  engine::Journal& journal() { return journal_; }
  engine::WalkBound BoundAt(std::uint64_t position) const {
    return {Position{position}, things_.at(position - 1).digest};
  }
  engine::StreamWalk WalkAfter(std::uint64_t position) {
    return {journal_,
            {.stream = kThings, .after = BoundAt(position), .last = BoundAt(12), .page_rows = 2}};
  }

  std::function<void()> between_pages;

 private:
  std::vector<Record> Fill(const std::string& payload, std::uint64_t things) {
    std::vector<Record> all;
    const auto append = [&](std::uint64_t last) {
      const auto transaction = journal_.Begin(Soon()).value();
      RowBuilder rows(transaction->Read({}).value());
      for (std::uint64_t before = all.size(); before < last; ++before) {
        rows.Add(kThings, before == 0 ? "kept" : "key", payload, Position{before < 2 ? 0 : before});
      }
      std::ranges::copy(rows.rows(), std::back_inserter(all));
      EXPECT_OK(transaction->Append(rows.rows(), {}));
      EXPECT_OK(transaction->Commit(Soon()).why);
    };
    append(4);
    support::AppendOne(journal_, kEvents, "", payload);
    if (things > 4) {
      append(things);
    }
    return all;
  }

  const StoreFactory& factory_;
  std::unique_ptr<Store> store_ = factory_.open();
  FaultyRowJournal journal_{store_->engine().journal()};
  std::vector<Record> things_;
  std::string seen_;
};

// Each operation needs the sixth thing.

absl::Status RowAtSix(ReaderScene& scene) {
  scene.AfterPage();
  ASSIGN_OR_RETURN(const Record row, ReadRowAt(scene.journal(), kThings, Position{6}, Soon()));
  scene.Note(row);
  return absl::OkStatus();
}

absl::Status PageFromFive(ReaderScene& scene) {
  scene.AfterPage();
  ASSIGN_OR_RETURN(const auto rows, ReadRowsFrom(scene.journal(), kThings, Position{5}, 3, Soon()));
  std::ranges::for_each(rows, [&](const Record& row) { scene.Note(row); });
  return absl::OkStatus();
}

absl::Status ScatteredRows(ReaderScene& scene) {
  scene.AfterPage();
  return ReadRowsAt(scene.journal(), kThings, {Position{11}, Position{3}, Position{6}}, Soon(),
                    [&](const Record& row) { return scene.Note(row); });
}

absl::Status CursorAtSix(ReaderScene& scene) {
  scene.AfterPage();
  const engine::StreamCursor cursor{kThings, Position{6}, *scene.BoundAt(6).digest};
  ASSIGN_OR_RETURN(const bool has, HasCursor(scene.journal(), cursor, Soon()));
  return has ? absl::OkStatus() : absl::NotFoundError("no");
}

absl::Status LastRowUpTo(std::uint64_t position, ReaderScene& scene) {
  const auto accepts = [&](const Record& row) {
    scene.AfterPage();
    return Raw(row.position) <= position;
  };
  ASSIGN_OR_RETURN(const auto row, FindLastRow(scene.journal(), kThings,
                                               {Position{1}, Position{12}}, Soon(), accepts));
  scene.Note(row.value_or(Record()));
  return absl::OkStatus();
}

absl::Status WalkAfterTwo(ReaderScene& scene) {
  return scene.WalkAfter(2).ForEach(Soon(),
                                    [&](const Record& row) { return scene.NoteInPage(row); });
}

absl::Status WalkOverGaps(ReaderScene& scene) {
  engine::StreamWalk walk(
      scene.journal(),
      {.stream = kThings, .last = {Position{12}}, .passes_gap = engine::AnyGap, .page_rows = 2});
  return walk.ForEach(Soon(), [&](const Record& row) { return scene.NoteInPage(row); });
}

absl::Status MergeWithEvents(ReaderScene& scene) {
  std::vector<engine::StreamWalk> walks;
  walks.push_back(scene.WalkAfter(2));
  walks.emplace_back(scene.journal(),
                     engine::WalkOptions{.stream = kEvents, .last = {Position{1}}});
  return MergeWalks(walks, Soon(), [&](const Record& row) { return scene.NoteInPage(row); });
}

absl::Status KeyRowsFromEight(ReaderScene& scene) {
  for (Position next{8}; next != Position::kBeforeFirst;) {
    ASSIGN_OR_RETURN(const auto rows, ReadKeyRows(scene.journal(), kThings, next, 2, Soon()));
    std::ranges::for_each(rows, [&](const Record& row) { scene.NoteInPage(row); });
    next = rows.back().previous;
  }
  return absl::OkStatus();
}

using ReaderOutcomes = std::map<std::string, std::string>;

// Runs every operation. A fault that comes between two pages needs a new store for each.
ReaderOutcomes RunReader(const StoreFactory& factory,
                         const std::function<void(ReaderScene&)>& prepare) {
  const std::map<std::string, std::function<absl::Status(ReaderScene&)>> operations = {
      {"row", RowAtSix},
      {"page", PageFromFive},
      {"rows", ScatteredRows},
      {"cursor", CursorAtSix},
      {"search", std::bind_front(LastRowUpTo, 6)},
      {"walk", WalkAfterTwo},
      {"gaps", WalkOverGaps},
      {"merge", MergeWithEvents},
      {"key", KeyRowsFromEight}};
  ReaderOutcomes outcomes;
  std::optional<ReaderScene> scene;
  for (const auto& [name, operation] : operations) {
    if (!scene) {
      prepare(scene.emplace(factory));
    }
    const bool changes_store = scene->between_pages != nullptr;
    outcomes[name] = scene->Outcome(operation(*scene));
    if (changes_store) {
      scene.reset();
    }
  }
  return outcomes;
}

TEST_P(JournalConformance, ReaderReturnsSoundRows) {
  EXPECT_EQ(RunReader(GetParam(), [](ReaderScene& /*scene*/) {}),
            (ReaderOutcomes{{"row", "6 OK"},
                            {"page", "5 6 7 OK"},
                            {"rows", "3 6 11 OK"},
                            {"cursor", "OK"},
                            {"search", "6 OK"},
                            {"walk", "3 4 5 6 7 8 9 10 11 12 OK"},
                            {"gaps", "1 2 3 4 5 6 7 8 9 10 11 12 OK"},
                            {"merge", "3 4 event 5 6 7 8 9 10 11 12 OK"},
                            {"key", "8 7 6 5 4 3 2 OK"}}));
}

TEST_P(JournalConformance, ReaderReportsADamagedOrMissingRow) {
  for (const RowFault fault : {RowFault::kFlags, RowFault::kMissing}) {
    EXPECT_EQ(RunReader(GetParam(), [fault](ReaderScene& scene) { scene.Spoil(fault, 6); }),
              (ReaderOutcomes{{"row", "damage at 6"},
                              {"page", "damage at 6"},
                              {"rows", "3 damage at 6"},
                              {"cursor", "damage at 6"},
                              {"search", "damage at 6"},
                              {"walk", "3 4 5 damage at 6"},
                              {"gaps", "1 2 3 4 5 damage at 6"},
                              {"merge", "3 4 event 5 damage at 6"},
                              {"key", "8 7 damage at 6"}}));
  }
}

TEST_P(JournalConformance, ReaderReportsAMissingRowAtTheFloor) {
  const auto prepare = [](ReaderScene& scene) {
    scene.CompactTo(6);
    scene.Spoil(RowFault::kMissing, 6);
  };
  EXPECT_EQ(RunReader(GetParam(), prepare), (ReaderOutcomes{{"row", "damage at 6"},
                                                            {"page", "damage at 6"},
                                                            {"rows", "damage at 6"},
                                                            {"cursor", "damage at 6"},
                                                            {"search", "damage at 6"},
                                                            {"walk", "damage at 6"},
                                                            {"gaps", "1 damage at 6"},
                                                            {"merge", "damage at 6"},
                                                            {"key", "8 7 damage at 6"}}));
}

TEST_P(JournalConformance, ReaderProvesAFloorOnlyWithAllItsRows) {
  ReaderScene scene(GetParam());
  EXPECT_OK(engine::ProveFloor(scene.journal(), kThings, Soon()));
  scene.CompactTo(6);
  EXPECT_OK(engine::ProveFloor(scene.journal(), kThings, Soon()));
  support::HookedJournal lossy(scene.journal());
  lossy.hooks.on_rows = [](std::vector<Record>& rows) {
    std::erase_if(rows, [](const Record& row) { return row.position == Position{1}; });
  };
  EXPECT_EQ(scene.Outcome(engine::ProveFloor(lossy, kThings, Soon())), "damage at 6");
}

TEST_P(JournalConformance, ReaderReportsACompactionBetweenTwoPages) {
  const auto prepare = [](ReaderScene& scene) {
    scene.between_pages = [&scene] { scene.CompactTo(9); };
  };
  EXPECT_EQ(RunReader(GetParam(), prepare), (ReaderOutcomes{{"row", "compacted"},
                                                            {"page", "9 10 11 OK"},
                                                            {"rows", "11 OK"},
                                                            {"cursor", "compacted"},
                                                            {"search", "1 OK"},
                                                            {"walk", "3 4 compacted"},
                                                            {"gaps", "1 2 9 10 11 12 OK"},
                                                            {"merge", "3 4 compacted"},
                                                            {"key", "8 7 compacted"}}));
}

TEST_P(JournalConformance, ReaderReportsARestoreBetweenTwoPages) {
  const auto prepare = [](ReaderScene& scene) {
    scene.between_pages = [&scene] { scene.RestoreWith(4); };
  };
  EXPECT_EQ(RunReader(GetParam(), prepare), (ReaderOutcomes{{"row", "changed"},
                                                            {"page", "changed"},
                                                            {"rows", "3 changed"},
                                                            {"cursor", "NOT_FOUND: no"},
                                                            {"search", "changed"},
                                                            {"walk", "3 4 changed"},
                                                            {"gaps", "1 2 changed"},
                                                            {"merge", "3 4 changed"},
                                                            {"key", "8 7 changed"}}));
}

TEST_P(JournalConformance, ReaderKnowsAnotherHistoryOfTheSameLengthByItsDigests) {
  ReaderScene scene(GetParam());
  scene.between_pages = [&scene] { scene.RestoreWith(12); };
  EXPECT_EQ(scene.Outcome(WalkAfterTwo(scene)), "3 4 changed");
  EXPECT_EQ(scene.Outcome(CursorAtSix(scene)), "NOT_FOUND: no");
  engine::StreamWalk to_lost_end(scene.journal(), {.stream = kThings, .last = scene.BoundAt(12)});
  EXPECT_EQ(scene.Outcome(to_lost_end.Peek(Soon()).status()), "changed");
}

TEST_P(JournalConformance, ReaderTakesADamagedDigestAtThePagesStartForNoRestore) {
  ReaderScene scene(GetParam());
  scene.Spoil(RowFault::kDigest, 5);
  EXPECT_EQ(scene.Outcome(WalkAfterTwo(scene)), "3 4 damage at 5");
}

TEST_P(JournalConformance, ReaderKnowsACursorJustBelowTheFloorByTheNextRow) {
  ReaderScene scene(GetParam());
  scene.CompactTo(7);
  EXPECT_OK(CursorAtSix(scene));
  EXPECT_FALSE(HasCursor(scene.journal(), {kThings, Position{6}, {}}, Soon()).value());
}

TEST_P(JournalConformance, ReaderSearchesPastDamageThatCannotChangeTheResult) {
  ReaderScene scene(GetParam());
  scene.Spoil(RowFault::kFlags, 6);
  for (std::uint64_t last = 1; last <= 12; ++last) {
    EXPECT_EQ(scene.Outcome(LastRowUpTo(last, scene)),
              last == 5 || last == 6 ? "damage at 6" : std::to_string(last) + " OK");
  }
}

}  // namespace
}  // namespace conformance
