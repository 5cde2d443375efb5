#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"
#include "tests/released/journal_rows.h"

namespace embedding {
namespace {

TEST_F(EmbeddingTest, InstalledHeadersAreTheListedOnesAndEachCompilesAlone) {
  Install();
  EXPECT_EQ(Shell(R"sh(find root/include -name '*.h' | sed 's,.*/halo/engine/,,' | sort)sh"),
            Shell(R"sh(sed '1,/^## Public headers/d' "$building" | grep -oP '[\w/]+\.h\b' |
                         sort)sh"));
  Shell(R"sh(
    diff <(cd "$SOURCE/engine" && ls *.h) <(cd root/include/halo/engine && ls *.h)
    for header in $(find root/include -name '*.h' | sed 's,.*/halo/,,'); do
      echo "#include <$header>" |
        g++ -std=c++20 -Wall -Werror -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
    done
  )sh");
  EXPECT_THAT(Shell("pkg-config --cflags halo-engine"),
              testing::Not(testing::HasSubstr("HALO_MUTANTS")));
}

TEST_F(EmbeddingTest, PageShowsTheExampleWhichIsShortAndHasNoSubclass) {
  const std::string example = Shell(R"sh(cat "$SOURCE/engine/examples/ledger.cc")sh");
  EXPECT_EQ(Shell("block cpp"), example);
  EXPECT_LE(std::ranges::count(example, '\n'), 60);
  EXPECT_THAT(example, testing::Not(testing::ContainsRegex("(class|struct) [^;{]*:")));
}

TEST_F(EmbeddingTest, ProgramBuildsWithPkgConfigFromAMovedPrefix) {
  Install();
  Shell(R"sh(cp "$(find root -name ledger.cc)" .; block sh | sh -e)sh");
  ExpectRunsOnBothStores("./ledger");
}

TEST_F(EmbeddingTest, ProgramKeepsItsOwnStatusMacros) {
  Install();
  EXPECT_EQ(Shell(R"sh(
    printf '%s\n' '#define RETURN_IF_ERROR(x) own' '#define ASSIGN_OR_RETURN(x, y) own' \
      '#include <engine/store.h>' 'RETURN_IF_ERROR(1) ASSIGN_OR_RETURN(1, 2)' |
      g++ -std=c++20 -xc++ -E -P - $(pkg-config --cflags halo-engine) | tail -n 1
    ! grep -rP '^[^/]*(?<!_|#define )(RETURN_IF_ERROR|ASSIGN_OR_RETURN)\(' root/include
  )sh"),
            "own own\n");
}

TEST_F(EmbeddingTest, StatusMacrosNestWithGcc) {
  Install();
  Shell(R"sh(
    printf '%s\n' '#include <engine/base/status_macros.h>' \
      'absl::Status F(absl::StatusOr<int> n) {' 'RETURN_IF_ERROR([&]() -> absl::Status {' \
      'ASSIGN_OR_RETURN(*n, n);' 'ASSIGN_OR_RETURN(*n, n);' \
      'return n.status(); }());' 'return n.status(); }' |
      g++ -std=c++20 -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
  )sh");
}

// g++ 12 crashes on this if the member that is left out is declared with `= {}`.
TEST_F(EmbeddingTest, AFunctionReturnsATableWithACodecInBracesWithGcc) {
  Install();
  Shell(R"sh(
    printf '%s\n' '#include <engine/table.h>' 'int Add(int, std::string_view);' \
      'std::string Save(int);' 'int Load(std::string_view);' \
      'engine::EventTable<int> Sums() { return {1, "sums", Add, {.save = Save, .load = Load}}; }' |
      g++ -std=c++20 -Wall -Wextra -Werror -xc++ -fsyntax-only - $(pkg-config --cflags halo-engine)
  )sh");
}

TEST_F(EmbeddingTest, SubprojectNeedsOnlyTheEnginesDependenciesAndInstallsNothing) {
  ConfigureSubproject();
  EXPECT_EQ(Shell("meson introspect build --installed"), "{}\n");
  EXPECT_EQ(Shell(R"sh(grep -oP '^(Run-time dependency|Program) \K(?!absl_)\S+(?= found)' \
                         build/meson-logs/meson-log.txt | LC_ALL=C sort -u | xargs)sh"),
            "libcrypto libpq libpqxx libssl libxxhash python3 rocksdb sqlite3 threads\n");
}

class ReleasedProgramTest : public EmbeddingTest {
 protected:
  // Compiles the program `name` of a release with today's library, and unpacks its stores.
  void Prepare(const std::string& commit, const std::string& name) const {
    Install();
    Shell(R"sh(
      sed -Ef "$SOURCE/tests/released/upgrade_steps.sed" "$SOURCE/tests/released/$1.cc.txt" \
        >program.cc
      schema=$SOURCE/tests/released/$1.fbs
      [ ! -e "$schema" ] || flatc --cpp --gen-object-api "$schema"
      g++ -std=c++20 program.cc -o program $(pkg-config --cflags --libs halo-engine)
      tar --no-same-owner -xf "$SOURCE/tests/released/$1.tar.gz"
    )sh",
          commit + "/" + name);
  }

  // A psql from before August 2025 does not know \restrict.
  void Load(const std::string& dump, const std::string& url) const {
    Shell(R"(grep -vE '^\\(un)?restrict ' )" + dump + R"( | psql -Xq -v ON_ERROR_STOP=1 "$1")",
          url);
  }

  // Returns the variables that set a program's clock to the time that the release recorded.
  std::vector<std::string> RecordedClock(const std::string& commit) const {
    const std::string offset = Shell(R"sh(
      time=$(grep -oPm1 '"time": \K\d+' "$SOURCE/tests/released/$1/expected.json")
      printf %+d $((time - EPOCHSECONDS))
    )sh",
                                     commit);
    return {"LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME=" + offset,
            "FAKETIME_DONT_FAKE_MONOTONIC=1"};
  }

  // Runs `library check` of a release on both of its stores. The rows that meet the SQL condition
  // `lasting` must stay as they are.
  void ExpectRecordedOutput(const std::string& commit, const std::string& lasting) const {
    const std::vector<std::string> clock = RecordedClock(commit);
    ASSERT_OK_AND_ASSIGN(const auto cluster, support::PostgresCluster::Start(
                                                 {.settings = {{"fsync", "off"}}, .env = clock}));
    ASSERT_OK_AND_ASSIGN(const std::string url, cluster->CreateDatabase("library"));
    Prepare(commit, "library");
    Load("library/postgres/dump.sql", url);
    std::string check = "env";
    for (const std::string& variable : clock) {
      check += " '" + variable + "'";
    }
    check += " ./program check \"$1\" ";
    for (const auto& [folder, store] : std::map<std::string, std::string>{
             {"library/files", PathOf("library/files/data")}, {"library/postgres", url}}) {
      const released::JournalRows old_rows = released::ReadJournalRows(store, lasting);
      EXPECT_EQ(Shell(check + folder, store), Shell("cat \"$1/expected.txt\"", folder)) << folder;
      released::ExpectOnlyAddedRows(old_rows, store);
    }
  }

  std::string PathOf(const std::string& name) const { return Shell("printf %s \"$PWD/$1\"", name); }
};

TEST_F(ReleasedProgramTest, NotesPortedToAStoreOpenTheStoresOfTheAdvancedHeaders) {
  ASSERT_OK_AND_ASSIGN(const std::string old_url, support::SharedCluster().CreateDatabase("old"));
  Prepare("ca59039", "notes");
  Load("notes.sql", old_url);
  const released::JournalRows rows_on_files = released::ReadJournalRows(PathOf("notes-data"));
  const released::JournalRows rows_on_postgres = released::ReadJournalRows(old_url);
  for (const std::string& store : {std::string("notes-data"), old_url}) {
    EXPECT_EQ(Shell("./program \"$1\"", store), "#1 hello\n#2 signed\n#3 ported\n") << store;
  }
  released::ExpectOnlyAddedRows(rows_on_files, PathOf("notes-data"));
  released::ExpectOnlyAddedRows(rows_on_postgres, old_url);
}

TEST_F(ReleasedProgramTest, BankNeedsOnlyTheUpgradeStepsAndPrintsWhatItsReleasePrinted) {
  ExpectRecordedOutput("cd6c28a", "true");
}

TEST_F(ReleasedProgramTest, ShopNeedsOnlyTheUpgradeStepsAndPrintsWhatItsReleasePrinted) {
  // The program's last step purges the stream `customers`.
  ExpectRecordedOutput("f6139a6", "stream_id <> 4");
}

TEST_F(ReleasedProgramTest, ToolsVerifyTheShopsStoresAndPrintWhatItsReleasePrinted) {
  ASSERT_OK_AND_ASSIGN(const std::string url, support::SharedCluster().CreateDatabase("shop"));
  Shell(R"sh(tar --no-same-owner -xf "$SOURCE/tests/released/f6139a6/library.tar.gz")sh");
  Load("library/postgres/dump.sql", url);
  Shell(R"sh((umask 077; echo "$1" >url); "$BUILD/api/main/halo-server" migrate \
               --database-url-file url)sh",
        url);
  for (const auto& [folder, flag] :
       std::map<std::string, std::string>{{"library/files", "--data-dir=library/files/data"},
                                          {"library/postgres", "--database-url-file=url"}}) {
    const std::string printed = Shell(R"sh(
      halo=$BUILD/api/main/halo
      "$halo" journal verify "$1" >&2
      for stream in $("$halo" journal streams "$1" | awk 'NR > 1 { print $1 }'); do
        "$halo" journal cat "$1" --stream "$stream" \
          --schema "$SOURCE/tests/released/f6139a6/library.fbs" --root-type tills=Payment \
          --root-type refunds=Refund --root-type customers=Customer | jq -c .
      done
    )sh",
                                      flag);
    EXPECT_EQ(printed, Shell(R"sh(jq -c '.[][]' "$1/journal.json")sh", folder)) << folder;
  }
}

}  // namespace
}  // namespace embedding
