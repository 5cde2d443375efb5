// The clients behind the fleet's rows of `./dev bench`.

#include <gmock/gmock.h>

#include "bench/load/halo_site.h"

namespace bench {
namespace {

TEST(BenchLoadTest, TakesAResponseOnlyWhenItIsComplete) {
  for (const std::string rest :
       {"Content-Length: 11\r\n\r\n0123456789x",
        "Transfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n1\r\nx\r\n0\r\n\r\n"}) {
    std::string input;
    for (const char byte : "HTTP/1.1 201 Created\r\n" + rest) {
      ASSERT_FALSE(TakeReply(input)) << input;
      input += byte;
    }
    const LoadReply reply = TakeReply(input).value();
    EXPECT_EQ(reply.status, 201);
    EXPECT_EQ(reply.body, "0123456789x");
    EXPECT_EQ(input, "");
  }
}

TEST(BenchLoadTest, FailsWhenAnAcknowledgedWriteHasNoRowOfItsOwn) {
  HaloSite site({.is_far = false, .is_secure = true});
  site.AddReplicas(1);
  site.fleet().Fill(site.target(), 1);
  for (const FleetWork work :
       {FleetWork::kReports, FleetWork::kChangingReports, FleetWork::kCreates}) {
    HaloFleet fleet = site.fleet();
    const LoadCall call = fleet.Calls(work)(0);
    const LoadReply reply = CallOnce(site.target(), 0, call.request);
    EXPECT_TRUE(call.on_reply(reply));
    EXPECT_EQ(fleet.CheckStored(site.database_url()), absl::OkStatus());
    call.on_reply(reply);
    EXPECT_TRUE(absl::IsDataLoss(fleet.CheckStored(site.database_url())));
  }
}

}  // namespace
}  // namespace bench
