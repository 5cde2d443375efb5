#include "api/cli/resources/masking.h"

#include <gmock/gmock.h>

namespace resource_cli {
namespace {

std::string WithMask(const std::string& text) {
  return api::cli::resources::MaskedText(text, {"password"});
}

// Puts `text` between two `quote`s, and writes each quote inside it as `inner`.
struct Quoting {
  char quote;
  std::string_view inner;
  std::string_view backslash;

  std::string operator()(std::string_view text) const {
    std::string quoted(1, quote);
    for (const char c : text) {
      quoted += c == quote ? inner : c == '\\' ? backslash : std::string_view(&c, 1);
    }
    return quoted + quote;
  }
};

constexpr Quoting kBash{'\'', R"('\'')", R"(\)"};
constexpr Quoting kShlex{'\'', R"('"'"')", R"(\)"};
constexpr Quoting kSql{'\'', "''", R"(\)"};
constexpr Quoting kLibpq{'\'', R"(\')", R"(\\)"};
constexpr Quoting kJson{'"', R"(\")", R"(\\)"};

TEST(MaskedTextTest, HidesAPasswordWithASlash) {
  for (const std::string password : {"hush", "hu/sh", "/hush", "hush/", "7a1/+b/c=="}) {
    EXPECT_EQ(WithMask("at pg://u:" + password + "@h:5432/db now"), "at pg://u:***@h:5432/db now");
  }
  EXPECT_EQ(WithMask("redis://:hu/sh@a,redis://:hu/sh@b"), "redis://:***@a,redis://:***@b");
}

TEST(MaskedTextTest, HidesAPasswordAfterAQuoteThatWasLeftOpen) {
  EXPECT_EQ(WithMask(R"(password="a hu; password="a hush" failed)"), "password=*** failed");
  EXPECT_EQ(WithMask("password='a b' or password='c=' failed"),
            "password=*** or password=*** failed");
  EXPECT_EQ(WithMask(R"(no "password=" in the file)"), R"(no "password=*** in the file)");
}

TEST(MaskedTextTest, HidesAPasswordWithEscapedQuotes) {
  for (const std::string value :
       {R"('\''a hush'\'')", R"('"'"'a hush'"'"')", R"(\"a hush\")", R"(\'a hush\')", "''a hush''",
        R"('a\' hush')", R"("a\" hush")", R"('a hush\')", "'a\nhush'", R"(\"a\\\"hush\")",
        R"('a\\' hush')"}) {
    EXPECT_EQ(WithMask("host=h password=" + value + " failed"), "host=h password=*** failed");
  }
  EXPECT_EQ(WithMask("password='' host='' failed"), "password=*** host='' failed");
}

TEST(MaskedTextTest, HidesAQuotedPasswordInAQuotedText) {
  for (const char* password : {"Z Z", "Z'Z", "Z' Z", "Z 'Z Z", "'Z Z", "Z Z'", "Z'Z'Z Z", "Z\" Z",
                               "\"Z Z", "Z Z\"", "Z\",\"Z", "Z\\ Z"}) {
    for (const Quoting& quote : {kBash, kShlex, kSql, kLibpq, kJson}) {
      const std::string text = "password=" + quote(password) + R"( password="Z' Z" failed)";
      for (const std::string& quoted :
           {text, kJson(text), kLibpq(text), kJson(kJson(text)), kJson(kLibpq(text)),
            kLibpq(kJson(text)), kLibpq(kLibpq(text))}) {
        EXPECT_THAT(WithMask(quoted), testing::HasSubstr("password=*** password=*** failed"))
            << quoted;
      }
    }
  }
}

TEST(MaskedTextTest, HidesPasswordsOnAdjacentLinesInJson) {
  EXPECT_EQ(WithMask(R"({"env":"PGPASSWORD='a'\nDB_PASSWORD='a hush'\n","error":"disk full"})"),
            R"({"env":"PGPASSWORD=***\nDB_PASSWORD=***\n","error":"disk full"})");
}

TEST(MaskedTextTest, HidesAPasswordWithAnUnescapedQuote) {
  for (const std::string password :
       {"'a b'hush'", R"("a"hush")", "'a'!hush'", "'a'hush", R"('a'"hush")", R"('a'"''"'hush')"}) {
    EXPECT_EQ(WithMask("password=" + password + " failed"), "password=*** failed") << password;
  }
  EXPECT_EQ(WithMask(R"({"e":"password='a'hush'","f":1})"), R"({"e":"password=***","f":1})");
  EXPECT_EQ(WithMask("(password='a b'), 'c' failed"), "(password=***), 'c' failed");
}

TEST(MaskedTextTest, HidesAQuotedPasswordRightAfterAnother) {
  for (const std::string first : {"a,", R"(a\n)", "'a'b,"}) {
    const std::string text = "password=" + first + "db_password='a hush' failed";
    EXPECT_EQ(WithMask(text), "password=*** failed");
    EXPECT_EQ(api::cli::resources::MoveCutPastPassword(text, text.find("hush")),
              text.find(" failed"));
  }
}

TEST(MaskedTextTest, HidesAPasswordThatBeginsInsideAnOpenQuote) {
  EXPECT_EQ(WithMask(R"(password="a; password='b" hush' failed)"), "password=*** failed");
  EXPECT_EQ(WithMask(R"(password="a; password='b'; password='c" hush' failed)"),
            "password=*** failed");
}

TEST(MaskedTextTest, HidesTheRestOfTheLineIfTheClosingQuoteIsMissing) {
  for (const std::string quote : {"'", "\"", "\\\"", "$'", "'."}) {
    EXPECT_EQ(WithMask("password=" + quote + "a hush\nfailed"), "password=***\nfailed");
  }
  EXPECT_EQ(WithMask("'PGPASSWORD=a hush\ncan't connect"), "'PGPASSWORD=***\ncan't connect");
}

TEST(MaskedTextTest, HidesAPasswordInAQuotedArgument) {
  for (const std::string name :
       {"PGPASSWORD=", "PASSWORD=", "db.password=", "--env=DB_PASSWORD="}) {
    for (const std::string password : {"Z Z", "Z' Z", "'Z Z", "Z Z'", "\"Z\" Z", " Z"}) {
      for (const Quoting& quote : {kBash, kShlex}) {
        EXPECT_EQ(WithMask("+ env " + quote(name + password) + " psql 'a b'"),
                  "+ env '" + name + "*** psql 'a b'")
            << quote(name + password);
      }
    }
  }
  EXPECT_EQ(WithMask("+ psql 'password=hush host=h'"), "+ psql 'password=*** host=h'");
  EXPECT_EQ(WithMask("'a_password=hush.b_password=hush' failed"), "'a_password=*** failed");
}

TEST(MaskedTextTest, HidesAPasswordWithBytesThatAreNotUtf8) {
  EXPECT_EQ(WithMask("password='\xff hush' pg://u:\xffhush@h"), "password=*** pg://u:***@h");
  EXPECT_EQ(WithMask(R"(+ PGPASSWORD=$'\377 hush' psql)"), "+ PGPASSWORD=*** psql");
}

TEST(MaskedTextTest, KeepsXmlAfterAQuotedPassword) {
  EXPECT_EQ(WithMask(R"(<a password="x"/><b>Full</b>)"), "<a password=***/><b>Full</b>");
  EXPECT_EQ(WithMask(R"(<a password="x"/hush"/> failed)"), "<a password=*** failed");
}

TEST(MaskedTextTest, KeepsCompactJsonAfterAPassword) {
  const std::string text = R"({"db":{"dsn":"pg://h?password=h\"u,sh"},"error":"Full"})";
  EXPECT_EQ(WithMask(text), R"({"db":{"dsn":"pg://h?password=***"},"error":"Full"})");
  EXPECT_EQ(api::cli::resources::MoveCutPastPassword(text, text.find("sh")), text.find("\"}"));
  for (const char* empty :
       {R"({"dsn":"password=","error":"Full"})", R"({"dsn": "password=", "@error": "Full"})"}) {
    EXPECT_EQ(WithMask(empty), empty);
  }
}

TEST(MaskedTextTest, HidesPasswordsWhereverTheStartIsCutOff) {
  const std::string text =
      R"(host="db",password="## ##",{"dsn":"password='# #'"} pg://u:##@h,pg://u:#/#@h )"
      R"(password='\''# #'\'' PGPASSWORD=## 'PGPASSWORD=# #' password='# pg://u:#@h #' failed)";
  for (std::size_t cut = 0; cut <= text.find("failed"); ++cut) {
    const std::size_t moved = api::cli::resources::MoveCutPastPassword(text, cut);
    const std::string shown = WithMask(text.substr(moved));
    EXPECT_GE(moved, cut);
    EXPECT_EQ(shown.find('#'), std::string::npos) << shown;
    EXPECT_TRUE(shown.ends_with("failed")) << shown;
  }
  EXPECT_EQ(api::cli::resources::MoveCutPastPassword(text, 2), 2U);
}

TEST(MaskedTextTest, KeepsAnAtSignInAPath) {
  for (const char* url : {"oci://registry:5000/app@sha256:ab", "http://[::1]:80/@a",
                          "ssh://git@forge:org/repo@v1", "https://host/a:b/c@d"}) {
    EXPECT_EQ(WithMask(url), url);
  }
}

}  // namespace
}  // namespace resource_cli
