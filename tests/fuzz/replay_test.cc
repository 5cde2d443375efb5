// Runs each fuzz target on its seeds and on every input that once found a fault.

#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "tests/fuzz/target.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"
#include "tests/support/status_matchers.h"

namespace fuzz {

void PrintTo(const Target& target, std::ostream* out) {
  *out << target.name;
}

namespace {

class FuzzReplayTest : public testing::TestWithParam<Target> {};

TEST_P(FuzzReplayTest, SeedsAndFindingsKeepTheProperties) {
  const auto directory = support::PrivateDirectory::Make().value();
  const std::string inputs = directory->path() + "/inputs";
  ASSERT_OK(support::RunToSuccess(
      {{"python3", HALO_SOURCE_ROOT "/tests/fuzz/seeds.py", GetParam().name, inputs}},
      engine::Deadline::After(std::chrono::minutes(1))));

  int accepted = 0;
  for (const auto& entry : std::filesystem::directory_iterator(inputs)) {
    std::ifstream file(entry.path(), std::ios::binary);
    const std::string input(std::istreambuf_iterator<char>(file), {});
    EXPECT_NO_THROW(accepted += GetParam().run(input) ? 1 : 0)
        << entry.path().filename() << ": " << testing::PrintToString(input.substr(0, 500));
  }
  RecordProperty("accepted", accepted);
  EXPECT_GT(accepted, 0) << "no seed gets through the parser";
}

INSTANTIATE_TEST_SUITE_P(Fuzz, FuzzReplayTest,
                         testing::ValuesIn(Targets().begin(), Targets().end()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace fuzz
