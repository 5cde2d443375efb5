// Each form of a table's function compiles and gets its event. It pins the table's writes if it can
// see the Record and is not Placeable.

#include "engine/flat.h"
#include "tests/engine/store/events_generated.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class FunctionFormTest : public testing::Test {
 protected:
  using Event = flat_test::Payment;

  struct Till {
    Till Add(const Record& event) const { return {sum + NumberIn(event)}; }
    Till AddText(std::string_view payload) const { return {sum + Parse(payload)}; }
    int sum = 0;
  };
  struct TakesBoth {
    int operator()(int sum, const Record& event) const { return AddNumber(sum, event); }
    int operator()(int /*sum*/, std::string_view /*payload*/) const { return -1; }
  };

  static int Parse(std::string_view payload) { return std::stoi(std::string(payload)); }
  static int AddText(int sum, std::string_view payload) { return sum + Parse(payload); }
  static int AddCents(int sum, const Event& event) { return sum + static_cast<int>(event.cents()); }
  static std::string FlatSeven() {
    flat_test::PaymentT payment;
    payment.cents = 7;
    return EncodeFlat(payment);
  }

  // Returns the state of a key after its first record.
  template <class State>
  static State First(const Table<State>& table, const std::string& payload = "7") {
    Record record;
    record.key = "key";
    record.payload = Payload(payload);
    return *static_cast<const State*>(
        table.definition().evolve(nullptr, record.key, record).value().get());
  }
  static bool Pins(const Table<int>& table, const std::string& payload = "7") {
    EXPECT_EQ(First(table, payload), 7);
    return table.definition().needs_place;
  }
  static bool EventsPin(auto evolve) { return Pins(EventTable<int>(1, "t", evolve)); }
  static bool StatesPin(auto decode) { return Pins(StateTable<int>(1, "t", decode)); }
  static bool FlatPins(auto evolve) {
    return Pins(FlatTable<int, Event>(1, "t", evolve), FlatSeven());
  }
  static bool DerivedPins(auto keys_of, auto evolve) {
    return Pins(DerivedTable<int>(kNotes, "t", keys_of, evolve));
  }
  static bool FlatDerivedPins(auto keys_of, auto evolve) {
    const FlatTable<int, Event> source(1, "source", AddCents);
    return Pins(DerivedTable<int>(source, "t", keys_of, evolve), FlatSeven());
  }
};

TEST_F(FunctionFormTest, AnEventTablePinsIfItsFunctionTakesTheRecord) {
  EXPECT_TRUE(EventsPin(AddNumber));
  EXPECT_TRUE(EventsPin([](auto sum, const auto& event) { return sum + NumberIn(event); }));
  EXPECT_TRUE(EventsPin([](int&& sum, Record event) { return sum + NumberIn(event); }));
  EXPECT_TRUE(EventsPin([n = 0](int, const Record& event) mutable { return n = NumberIn(event); }));
  EXPECT_TRUE(EventsPin(std::function<int(int, const Record&)>(AddNumber)));
  EXPECT_TRUE(EventsPin(std::bind_front(AddNumber)));
  EXPECT_TRUE(EventsPin(std::cref(AddNumber)));
  EXPECT_TRUE(EventsPin(TakesBoth()));

  EXPECT_FALSE(EventsPin(AddText));
  EXPECT_FALSE(EventsPin([](auto sum, std::string_view text) { return sum + Parse(text); }));
  EXPECT_FALSE(EventsPin([n = 0](int, std::string_view text) mutable { return n = Parse(text); }));
  EXPECT_FALSE(EventsPin(std::function<absl::StatusOr<int>(int, std::string_view)>(AddText)));
}

TEST_F(FunctionFormTest, APlaceableFunctionGetsTheRecordAndPinsNothing) {
  EXPECT_FALSE(EventsPin(Placeable(AddNumber)));
  EXPECT_FALSE(EventsPin(Placeable(AddText)));
  EXPECT_FALSE(EventsPin(Placeable([](auto, const auto& event) { return NumberIn(event); })));
  EXPECT_FALSE(EventsPin(
      Placeable([n = 0](int, const Record& event) mutable { return n = NumberIn(event); })));
  EXPECT_FALSE(StatesPin(Placeable(NumberIn)));
}

TEST_F(FunctionFormTest, AStateTablePinsIfItsFunctionTakesTheRecord) {
  EXPECT_TRUE(StatesPin(NumberIn));
  EXPECT_TRUE(StatesPin([](const auto& record) { return NumberIn(record); }));
  EXPECT_TRUE(StatesPin([n = 0](const Record& record) mutable { return n = NumberIn(record); }));
  EXPECT_TRUE(StatesPin(std::function<int(const Record&)>(NumberIn)));
  EXPECT_TRUE(Pins(StateTable<int>(1, "t", NumberIn, {})));

  EXPECT_FALSE(StatesPin(Parse));
  EXPECT_FALSE(StatesPin(std::function<int(std::string_view)>(Parse)));
  EXPECT_FALSE(Pins(StateTable<int>(1, "t", Parse, std::chrono::days(1))));
}

TEST_F(FunctionFormTest, APointerToAMemberIsAFunction) {
  const EventTable<Till> pinned(1, "t", &Till::Add);
  const EventTable<Till> placed(1, "t", &Till::AddText);
  const EventTable<Till> declared(1, "t", Placeable(&Till::Add));
  EXPECT_EQ(First(pinned).sum + First(placed).sum + First(declared).sum, 21);
  EXPECT_TRUE(pinned.definition().needs_place);
  EXPECT_FALSE(placed.definition().needs_place);
  EXPECT_FALSE(declared.definition().needs_place);
  EXPECT_EQ(First(StateTable<std::string>(1, "t", &Record::key)), "key");
}

TEST_F(FunctionFormTest, EvolveAndDecodeWorkAsStdFunctions) {
  Record seven;
  seven.payload = Payload("7");
  EventTable<int>::Evolve evolve;
  EXPECT_FALSE(evolve);
  evolve = AddText;
  EXPECT_EQ(evolve(1, seven).value(), 8);
  EXPECT_FALSE(EventsPin(evolve));
  evolve = AddNumber;
  EXPECT_TRUE(EventsPin(evolve));
  EXPECT_TRUE(DerivedPins([](std::string_view) { return "key"; }, evolve));

  StateTable<int>::Decode decode = nullptr;
  EXPECT_TRUE(decode == nullptr);
  decode = NumberIn;
  const std::function<absl::StatusOr<int>(const Record&)> plain = decode;
  EXPECT_EQ(plain(seven).value(), 7);
}

TEST_F(FunctionFormTest, ADerivedTablePinsIfEitherFunctionTakesTheRecord) {
  const auto by_payload = [](std::string_view payload) { return payload; };
  const auto by_key = [](const Record& event) { return event.key; };
  EXPECT_TRUE(DerivedPins(by_key, AddText));
  EXPECT_TRUE(DerivedPins(by_payload, AddNumber));
  EXPECT_TRUE(DerivedPins([](const auto& event) { return event.key; }, AddText));
  EXPECT_TRUE(DerivedPins(Placeable(by_key), std::function<int(int, const Record&)>(AddNumber)));

  EXPECT_FALSE(DerivedPins(by_payload, AddText));
  EXPECT_FALSE(DerivedPins(Placeable(by_key), Placeable(AddNumber)));
}

TEST_F(FunctionFormTest, AFlatTableAndItsDerivedTablesPinIfAFunctionTakesTheRecord) {
  const auto with_record = [](int sum, const Event& event, const Record&) {
    return AddCents(sum, event);
  };
  EXPECT_TRUE(FlatPins(with_record));
  EXPECT_TRUE(FlatPins([](int, const auto& event, const auto&) { return AddCents(0, event); }));
  EXPECT_TRUE(FlatPins([](int, const Record&) { return 7; }));
  EXPECT_FALSE(FlatPins(AddCents));
  EXPECT_FALSE(FlatPins([](auto sum, const auto& event) { return AddCents(sum, event); }));
  EXPECT_FALSE(FlatPins(std::function<int(int, const Event&)>(AddCents)));
  EXPECT_FALSE(FlatPins([](int, std::string_view) { return 7; }));
  EXPECT_FALSE(FlatPins(Placeable(with_record)));

  const auto by_cents = [](const auto& event) { return std::to_string(event.cents()); };
  const auto by_key = [](const Event&, const Record& record) { return record.key; };
  EXPECT_TRUE(FlatDerivedPins(by_key, AddCents));
  EXPECT_TRUE(FlatDerivedPins(by_cents, with_record));
  EXPECT_TRUE(FlatDerivedPins([](const Record& record) { return record.key; }, AddCents));
  EXPECT_FALSE(FlatDerivedPins(by_cents, AddCents));
  EXPECT_FALSE(FlatDerivedPins(Placeable(by_key), Placeable(with_record)));
}

}  // namespace
}  // namespace engine::inline libhalo
