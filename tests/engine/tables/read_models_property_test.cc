// Random writes, and after each kind of event a comparison of all read models with what a plain map
// computes from the journal's rows.

#include <set>

#include "engine/past.h"
#include "engine/startup/checkpoint_writer.h"
#include "engine/store/internals.h"
#include "tests/engine/tables/read_models.h"
#include "tests/support/private_directory.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

using Numbers = std::map<std::string, int>;

std::string TextOfNumbers(const Numbers& rows) {
  std::string text;
  for (const auto& [key, number] : rows) {
    text += key + "=" + std::to_string(number) + " ";
  }
  return text;
}

std::string TextOfIndex(const Numbers& rows, const std::function<Keys(int)>& keys_of) {
  std::set<std::pair<std::string, std::string>> entries;
  for (const auto& [key, number] : rows) {
    for (const std::string& index_key : keys_of(number).all) {
      entries.emplace(index_key, key);
    }
  }
  std::string text;
  for (const auto& [index_key, key] : entries) {
    text +=
        index_key.empty() ? "" : index_key + ":" + key + "=" + std::to_string(rows.at(key)) + " ";
  }
  return text;
}

std::vector<std::string> DigitsOfEvent(const Record& event) {
  return DigitsOf(NumberIn(event));
}

class ReadModelPropertyTest : public LibraryTest {
 protected:
  void SetUp() override {
    support::ExpectErrorLogs();
    Reopen(/*takes_snapshot=*/true);
  }

  void Reopen(bool takes_snapshot) {
    store.reset();
    store = Store::Open(
                url, declared_models,
                {.snapshot_dir = takes_snapshot ? cache->path() : "", .stops_only_bad_keys = true})
                .value();
  }

  std::string TextOfModels(const Reader& state) const {
    return TextOfRows(state, by_digit) + "| " + TextOfRows(state, by_parity) + "| " +
           TextOfRows(state, by_limit) + "| " + TextOfRows(state, sums);
  }

  static std::string Expected(const Numbers& balances, const Numbers& current_limits,
                              const Numbers& totals) {
    return TextOfIndex(balances, DigitsOf) + "| " + TextOfIndex(current_limits, ParityOf) + "| " +
           TextOfIndex(current_limits, NumberUnlessZero) + "| " + TextOfNumbers(totals);
  }

  std::string FromJournal(std::int64_t through = INT64_MAX) const {
    Numbers balances;
    Numbers current_limits;
    Numbers totals;
    for (const auto& row :
         support::Sql(url,
                      "select stream_id, encode(key, 'escape'), encode(record, 'escape') "
                      "from halo_journal where stream_id < 3 and tx <= " +
                          std::to_string(through) + " order by position")
             .value_or(support::Rows())) {
      if (row[2].empty() || row[2] == "unknown") {
        current_limits.erase(row[1]);
      } else if (const int number = std::stoi(row[2]); row[0] == "2") {
        current_limits[row[1]] = number;
      } else {
        balances[row[1]] += number;
        const std::vector<std::string> digits = DigitsOf(number);
        for (const std::string& digit : std::set(digits.begin(), digits.end())) {
          totals[digit] += number;
        }
      }
    }
    return Expected(balances, current_limits, totals);
  }

  // A decision in a later round sees a fork, which the journal may never have.
  void ExpectModelsFitTables(const Reader& state) const {
    Numbers balances;
    Numbers current_limits;
    state.ForEach(accounts, "",
                  [&](std::string_view key, int number) { balances.emplace(key, number); });
    state.ForEach(limits, "",
                  [&](std::string_view key, int number) { current_limits.emplace(key, number); });
    EXPECT_THAT(TextOfModels(state), testing::StartsWith(Expected(balances, current_limits, {})));
  }

  Change RandomChange() {
    const std::string key = "k" + std::to_string(random.Below(60));
    const std::string number = std::to_string(random.Below(150));
    const std::uint64_t kind = random.Below(5);
    return kind < 2   ? accounts.Append(key, number)
           : kind < 4 ? limits.Put(key, number)
                      : limits.Remove(key);
  }

  Tx WriteAtRandom() {
    Answers answers;
    for (int i = 0; i < 150; ++i) {
      const auto decide = [this, looks = random.Below(10) == 0,
                           changes = Changes{RandomChange(), RandomChange()}](const Reader& state) {
        if (looks) {
          ExpectModelsFitTables(state);
        }
        return changes;
      };
      store->WriteAsync(decide, {}, answers.NewCallback());
    }
    EXPECT_TRUE(answers.WaitForAll());
    EXPECT_EQ(answers.Count(StatusCode::kOk) + answers.Count(StatusCode::kAlreadyExists), 150);
    return RuntimeOf(*store).main().Last()->tx;
  }

  void ExpectAsJournal(const char* when) const {
    std::string text;
    const auto read = [&](const Reader& state) { text = TextOfModels(state); };
    // A restore is noticed within a second.
    support::WaitFor([&] { return store->Read(read).ok() && text == FromJournal(); },
                     Deadline::After(std::chrono::seconds(15)));
    EXPECT_EQ(text, FromJournal()) << when;
    EXPECT_THAT(store->Health().clashes, testing::IsEmpty()) << when;
  }

  bool HasSkippedRows(const Stream& stream) const {
    return RuntimeOf(*store).main().Last()->Find(stream.id())->has_skipped_rows;
  }

  const EventTable<int> accounts{1, "accounts", Placeable(AddNumber), CodecOfNumbers()};
  const StateTable<int> limits{2, "limits", Placeable(NumberIn), std::chrono::days(1),
                               CodecOfNumbers()};
  const Index<int> by_digit{accounts, "by-digit", DigitsOf};
  const Index<int> by_parity{limits, "by-parity", ParityOf};
  const UniqueIndex<int> by_limit{limits, "by-limit", NumberUnlessZero};
  const DerivedTable<int> sums{accounts, "sums", Placeable(DigitsOfEvent), Placeable(AddNumber),
                               CodecOfNumbers()};
  const std::vector<Stream> declared_models = {accounts,  limits,   by_digit,
                                               by_parity, by_limit, sums};
  const std::unique_ptr<support::PrivateDirectory> cache =
      support::PrivateDirectory::Make().value();
  support::SeededRandom random;
};

TEST_F(ReadModelPropertyTest, EachEqualsOneThatIsComputedFromTheJournal) {
  const Tx early = WriteAtRandom();
  ExpectAsJournal("live");
  const Tx middle = WriteAtRandom();
  EXPECT_GT(Raw(middle), RuntimeOf(*store).committer().counters().batches)
      << "some writes shared a commit";

  const PastStore past = PastStore::Open(url, declared_models, early).value();
  ASSERT_OK(past.Read([&](const Reader& state) {
    EXPECT_EQ(TextOfModels(state), FromJournal(Raw(early))) << "in the past";
  }));

  Reopen(/*takes_snapshot=*/true);
  EXPECT_TRUE(HasSkippedRows(accounts));
  WriteAtRandom();
  ExpectAsJournal("after a snapshot");

  RestoreTo(static_cast<int>(Raw(middle)));
  ExpectAsJournal("after a restore");
  WriteAtRandom();
  ASSERT_OK(Commit(*store, Changes(1000, limits.Put("busy", "0"))));
  Runtime& runtime = RuntimeOf(*store);
  ASSERT_OK(CheckpointWriter(runtime.journal(), runtime.engine().key_value(), {limits.id()}, 1,
                             [](Duration /*pause*/) { return true; })
                .Run());
  Reopen(/*takes_snapshot=*/false);
  EXPECT_TRUE(HasSkippedRows(limits));
  WriteAtRandom();
  ExpectAsJournal("after a checkpoint");

  ASSERT_OK(store->Purge(limits));
  Reopen(/*takes_snapshot=*/true);
  WriteAtRandom();
  ExpectAsJournal("after compaction");

  const StateTable<int> newer(2, "limits", [](const Record&) { return 0; });
  const UniqueIndex<int> newer_index(newer, "by-limit", NumberUnlessZero);
  const auto peer = Store::Open(url, {newer, newer_index}).value();
  ASSERT_OK(Commit(*store, {limits.Put("stopped", "1000")}));
  ASSERT_OK(Commit(*peer, {newer.Put("stopped", "unknown")}));
  EXPECT_THAT(ReadRows(*store, by_limit).status(), StatusIs(StatusCode::kDataLoss));
  ASSERT_OK(Commit(*peer, {newer.Put("stopped", "1001")}));
  EXPECT_THAT(ReadRows(*store, by_limit).value(), HasSubstr("1001:stopped"));
  WriteAtRandom();
  ExpectAsJournal("after a stopped key");
}

TEST_F(ReadModelPropertyTest, EachEqualsTheJournalInThreeStoresThatPlace) {
  constexpr int kWrites = 100;
  std::vector<std::unique_ptr<Store>> stores(3);
  std::ranges::generate(stores, [this] { return Store::Open(url, declared_models).value(); });
  std::vector<Thread> writers;
  for (const std::unique_ptr<Store>& own : stores) {
    Changes changes;
    std::generate_n(std::back_inserter(changes), kWrites, [this] { return RandomChange(); });
    writers.emplace_back("writer", [&own, changes] {
      for (const Change& change : changes) {
        const absl::Status status = Commit(*own, {change});
        EXPECT_TRUE(status.ok() || absl::IsAlreadyExists(status)) << status;
        EXPECT_THAT(own->Health().clashes, testing::IsEmpty());
      }
    });
  }
  writers.clear();
  for (std::unique_ptr<Store>& own : stores) {
    store = std::move(own);
    ExpectAsJournal("in one of three stores");
  }
  const std::string placed =
      support::SqlValue(url, "select count(*) from halo_journal where flags & 16 <> 0").value();
  EXPECT_GT(std::stoi(placed), kWrites / 4);
}

}  // namespace
}  // namespace engine::inline libhalo
