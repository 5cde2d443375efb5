#include "api/identity/fetch.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/key_server.h"
#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

using support::StatusIs;
using testing::HasSubstr;

absl::StatusOr<std::string> Fetch(const std::string& url) {
  const std::atomic<bool> stop{false};
  return FetchText({.url = url, .ca_file = {}}, stop);
}

TEST(FetchTextTest, TheBodyOfASuccess) {
  support::KeyServer server("body");
  const auto text = Fetch(server.url());
  ASSERT_OK(text);
  EXPECT_EQ(*text, "body");
  for (const int status : {204, 302, 404, 503}) {
    server.Set("body", status);
    EXPECT_THAT(Fetch(server.url()), StatusIs(absl::StatusCode::kUnavailable,
                                              HasSubstr("answered " + std::to_string(status))));
  }
}

TEST(FetchTextTest, AnAnswerIsNotTooLarge) {
  support::KeyServer server(std::string((std::size_t{1} << 20) + 1, 'x'));
  EXPECT_THAT(Fetch(server.url()),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("more than 1048576 bytes")));
  server.Set(std::string(std::size_t{1} << 20, 'x'));
  EXPECT_OK(Fetch(server.url()));
}

void RedirectTo(support::KeyServer& server, const std::string& location) {
  server.Set("", 302);
  server.AddHeader("Location", location);
}

TEST(FetchTextTest, OneRedirectWithinTheHostIsFollowed) {
  support::KeyServer target("body");
  support::KeyServer moved("");
  RedirectTo(moved, target.url());
  EXPECT_EQ(Fetch(moved.url()).value_or(""), "body");
  support::KeyServer loop("");
  RedirectTo(loop, "/keys");
  EXPECT_THAT(Fetch(loop.url()),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("answered 302")));
  EXPECT_EQ(loop.asked(), 2);
}

TEST(FetchTextTest, ARedirectToAnotherHostIsRefused) {
  support::KeyServer target("body");
  support::KeyServer moved("");
  RedirectTo(moved, "http://localhost" + target.url().substr(target.url().rfind(':')));
  EXPECT_THAT(Fetch(moved.url()),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("not followed")));
  EXPECT_EQ(target.asked(), 0);
}

TEST(FetchTextTest, TheTokenIsReadForEachFetchAndSentToItsServerOnly) {
  ASSERT_OK_AND_ASSIGN(const auto directory, support::PrivateDirectory::Make());
  support::KeyServer target("body");
  support::KeyServer moved("");
  RedirectTo(moved, target.url());
  const auto fetch = [&](const std::string& contents) {
    const std::atomic<bool> stop{false};
    return FetchText(
        {.url = moved.url(), .ca_file = {}, .token_file = *directory->Write("token", contents)},
        stop);
  };
  for (const std::string token : {"first", "rotated"}) {
    EXPECT_OK(fetch(token + "\n"));
    EXPECT_EQ(moved.authorization(), "Bearer " + token);
    EXPECT_EQ(target.authorization(), "");
  }
  EXPECT_THAT(fetch("two\nlines"), StatusIs(absl::StatusCode::kInvalidArgument));
}

}  // namespace
}  // namespace api
