#include "api/control/erasure/subject.h"

#include <gtest/gtest.h>

namespace plane::erasure_cases {
namespace {

TEST(ErasureSubjectTest, TheHashesFindWhatTheIdsFind) {
  using std::string_view_literals::operator""sv;
  const auto by_id = api::ErasureSubject::OfIds({"zoë@example.com", "corp\\zoe", "zoe-pc"});
  const auto by_hash = api::ErasureSubject::OfKeys({by_id.keys().begin(), by_id.keys().end()});
  const std::pair<std::string_view, bool> texts[] = {
      {"\x10\0\0\0ZOË@Example.com\0"sv, true},
      {R"({"note":"ask\nzoë@example.com."})", true},
      {R"("\u003czoë@example.com\u003e")", true},
      {"she is “zoë@example.com” or 'zoë@example.com'", true},
      {"members/former-name:zoë@example.com/", true},
      {R"({"user":"CORP\\zoe"})", true},
      {"\0host:Zoe-PC/7\0"sv, true},
      {R"({"key":"user:zoe-pc"})", true},
      {"mzoë@example.com", false},
      {"ézoë@example.com", false},
      {"a.zoë@example.com zoë@example.com.au zoë+x@example.com", false},
      {R"({"hostname":"zoe-pc2","error":"zoe-pc is down"})", false},
      {"@ \\@ \\u@ \xE2\x80@\xC2", false}};
  for (const auto& [text, names_her] : texts) {
    EXPECT_EQ(by_id.IsMentionedIn(text), names_her) << text;
    EXPECT_EQ(by_hash.IsMentionedIn(text), names_her) << text;
  }
}

}  // namespace
}  // namespace plane::erasure_cases
