#include "engine/flat.h"

#include <cmath>

#include "engine/matchers.h"
#include "tests/engine/store/events_generated.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

using flat_test::Payment;

class FlatTableTest : public testing::Test {
 protected:
  const FlatTable<std::int64_t, Payment> totals{
      1, "totals", [](std::int64_t sum, const Payment& payment) { return sum + payment.cents(); }};
  const DerivedTable<std::string> keys_by_payer{
      totals, "keys-by-payer",
      [](const Payment& payment) { return flatbuffers::GetString(payment.payer()); },
      [](const std::string& keys, const Payment&, const Record& record) {
        return keys + record.key;
      }};
  const DerivedTable<int> counts{totals, "counts", [](const Record& record) { return record.key; },
                                 [](int count, const Payment&) { return count + 1; }};
  const std::unique_ptr<Store> store =
      Store::Open(":memory:", {totals, keys_by_payer, counts}).value();
};

TEST_F(FlatTableTest, FunctionsGetTypedEventsFromObjectsAndBuilders) {
  flat_test::PaymentT object;
  object.cents = 5;
  object.payer = "ada";
  flatbuffers::FlatBufferBuilder builder;
  const auto built = flat_test::CreatePaymentDirect(builder, 7, "ada");
  ASSERT_OK(Commit(*store, {totals.Append("a", object), totals.Append("b", builder, built),
                            totals.Append("a", flat_test::PaymentT())}));
  EXPECT_EQ(store->Read(totals, "a").value(), 5);
  EXPECT_EQ(store->Read(keys_by_payer, "ada").value(), "ab");
  EXPECT_EQ(store->Read(counts, "a").value(), 2);
  const Record record = store->History(totals, "b").value().at(0);
  EXPECT_EQ(DecodeFlat<Payment>(record).value()->cents(), 7);
}

TEST(EncodeFlatTest, ValueThatEqualsTheDefaultOutlivesAChangeOfTheDefault) {
  Record record;
  record.payload = Payload(EncodeFlat(flat_test::TransferT()));
  EXPECT_EQ(DecodeFlat<flat_test::LaterTransfer>(record).value()->fee(), 30);
}

TEST_F(FlatTableTest, EventsHaveTheFileIdentifierAndThoseWithoutItStillDecode) {
  const FlatTable<std::int64_t, Payment, flat_test::PaymentIdentifier> marked(
      1, "marked", [](std::int64_t sum, const Payment& payment) { return sum + payment.cents(); });
  const auto till = Store::Open(":memory:", {marked}).value();
  flat_test::PaymentT object;
  object.cents = 5;
  flatbuffers::FlatBufferBuilder builder;
  ASSERT_OK(Commit(*till, {marked.Append("a", object),
                           marked.Append("a", builder, flat_test::CreatePayment(builder, 7)),
                           Change{marked, "a", EncodeFlat(object)}}));
  EXPECT_EQ(till->Read(marked, "a").value(), 17);
  const std::vector<Record> records = till->History(marked, "a").value();
  std::vector<bool> verified;
  for (const Record& record : records) {
    flatbuffers::Verifier verifier(
        reinterpret_cast<const std::uint8_t*>(record.payload.view().data()), record.payload.size());
    verified.push_back(flat_test::VerifyPaymentBuffer(verifier));
  }
  EXPECT_THAT(verified, testing::ElementsAre(true, true, false));
}

TEST_F(FlatTableTest, BytesThatDoNotVerifyNeverCommit) {
  flat_test::PaymentT object;
  object.payer = "ada";
  const std::string good = EncodeFlat(object);
  for (std::size_t size = 0; size < good.size(); ++size) {
    EXPECT_THAT(Commit(*store, {Change{totals, "a", good.substr(0, size)}}),
                StatusIs(StatusCode::kInvalidArgument, HasSubstr("no valid FlatBuffer")));
  }
  EXPECT_THAT(store->Subscribe(totals).Next().value(), testing::IsEmpty());
}

using flat_test::TillT;

TillT EvolveTill(TillT till, const flat_test::TillEvent& event) {
  if (const Payment* payment = event.what_as_Payment()) {
    till.cents += payment->cents();
    till.payments.emplace_back(payment->UnPack());
  } else if (const auto* refund = event.what_as_Refund()) {
    till.cents -= refund->cents();
  }
  return till;
}

class FlatTillTest : public testing::Test {
 protected:
  const FlatTable<TillT, flat_test::TillEvent> tills{1, "tills", EvolveTill, FlatCodec<TillT>()};
  const FlatStateTable<flat_test::PaymentT, flat_test::PaymentIdentifier> last{2, "last"};
  const flat_test::PaymentT payment = {{}, 5, "ada"};
  test::Fixture fixture{{tills, last}};
};

TEST_F(FlatTillTest, AppendPutsAMemberIntoTheUnionAndNoOtherObjectCommits) {
  flat_test::TillEventT whole;
  whole.what.Set(flat_test::RefundT{{}, 2});
  EXPECT_EQ(tills.Append("a", flat_test::RefundT{{}, 2}).payload, tills.Append("a", whole).payload);
  fixture.Given({tills.Append("a", payment), tills.Append("a", flat_test::RefundT{{}, 2}),
                 tills.Append("a", flat_test::ClosedT())});
  EXPECT_EQ(fixture.store().Read(tills, "a").value().cents, 3);
  EXPECT_THAT(Commit(fixture.store(), {tills.Append("a", flat_test::TransferT())}),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("union in the events of tills")));
}

TEST(FlatCodecTest, LoadsWhatItSavesFromAnyAddressAndRefusesOtherBytes) {
  const auto codec = FlatCodec<TillT>({.version = 3, .reuse_across_builds = true});
  EXPECT_EQ(codec.version, 3);
  EXPECT_TRUE(codec.reuse_across_builds);
  EXPECT_FALSE(FlatCodec<TillT>().reuse_across_builds);
  TillT till;
  till.rate = std::nan("");
  till.payments.emplace_back(new flat_test::PaymentT{{}, 5, "ada"});
  const std::string saved = " " + codec.save(till);
  ASSERT_OK_AND_ASSIGN(const TillT loaded, codec.load(std::string_view(saved).substr(1)));
  EXPECT_EQ(loaded.payments.at(0)->payer, "ada");
  EXPECT_TRUE(codec.equal(till, loaded));
  till.payments[0]->payer = "bob";
  EXPECT_FALSE(codec.equal(till, loaded));
  for (std::size_t size = 0; size + 1 < saved.size(); ++size) {
    EXPECT_THAT(codec.load(saved.substr(1, size)).status(), StatusIs(StatusCode::kInvalidArgument));
  }
}

TEST_F(FlatTillTest, AStateTableTakesObjectsAndHasTheirCodec) {
  fixture.Given({last.Put("a", payment), last.Put("b", payment), last.Remove("b")});
  EXPECT_EQ(fixture.store().Read(last, "a").value().payer, "ada");
  EXPECT_EQ(fixture.store().Read(last, "b").value().payer, "");
  EXPECT_THAT(last.Put("a", payment).payload, HasSubstr("PAYM"));
  EXPECT_THAT(Commit(fixture.store(), {Change{last, "a", "no buffer"}}),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("no valid FlatBuffer")));
  const FlatStateTable<TillT> versioned(3, "versioned", {.version = 2});
  const FlatStateTable<TillT> kept(4, "kept", std::chrono::hours(1), {.version = 3});
  const FlatStateTable<TillT> for_ever(5, "for-ever", {});
  EXPECT_EQ(versioned.definition().version, 2);
  EXPECT_FALSE(versioned.definition().names_retention);
  EXPECT_EQ(kept.definition().version, 3);
  EXPECT_EQ(kept.definition().spec.retention, std::chrono::hours(1));
  EXPECT_EQ(for_ever.definition().spec.retention, Duration::zero());
  EXPECT_OK(Store::Open(":memory:", {tills, last, kept}, {.snapshot_dir = "unused"}));
}

TEST_F(FlatTillTest, CommitsComparesAndPrintsObjects) {
  // This builder leaves out the default, which an object's bytes have.
  flatbuffers::FlatBufferBuilder builder;
  const auto refund = flat_test::CreateRefund(builder).Union();
  const Change built = tills.Append(
      "a", builder, flat_test::CreateTillEvent(builder, flat_test::TillChange_Refund, refund));
  const Change packed = tills.Append("a", flat_test::RefundT());
  ASSERT_NE(built.payload, packed.payload);
  const auto written = fixture.When([&](const Reader&) { return Changes{built}; });
  EXPECT_THAT(written, test::Commits({packed}));
  EXPECT_THAT(written, testing::Not(test::Commits({tills.Append("a", flat_test::ClosedT())})));
  EXPECT_EQ(testing::PrintToString(written),
            R"(commits { tills["a"] gets { what_type: Refund, what: { cents: 0 } } })");
  EXPECT_EQ(testing::PrintToString(last.Put("a", payment)),
            R"(last["a"] gets { cents: 5, payer: "ada" })");
  EXPECT_EQ(testing::PrintToString(Change{last, "a", "x"}),
            R"(last["a"] gets "x" (no valid FlatBuffer))");
}

}  // namespace
}  // namespace engine::inline libhalo
