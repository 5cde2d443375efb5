// The library programs of the releases open their stores with today's library, and today's tools
// read those stores (tests/released/README.md).

#include <future>
#include <memory>
#include <string>
#include <vector>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/embedding/fixture.h"
#include "tests/released/journal_rows.h"

namespace embedding {
namespace {

// It expects the variables `folder` and `store`, and the array `schema` with further flags. Today's
// rows may have further members. A person's key is no part of the comparison.
constexpr char kCompareJournal[] = R"sh(
  halo=$BUILD/api/main/halo
  "$halo" journal verify "$store" >&2
  jq 'del(.["person-keys"][]?.hex)' "$folder/journal.json" >recorded.json
  "$halo" journal cat "$store" "${schema[@]}" | jq -s --slurpfile recorded recorded.json '
    def kept($old):
      if type == "object" and ($old | type) == "object" then
        with_entries(.key as $key | select($old | has($key)) | .value |= kept($old[$key]))
      elif type == "array" and ($old | type) == "array" then
        [range(length) as $i | .[$i] | kept($old[$i])]
      else . end;
    . as $rows | $recorded[0] |
      with_entries(.key as $name | .value as $old |
        .value = ($rows | map(select(.stream == $name)) | kept($old)))' >printed.json
  diff <(jq -S . recorded.json) <(jq -S . printed.json)
)sh";

class ReleasedProgramTest : public EmbeddingTest {
 protected:
  // Unpacks the stores of a program such as "cd6c28a/library".
  void Unpack(const std::string& program) const {
    Shell(R"sh(tar --no-same-owner -xf "$SOURCE/tests/released/$1.tar.gz")sh", program);
  }

  // Compiles a program with today's library, after the changelog's upgrade steps.
  void CompileUpgraded(const std::string& program) const {
    Install();
    Shell(R"sh(
      sed -Ef "$SOURCE/tests/released/upgrade_steps.sed" "$SOURCE/tests/released/$1.cc.txt" \
        >program.cc
      schema=$SOURCE/tests/released/$1.fbs
      [ ! -e "$schema" ] || flatc --cpp --gen-object-api "$schema"
      g++ -std=c++20 program.cc -o program $(pkg-config --cflags --libs halo-engine)
    )sh",
          program);
  }

  // Returns the URL of a new database. A psql from before August 2025 does not know \restrict.
  std::string Restore(const std::string& dump, support::PostgresCluster& cluster) const {
    std::string url = cluster.CreateDatabase("released").value();
    Shell(R"(grep -vE '^\\(un)?restrict ' )" + dump + R"( | psql -Xq -v ON_ERROR_STOP=1 "$1")",
          url);
    return url;
  }

  // Sets the clock of the programs and of `cluster_` to the time that the release recorded.
  void StartAtRecordedTime(const std::string& commit) {
    const std::string offset = Shell(R"sh(
      time=$(grep -oPm1 '"time": \K\d+' "$SOURCE/tests/released/$1/expected.json")
      printf %+d $((time - EPOCHSECONDS))
    )sh",
                                     commit);
    const std::vector<std::string> clock = {"LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1",
                                            "FAKETIME=" + offset, "FAKETIME_DONT_FAKE_MONOTONIC=1"};
    for (const std::string& variable : clock) {
      check_ += " '" + variable + "'";
    }
    check_ += " ./program check ";
    ASSERT_OK_AND_ASSIGN(
        cluster_, support::PostgresCluster::Start({.settings = {{"fsync", "off"}}, .env = clock}));
  }

  bool HasDump(const std::string& folder) const {
    return !Shell(R"sh(find "$1" -name dump.sql)sh", folder).empty();
  }

  // Runs `library check` on the store of each folder. The rows that meet the SQL condition
  // `lasting` must stay as they are. The programs mostly wait, so they run at once.
  void ExpectRecordedOutput(const std::vector<std::string>& folders,
                            const std::string& lasting) const {
    std::vector<std::future<void>> checks;
    checks.reserve(folders.size());
    for (const std::string& folder : folders) {
      const std::string store =
          HasDump(folder) ? Restore(folder + "/dump.sql", *cluster_) : PathOf(folder + "/data");
      checks.push_back(std::async(std::launch::async, [this, folder, store, &lasting] {
        const released::JournalRows old_rows = released::ReadJournalRows(store, lasting);
        // The changelog of 0.8.0 names this one change.
        EXPECT_EQ(
            Shell(check_ + "\"$1\" " + folder, store),
            Shell("sed '/^a put without the recorded index/s/FAILED_PRECONDITION/UNAVAILABLE/' "
                  "\"$1/expected.txt\"",
                  folder))
            << folder;
        released::ExpectOnlyAddedRows(old_rows, store);
      }));
    }
  }

  // Compares what the tools print of the store of each folder with its journal.json.
  void ExpectRecordedJournal(const std::vector<std::string>& folders,
                             const std::string& schema_flags = "") const {
    for (const std::string& folder : folders) {
      std::string store = "--data-dir=" + folder + "/data";
      if (HasDump(folder)) {
        store = "--database-url-file=url";
        Shell(R"sh((umask 077; echo "$1" >url)
                   "$BUILD/api/main/halo-server" migrate --database-url-file=url)sh",
              Restore(folder + "/dump.sql", support::SharedCluster()));
      }
      Shell(absl::StrFormat("folder=%s store=%s schema=(%s)%s", folder, store, schema_flags,
                            kCompareJournal));
    }
  }

  std::string PathOf(const std::string& name) const { return Shell("printf %s \"$PWD/$1\"", name); }

  std::string check_ = "env";  // The command `library check`, without its arguments.
  std::unique_ptr<support::PostgresCluster> cluster_;
};

const std::vector<std::string> kWrittenFolders = {"library/files", "library/postgres"};

TEST_F(ReleasedProgramTest, NotesPortedToAStoreOpenTheStoresOfTheAdvancedHeaders) {
  CompileUpgraded("ca59039/notes");
  Unpack("ca59039/notes");
  for (const std::string& store :
       {PathOf("notes-data"), Restore("notes.sql", support::SharedCluster())}) {
    const released::JournalRows old_rows = released::ReadJournalRows(store);
    EXPECT_EQ(Shell("./program \"$1\"", store), "#1 hello\n#2 signed\n#3 ported\n") << store;
    released::ExpectOnlyAddedRows(old_rows, store);
  }
}

TEST_F(ReleasedProgramTest, BankNeedsOnlyTheUpgradeStepsAndPrintsWhatItsReleasePrinted) {
  CompileUpgraded("cd6c28a/library");
  Unpack("cd6c28a/library");
  ASSERT_NO_FATAL_FAILURE(StartAtRecordedTime("cd6c28a"));
  ExpectRecordedOutput(kWrittenFolders, "true");
}

TEST_F(ReleasedProgramTest, ShopNeedsOnlyTheUpgradeStepsAndPrintsWhatItsReleasePrinted) {
  CompileUpgraded("f6139a6/library");
  Unpack("f6139a6/library");
  ASSERT_NO_FATAL_FAILURE(StartAtRecordedTime("f6139a6"));
  // The program's last step purges the stream `customers`.
  ExpectRecordedOutput(kWrittenFolders, "stream_id <> 4");
}

TEST_F(ReleasedProgramTest, ToolsVerifyTheShopsStoresAndPrintWhatItsReleasePrinted) {
  Unpack("f6139a6/library");
  ExpectRecordedJournal(kWrittenFolders, R"(--schema "$SOURCE/tests/released/f6139a6/library.fbs" )"
                                         "--root-type tills=Payment --root-type refunds=Refund "
                                         "--root-type customers=Customer");
}

TEST_F(ReleasedProgramTest, HelpDeskNeedsNoEditAndPrintsWhatItsReleasePrinted) {
  Install();
  Shell(R"sh(g++ -std=c++20 -xc++ "$SOURCE/tests/released/290db34/library.cc.txt" -o program \
               $(pkg-config --cflags --libs halo-engine-disk))sh");
  Unpack("290db34/library");
  ASSERT_NO_FATAL_FAILURE(StartAtRecordedTime("290db34"));

  // The source of the move is the store of `files`, and opens once it is reclaimed.
  Shell(R"sh(mkdir library/reclaimed
             mv library/moved/source library/reclaimed/data
             cp library/files/{bookmarks,expected.txt} library/reclaimed)sh");
  EXPECT_THAT(Shell("! " + check_ + "library/reclaimed/data library/reclaimed 2>&1"),
              testing::HasSubstr("moved"));
  Shell(R"sh("$BUILD/api/main/halo" store reclaim --data-dir library/reclaimed/data)sh");

  // The program erases a key of the stream 3, and compacts Halo's own streams.
  ExpectRecordedOutput(
      {"library/files", "library/postgres", "library/moved", "library/forked", "library/reclaimed"},
      "stream_id in (1, 2, 4, 5, 6, 7)");
}

TEST_F(ReleasedProgramTest, ToolsVerifyTheHelpDesksStoresAndPrintWhatItsReleasePrinted) {
  Unpack("290db34/library");
  ExpectRecordedJournal({"library/files", "library/postgres", "library/moved", "library/forked"});
}

}  // namespace
}  // namespace embedding
