#include "projections/resources/tenant_bytes.h"

#include <gmock/gmock.h>

#include "tests/projections/resources/requests.h"
#include "tests/projections/resources/store.h"

namespace projections {
namespace {

class TenantBytesTest : public testing::Test {
 protected:
  // Returns what the new resource counts.
  std::uint64_t Add(const Tenancy& tenancy) {
    CreateRequest request = Creation(store, "Cluster", "c-" + std::to_string(store.log().size()));
    request.tenancy = tenancy;
    EXPECT_FALSE(store.Do(request).refusal.has_value());
    return StoredBytes(store.Find(request.id)->table());
  }

  TestStore store;
  const TenantCap cap{.required = {"org", "team"}};
};

TEST_F(TenantBytesTest, ATenantsSumLooksAtNoOtherTenant) {
  const Tenancy pay = {{"org", "acme"}, {"team", "pay"}};
  const std::uint64_t bytes = Add(pay) + Add({{"env", "test"}, {"org", "acme"}, {"team", "pay"}});
  for (int i = 0; i < 200; ++i) {
    Add({{"env", "test"}, {"org", "acme"}, {"team", "team-" + std::to_string(i)}});
  }
  EXPECT_EQ(cap.BytesOf(pay, *store.image()), bytes);
  const auto rows = TenancyTotals::RowsAround(pay, store.image()->totals<TenancyTotals>());
  EXPECT_EQ(std::ranges::distance(rows), 2);
}

TEST_F(TenantBytesTest, TenantsThatShareADimensionAreCountedApart) {
  std::map<Tenancy, std::uint64_t> expected;
  for (const Tenancy& tenancy : std::vector<Tenancy>{{{"org", "a"}},
                                                     {{"org", "a"}, {"team", "x"}},
                                                     {{"org", "a"}, {"team", "x"}, {"zone", "1"}},
                                                     {{"org", "a"}, {"team", "y"}},
                                                     {{"org", "b"}, {"team", "x"}}}) {
    expected[cap.TenantOf(tenancy)] += Add(tenancy);
  }
  EXPECT_EQ(cap.BytesOfAll(*store.image()), expected);
  for (const auto& [tenant, bytes] : expected) {
    EXPECT_EQ(cap.BytesOf(tenant, *store.image()), bytes);
  }
  EXPECT_EQ(cap.BytesOf({{"org", "b"}, {"team", "y"}}, *store.image()), 0U);
}

}  // namespace
}  // namespace projections
