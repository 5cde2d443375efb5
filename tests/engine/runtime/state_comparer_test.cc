#include "engine/runtime/state_comparer.h"

#include <unistd.h>

#include "engine/read_models.h"
#include "tests/engine/tables/read_models.h"
#include "tests/support/exposition.h"

namespace engine::inline libhalo {
namespace {

class StateComparerTest : public LibraryTest {
 protected:
  void SetUp() override { support::ExpectErrorLogs(); }

  // The fold takes a fee from events with the amount 100.
  static EventTable<int> WithFee(std::uint32_t number, const std::string& name, int fee,
                                 StateCodec<int> codec = CodecOfNumbers()) {
    const auto add = [fee](int sum, const Record& event) {
      return AddNumber(sum, event) - (NumberIn(event) == 100 ? fee : 0);
    };
    return {number, name, add, std::move(codec)};
  }

  static bool AwaitMismatches(const Store& asked, int count) {
    const auto has_count = [&] {
      const auto metrics = support::Exposition::Parse(asked.Metrics()).value();
      return metrics.Value("halo_replica_digest_mismatch") == count;
    };
    return support::WaitFor(has_count, Deadline::After(std::chrono::seconds(30)));
  }
};

TEST_F(StateComparerTest, ReportsAnotherFoldOfTheSameVersionAndFailsNoCall) {
  const EventTable<int> free = WithFee(1, "accounts", 0);
  const EventTable<int> charged = WithFee(1, "accounts", 3);
  const auto one = Store::Open(url, {free}).value();
  auto two = Store::Open(url, {charged}).value();
  Changes changes = {free.Append("last", "100")};
  for (int i = 0; i < 600; ++i) {
    changes.push_back(free.Append(std::to_string(i), "1"));
  }
  ASSERT_OK(Commit(*one, changes));
  ASSERT_TRUE(AwaitMismatches(*one, 1));
  ASSERT_TRUE(AwaitMismatches(*two, 1));
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("has other states")));
  const StoreHealth health = one->Health();
  EXPECT_OK(health.ready);
  EXPECT_THAT(health.differing_tables,
              ElementsAre(testing::FieldsAre("accounts",
                                             testing::EndsWith(":" + std::to_string(getpid())))));
  EXPECT_EQ(one->Read(free, "last", Freshness::kProven).value(), 100);
  EXPECT_EQ(two->Read(charged, "last", Freshness::kProven).value(), 97);
  EXPECT_OK(Commit(*two, {charged.Append("last", "1")}));
  two.reset();
  EXPECT_TRUE(AwaitMismatches(*one, 0));
}

// The state stands for a hash map, because the release decides where a new entry goes. With
// `has_offsets`, the saved bytes depend on that order too, and loading changes it.
EventTable<std::vector<char>> Letters(std::uint32_t number, bool prepends, bool has_offsets) {
  using State = std::vector<char>;
  const auto add = [prepends](State state, const Record& event) {
    state.insert(prepends ? state.begin() : state.end(), event.payload.view().front());
    return state;
  };
  const auto save = [has_offsets](const State& state) {
    return (has_offsets ? state.front() : '-') + std::string(state.begin(), state.end());
  };
  const auto load = [](std::string_view bytes) { return State(bytes.rbegin(), bytes.rend() - 1); };
  return {number, "letters-" + std::to_string(number), add, {.save = save, .load = load}};
}

TEST_F(StateComparerTest, ReportsOnlyTheTablesWhoseStatesMustBeEqualAndAreNot) {
  const auto open = [this](bool is_new) {
    const int fee = is_new ? 3 : 0;
    const std::vector<Stream> streams = {
        WithFee(1, "same", 0),           WithFee(2, "raised", fee, CodecOfNumbers(is_new ? 2 : 1)),
        WithFee(3, "no-codec", fee, {}), Letters(4, is_new, false),
        Letters(5, is_new, true),        EventTable<int>(6, "source", AddNumber)};
    std::vector<Stream> all = streams;
    all.push_back(DerivedTable<int>(
        streams.back(), "last", ParityOfEvent,
        [is_new](int, const Record&) { return is_new ? 12 : 21; }, CodecOfNumbers()));
    auto opened = Store::Open(url, all).value();
    return std::pair(std::move(opened), streams);
  };
  const auto [one, streams] = open(false);
  for (const char* event : {"100", "5"}) {
    Changes changes;
    for (const Stream& stream : streams) {
      changes.push_back({stream, "a", event});
    }
    ASSERT_OK(Commit(*one, changes));
  }
  const auto two = open(true);
  // The last table is compared last, so the others have had their turn.
  const auto has_last = [&asked = *one] {
    return std::ranges::count(asked.Health().differing_tables, "last", &DifferingTable::table) > 0;
  };
  ASSERT_TRUE(support::WaitFor(has_last, support::Soon()));
  EXPECT_EQ(one->Health().differing_tables.size(), 1U);
}

}  // namespace
}  // namespace engine::inline libhalo
