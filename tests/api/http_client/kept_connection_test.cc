#include "api/http_client/kept_connection.h"

#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/key_server.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

TEST(KeptConnectionTest, ARequestHasNoHeaderOfTheLastOne) {
  support::KeyServer server("body");
  server.AddHeader("ETag", "first");
  KeptConnection connection;
  EXPECT_EQ(connection.Header("ETag"), "");
  TransferRequest request{
      .url = server.url(), .max_answer_bytes = 100, .headers = {{"Authorization", "Bearer a"}}};
  ASSERT_OK(connection.Call("GET", request));
  EXPECT_EQ(server.authorization(), "Bearer a");
  EXPECT_EQ(connection.Header("ETag"), "first");

  request.headers.clear();
  ASSERT_OK_AND_ASSIGN(const TransferAnswer answer, connection.Call("GET", request));
  EXPECT_EQ(answer.body, "body");
  EXPECT_EQ(server.authorization(), "");
}

TEST(KeptConnectionTest, AReaderGetsOnlyASuccessAndWithoutALimit) {
  const std::string body(101, 'x');
  support::KeyServer server(body);
  const TransferRequest request{.url = server.url(), .max_answer_bytes = 100};
  std::string read;
  const KeptConnection::Reader reader = [&read](std::string_view bytes) {
    read += bytes;
    return true;
  };
  KeptConnection connection;
  EXPECT_THAT(connection.Call("GET", request),
              support::StatusIs(absl::StatusCode::kUnavailable, testing::HasSubstr("too long")));
  ASSERT_OK(connection.Call("GET", request, reader));
  EXPECT_EQ(read, body);

  server.Set("later", 503);
  ASSERT_OK_AND_ASSIGN(const TransferAnswer refusal, connection.Call("GET", request, reader));
  EXPECT_EQ(refusal.status, 503);
  EXPECT_EQ(refusal.body, "later");
  EXPECT_EQ(read, body);
}

}  // namespace
}  // namespace api
