#include "api/control/audit/expected_head.h"

#include <gmock/gmock.h>

#include "engine/audit/audit_chain.h"
#include "engine/memory/memory.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

using support::AppendOne;
using support::kAudit;
using support::StatusIs;

// More entries than are read at once.
class ExpectedHeadTest : public testing::Test {
 protected:
  void SetUp() override {
    for (int i = 1; i <= 600; ++i) {
      AppendOne(store_->journal(), kAudit, "", "entry " + std::to_string(i));
    }
  }
  absl::Status Find(const std::string& payload) {
    return FindAuditEntry(store_->journal(), kAudit, engine::AuditHash(payload), support::Soon());
  }
  const std::unique_ptr<engine::Engine> store_ = engine::memory::Open(support::Streams());
};

TEST_F(ExpectedHeadTest, AnEntryIsFoundWhereverItIs) {
  EXPECT_OK(Find("entry 600"));
  EXPECT_OK(Find("entry 88"));
  EXPECT_OK(Find("entry 1"));
}

TEST_F(ExpectedHeadTest, AHistoryThatWentBackDoesNotHoldIt) {
  EXPECT_THAT(Find("entry 601"), StatusIs(absl::StatusCode::kFailedPrecondition,
                                          testing::HasSubstr("none of the 600 audit entries")));
}

TEST_F(ExpectedHeadTest, AnEmptyHistoryHoldsNothing) {
  const std::unique_ptr<engine::Engine> empty = engine::memory::Open(support::Streams());
  EXPECT_THAT(
      FindAuditEntry(empty->journal(), kAudit, engine::AuditHash("entry 1"), support::Soon()),
      StatusIs(absl::StatusCode::kFailedPrecondition));
}

}  // namespace
}  // namespace api
