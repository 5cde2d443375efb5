// Postgres returns a damaged row like any other, and the library must not act on it.

#include "engine/past.h"
#include "engine/store/padding.h"
#include "engine/tables/metadata_log.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class DamagedRowTest : public LibraryTest {
 protected:
  Tx Put(const std::string& key, const std::string& value) const {
    return store->Write([&](const Reader&) { return Changes{kLimits.Put(key, value)}; }).value().tx;
  }
  void Edit(const std::string& change, int position) const {
    Sql("update halo_journal set " + change +
        " where stream_id = 2 and position = " + std::to_string(position));
  }
  absl::Status RaiseFloorTo(std::uint64_t position) const {
    return Compactor(engine->journal(), {})
        .RaiseTo(kLimits.id(), Position{position}, options.timeout)
        .status();
  }
  std::size_t CountRows() const {
    return engine->journal().ReadStream(kLimits.id(), Position{1}, 99, support::Soon())->size();
  }
};

TEST_F(DamagedRowTest, DecidesNoPastState) {
  const Tx first = Put("a", "1");
  Put("a", "2");
  const Tx third = Put("a", "3");
  Put("a", "4");
  Edit("tx = tx + 100", 3);
  EXPECT_THAT(PastStore::Open(url, declared, third), StatusIs(StatusCode::kDataLoss));
  EXPECT_OK(PastStore::Open(url, declared, first));
}

TEST_F(DamagedRowTest, AtTheFloorIsNotCompactedAway) {
  for (const char* key : {"a", "b", "c"}) {
    Put(key, "1");
  }
  ASSERT_OK(RaiseFloorTo(1));
  Edit("flags = flags | 1", 1);
  EXPECT_THAT(RaiseFloorTo(2), StatusIs(StatusCode::kDataLoss));
  EXPECT_EQ(CountRows(), 3U);
}

TEST_F(DamagedRowTest, DoesNotEndARetentionEarly) {
  Put("a", "1");
  Put("a", "2");
  ASSERT_OK(RaiseFloorTo(1));
  Edit("at = '2001-01-01'", 2);
  const Retentions retentions = {{kLimits.id(), std::chrono::hours(24)}};
  EXPECT_THAT(FinishCompaction(StoreInternals::CoreOf(*store), SystemClock().Now(), retentions),
              StatusIs(StatusCode::kDataLoss));
  EXPECT_EQ(CountRows(), 2U);
}

TEST_F(DamagedRowTest, OfTheMetadataIsNotTakenForARestore) {
  const auto writer = Store::Open(url, {kAccounts, Store::MetadataLog()}).value();
  ASSERT_OK(Commit(*writer, {kAccounts.Append("a", "1")}, {.metadata = {{"actor", "ann"}}}));
  Sql("update halo_journal set tx = tx + 100 where stream_id = 1000004");
  Journal& journal = RuntimeOf(*writer).journal();
  auto rows = journal.ReadStream(kAccounts.id(), Position{1}, 1, support::Soon()).value();
  EXPECT_THAT(AttachMetadata(journal, Position{1}, rows, support::Soon()),
              StatusIs(StatusCode::kDataLoss));
}

}  // namespace
}  // namespace engine::inline libhalo
