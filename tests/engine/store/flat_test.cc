#include "engine/flat.h"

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

}  // namespace
}  // namespace engine::inline libhalo
