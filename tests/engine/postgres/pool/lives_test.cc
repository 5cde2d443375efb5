#include "engine/postgres/pool/lives.h"

#include <cstring>

#include <gmock/gmock.h>

#include "tests/support/clocks.h"
#include "tests/support/status_matchers.h"

namespace engine::postgres::inline libhalo {
namespace {

using support::StatusIs;
using testing::HasSubstr;

class LivesTest : public testing::Test {
 protected:
  // An origin is a start time and the journal's oid.
  absl::Status Admit(const char* origin, int timeline, int last_tx = 100, int system = 7) {
    return lives().Admit({{origin}, system, std::stoi(std::strchr(origin, '.') + 1), timeline},
                         [=] { return static_cast<Tx>(last_tx); });
  }
  void FailOverAfter(int last_tx) {
    ASSERT_OK(Admit("old.1", 1));
    lives().NoteLastTx({"old.1"}, static_cast<Tx>(last_tx));
    ASSERT_OK(Admit("new.1", 2));
  }
  Lives& lives() { return lives_; }
  support::HandClock& clock() { return clock_; }

 private:
  support::HandClock clock_;
  Lives lives_{clock_};
};

TEST_F(LivesTest, ALifeThatAnotherOneFollowedIsOver) {
  ASSERT_OK(Admit("first.1", 1));
  EXPECT_OK(lives().Judge({"first.1"}));
  ASSERT_OK(Admit("second.1", 1));
  EXPECT_THAT(lives().Judge({"first.1"}), StatusIs(absl::StatusCode::kUnavailable))
      << "a paused leader woke up";
  EXPECT_THAT(Admit("first.1", 1), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_OK(lives().Judge({"second.1"}));
}

TEST_F(LivesTest, AReplacedServerIsAdmittedOnceItsSuccessorHasBeenSilentForLong) {
  ASSERT_OK(Admit("real.1", 0));
  ASSERT_OK(Admit("stray.1", 0));
  clock().Advance(kSuccessorSilence);
  ASSERT_OK(lives().Judge({"stray.1"}));
  clock().Advance(kSuccessorSilence);
  EXPECT_FALSE(Admit("real.1", 0).ok());
  clock().Advance(std::chrono::seconds(1));
  EXPECT_OK(Admit("real.1", 0));
  EXPECT_FALSE(lives().Judge({"stray.1"}).ok());
}

TEST_F(LivesTest, AFormerPrimaryThatBootsAgainIsRefusedAndDisplacesNobody) {
  FailOverAfter(10);
  clock().Advance(10 * kSuccessorSilence);
  EXPECT_THAT(Admit("booted.1", 1, 10),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("timeline 1")));
  EXPECT_OK(lives().Judge({"new.1"}));
}

TEST_F(LivesTest, ARestoreIsAdmittedWhateverItsTimeline) {
  FailOverAfter(10);
  EXPECT_OK(Admit("dump.2", 1)) << "the journal is another table";
  EXPECT_OK(Admit("elsewhere.1", 1, 100, 8)) << "another system";
  EXPECT_OK(Admit("backup.1", 1, 9)) << "it is older than the former primary";
  EXPECT_OK(Admit("restarted.1", 1));
}

TEST_F(LivesTest, ATableCanBeReplacedUnderAnOpenConnectionAndBePutBack) {
  ASSERT_OK(Admit("server.1", 1));
  EXPECT_OK(lives().Judge({"server.2"}));
  EXPECT_FALSE(lives().Judge({"server.1"}).ok()) << "a late reply";
  EXPECT_OK(Admit("server.1", 1));
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
