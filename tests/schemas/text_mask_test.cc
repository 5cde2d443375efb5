#include "schemas/text_mask.h"

#include <ranges>

#include <gmock/gmock.h>

#include "engine/base/log_format.h"

namespace schemas {
namespace {

// Also checks that a stream of the text's lines is masked in the same way.
std::string WithMask(const std::string& text, const std::vector<std::string>& values = {}) {
  TextMask mask(ParseSensitiveWords(engine::kDefaultMaskedFields), values);
  std::string streamed;
  for (const auto line : std::views::split(text, '\n')) {
    streamed += mask.Line(std::string(line.begin(), line.end())) + "\n";
  }
  std::string shown = mask.Text(text);
  EXPECT_EQ(streamed, shown + "\n");
  return shown;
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

TEST(MaskedTextTest, HidesThePasswordOfAUrl) {
  for (const std::string password :
       {"hush", "hu/sh", "123", "123hu/sh", "/hush", "hu@sh", "a:'b\"", "\xffhush"}) {
    EXPECT_EQ(WithMask("at pg://u:" + password + "@h:5432/db now"), "at pg://u:***@h:5432/db now");
  }
  EXPECT_EQ(WithMask("redis://:hush@a redis://:hush@b"), "redis://:***@a redis://:***@b");
}

TEST(MaskedTextTest, HidesTheRestOfTheLineAfterAPasswordsName) {
  for (const std::string name :
       {"password=", "+ PGPASSWORD=", "db_password_2 =", "Pwd=", "passwd:", R"({"password")",
        R"(\"password\")", "PASSWORD '", "db.password.value=", "user[password]=", "run -pwd ",
        "--password "}) {
    EXPECT_EQ(WithMask("first\n" + name + "a \xff' hush\" b\nlast"),
              "first\n" + name + "***\nlast");
  }
}

TEST(MaskedTextTest, HidesBothPasswordsWhereTheyOverlap) {
  EXPECT_EQ(WithMask("pg://u:hush@h?password=a@hush hush"), "pg://u:***");
  EXPECT_EQ(WithMask("pg://u:hushpwd'hush@h"), "pg://u:***");
}

TEST(MaskedTextTest, NoQuotingShowsAPartOfAPassword) {
  for (const char* password : {"Z Z", "Z'Z", "Z' Z", "Z 'Z Z", "'Z Z", "Z Z'", "Z'Z'Z Z", "Z\" Z",
                               "\"Z Z", "Z Z\"", "Z\",\"Z", "Z\\ Z"}) {
    for (const Quoting& quote : {kBash, kShlex, kSql, kLibpq, kJson}) {
      for (const std::string& text :
           {"password=" + quote(password), quote(std::string("PGPASSWORD=") + password),
            quote("password") + ": " + quote(password)}) {
        for (const std::string& quoted : {text, kJson(text), kLibpq(text), kJson(kBash(text))}) {
          EXPECT_THAT(WithMask(quoted), testing::Not(testing::HasSubstr("Z"))) << quoted;
        }
      }
    }
  }
}

TEST(MaskedTextTest, HidesTheUsualFormsOfOtherSecrets) {
  for (const auto& [before, after] : std::vector<std::pair<std::string, std::string>>{
           {"sent Bearer ", " twice"},
           {"> Authorization: ", ""},
           {"Set-Cookie: ", ""},
           {"secret_key=", " region=eu"},
           {"GET /a?token=", "&page=2"},
           {"GET /a?page=2&X-Amz-Signature=", " failed"},
           {"AWS_SECRET_ACCESS_KEY = ", ""},
           {"X-Api-Key: ", " is wrong"},
           {"login --token ", " --verbose"},
           {"credentials=", ""},
           {"DB_PASS=", ""},
           {"$password =", ""},
           {"+ curl -s -u ann:", ""},
           {R"({"name":"API_TOKEN","value")", ""},
           {"- name: API_TOKEN\n  value:", "\n- name: SIZE\n  value: 3"}}) {
    EXPECT_EQ(WithMask(before + "hush" + after), before + "***" + after);
  }
  EXPECT_EQ(WithMask(R"(got {"access_token": "hu sh"})"), R"(got {"access_token": ***)");
  EXPECT_EQ(WithMask("+ export 'API_TOKEN=hu sh'\nnext"), "+ export 'API_TOKEN=***\nnext");
  for (const std::string& token : {std::string("eyJhbGc.eyJzdWI.c2ln"),
                                   "ghp_" + std::string(36, 'x'), "AKIA" + std::string(16, 'X')}) {
    EXPECT_EQ(WithMask("refused " + token + " twice"), "refused *** twice");
  }
}

TEST(MaskedTextTest, HidesASecretOfSeveralLines) {
  EXPECT_EQ(WithMask("password='hu\nsh'\\''\nhush'\nnext"), "password=***\n***\n***\nnext");
  EXPECT_EQ(WithMask("+ export 'PGPASSWORD=hu\nsh'\nnext"), "+ export 'PGPASSWORD=***\n***\nnext");
  EXPECT_EQ(WithMask("token=\"hu\nsh\"\nnext"), "token=***\n***\nnext");
  EXPECT_EQ(WithMask("db:\n  password: |\n    hu\n\n    sh\n  size: 3"),
            "db:\n  password:***\n    ***\n\n    ***\n  size: 3");
  const std::string begin = "-----BEGIN EC PRIVATE" + std::string(" KEY-----");
  EXPECT_EQ(WithMask(begin + "\nhush\n-----END EC PRIVATE KEY-----\nnext"),
            begin + "\n***\n***\nnext");
  EXPECT_EQ(WithMask("password='hush' isn't right\nnext"), "password=***\nnext");
}

TEST(MaskedTextTest, HidesEachLineOfAKnownValue) {
  EXPECT_EQ(WithMask(R"(got first, then sec"ond and "sec\"ond")", {"first\n  sec\"ond\n"}),
            R"(got ***, then *** and "***")");
  EXPECT_EQ(WithMask("true for 60 s", {"true", "60", ""}), "true for 60 s");
}

TEST(MaskedTextTest, HidesTheArgumentAfterASecretsFlag) {
  EXPECT_EQ(MaskJson(R"(["--password","hush","-v","--token=hush","next"])", {"token"}),
            R"(["--password","***","-v","--token=***","next"])");
}

// With quadratic work, these would outlast the limit of the test program.
TEST(MaskedTextTest, ALongLineOfNearSecretsEnds) {
  for (const std::string part : {"://a:", "token=", "pwd='", "token=\"a\" ", "eyJ-", "curl "}) {
    std::string text;
    while (text.size() < 400'000) {
      text += part;
    }
    EXPECT_THAT(TextMask({"token"}).Text(text + "\npwd=hush"), testing::EndsWith("***"));
  }
}

TEST(MaskedTextTest, KeepsTextThatHasNoPassword) {
  for (const char* text : {R"(FATAL: password authentication failed for user "ann")", "password=",
                           "https://host/a:b/c@d", "http://host:80/ of ann@example.com",
                           "oci://host:5000/shop/web@sha256:0a", "oci://[::1]:5000/web@sha256:0a",
                           R"(cd "$PWD" failed)", R"(run -v "$PWD:/src" web)",
                           "pull external-secrets:v1", "arn:aws:secretsmanager:eu:1:secret:db",
                           R"(secret "db" not found)", "the token has expired"}) {
    EXPECT_EQ(WithMask(text), text);
  }
}

}  // namespace
}  // namespace schemas
