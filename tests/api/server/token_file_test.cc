#include "api/server/token_file.h"

#include <filesystem>
#include <set>

#include <gmock/gmock.h>

#include "api/common/quoting.h"
#include "tests/support/logs.h"
#include "tests/support/private_directory.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

using testing::HasSubstr;

constexpr char kAnn[] = "ann:5f1d83c0a97be246\n";
constexpr char kBob[] = "bob:c81e4a07f3b95d26\n";

class TokenFileWatcherTest : public testing::Test {
 protected:
  // Returns the names that have a token once the watcher has taken the change.
  std::string Names() {
    EXPECT_FALSE(watcher_.Poll().has_value());
    const std::optional<AdminTokens> tokens = watcher_.Poll();
    EXPECT_FALSE(watcher_.Poll().has_value());
    if (!tokens) {
      return "unchanged";
    }
    std::set<std::string> names;
    for (const auto& [hash, name] : tokens->names_by_hash()) {
      names.insert(name);
    }
    return JoinTexts(names, " ");
  }
  std::string Write(const std::string& text) { return directory_->Write("tokens", text).value(); }

  const std::unique_ptr<support::PrivateDirectory> directory_ =
      support::PrivateDirectory::Make().value();
  const std::string path_ = Write("");
  TokenFileWatcher watcher_{path_};
};

TEST_F(TokenFileWatcherTest, OnlyStableContentsCount) {
  Write("ann:5f1d");
  EXPECT_FALSE(watcher_.Poll().has_value());
  Write(kAnn);
  EXPECT_EQ(Names(), "ann");
}

TEST_F(TokenFileWatcherTest, ABadLineCostsOnlyItself) {
  Write(std::string(kAnn) + kBob);
  ASSERT_EQ(Names(), "ann bob");
  for (const char* bad : {"no colon\n", "cy:123\n", "cy:\n"}) {
    Write(std::string(bad) + kBob);
    EXPECT_EQ(Names(), "bob") << bad;
  }
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("line 1")).Times(3));
  // Nobody can tell who acts with a token that two names share.
  Write(std::string(kAnn) + "cy:5f1d83c0a97be246\n" + kAnn + kBob);
  EXPECT_EQ(Names(), "bob");
}

TEST_F(TokenFileWatcherTest, AMissingFileHasNoTokens) {
  Write(kAnn);
  ASSERT_EQ(Names(), "ann");
  std::filesystem::remove(path_);
  EXPECT_EQ(Names(), "");
  Write(kAnn);
  EXPECT_EQ(Names(), "ann");
}

TEST_F(TokenFileWatcherTest, TheStartNamesEveryWeakTokenWithoutQuotingIt) {
  for (const std::string weak :
       {"123", "5f1d83c0a97be24", "passwordpassword", "0123456789abcdef0123456789abcdef",
        "abc #defghijklmnopqrstuvwxyz"}) {
    EXPECT_THAT(ReadOperatorTokens(Write("cy:" + weak + "\n" + kAnn + "di:1\n")),
                support::StatusIs(absl::StatusCode::kFailedPrecondition,
                                  testing::AllOf(HasSubstr("line 1: the token can be guessed"),
                                                 HasSubstr("\n" + path_ + ": line 3"),
                                                 testing::Not(HasSubstr(" " + weak)))))
        << weak;
  }
  EXPECT_OK(ReadOperatorTokens(Write(std::string(kAnn) + "cy:x7$Qp!v2#Lm9&zRk\n")));
}

}  // namespace
}  // namespace api
