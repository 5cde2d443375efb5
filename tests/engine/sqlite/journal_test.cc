// Readers beside a writer, killed writers, a long random life, and what `sqlite3` shows.

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <malloc.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/bytes.h"
#include "engine/base/thread.h"
#include "engine/memory/memory.h"
#include "engine/sqlite/connection.h"
#include "tests/conformance/conformance.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/clocks.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

using conformance::kEvents;
using conformance::Soon;
using support::StatusIs;
using testing::HasSubstr;

class FileJournalTest : public testing::Test {
 protected:
  DataDirectory data_;
};

TEST_F(FileJournalTest, TimeDoesNotGoBackOverARestart) {
  support::WallClock clock({1'000'000});
  Options options = data_.options();
  options.clock = &clock;
  EXPECT_EQ(AppendEvent(*data_.Open(options), "one").at.micros, 1'000'000);
  clock.Set({5});
  EXPECT_EQ(AppendEvent(*data_.Open(options), "two").at.micros, 1'000'000);
}

TEST_F(FileJournalTest, ReadOnlyShowsTheJournalAndTakesNoWrites) {
  const auto engine = data_.Open();
  for (int i = 0; i < 10; ++i) {
    AppendEvent(*engine, std::string(900, 'x'));
  }
  ASSERT_OK_AND_ASSIGN(const auto reader, OpenReadOnly(data_.path()));
  EXPECT_EQ(Bytes(AllRows(*reader)), Bytes(AllRows(*engine)));
  EXPECT_EQ(reader->journal().catalogue().size(), 3U);
  EXPECT_THAT(reader->journal().Begin(Soon()), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(reader->CheckReady(Soon()), StatusIs(absl::StatusCode::kUnavailable));
  AppendEvent(*engine, "after it was opened");
  EXPECT_EQ(AllRows(*reader).size(), 10U);
}

TEST_F(FileJournalTest, ReadersBesideAWriterSeeWholeTransactions) {
  const auto engine = data_.Open();
  AppendEvent(*engine, "first");
  std::atomic<bool> done = false;
  std::atomic<std::uint64_t> committed = 1;
  Thread writer("writer", [&] {
    // So many, and no more: a reader that falls behind must not chase a journal that grows.
    for (std::size_t i = 0; i < 1500; ++i) {
      AppendEvent(*engine, std::string(i % 700, 'w'));
      ++committed;
    }
    done = true;
  });
  for (bool last = false; !last;) {
    last = done;
    const std::uint64_t before = committed;
    const auto reader = OpenReadOnly(data_.path());
    EXPECT_OK(reader);
    const std::vector<Record> rows = reader.ok() ? AllRows(**reader) : std::vector<Record>();
    EXPECT_GE(rows.size(), before);
    EXPECT_EQ(rows.size(), rows.empty() ? 0 : Raw(rows.back().position));
  }
}

// Any transactions on a file store, closed and opened now and then, and on
// the memory backend: both read the same, by every door.
TEST_F(FileJournalTest, ALongLifeIsTheSameAsInMemory) {
  support::SeededRandom random;
  const auto memory = memory::Open(conformance::Streams());
  auto engine = data_.Open();
  for (int step = 0; step < 300; ++step) {
    ASSERT_OK_AND_ASSIGN(auto transaction, engine->journal().Begin(Soon()));
    ASSERT_OK_AND_ASSIGN(const LockedState state, transaction->Read({}));
    conformance::RowBuilder rows(state);
    for (std::uint64_t i = 0; i <= random.Below(4); ++i) {
      const StreamId stream{static_cast<std::uint32_t>(1 + random.Below(3))};
      rows.Add(stream, stream == conformance::kThings ? std::to_string(random.Below(20)) : "",
               std::string(random.Below(800), 'r'));
    }
    ASSERT_OK(transaction->Append(rows.rows(), {}));
    if (random.Below(10) == 0) {
      continue;  // Dropped.
    }
    ASSERT_EQ(transaction->Commit(Deadline::Infinite()).kind, CommitOutcome::Kind::kCommitted);
    transaction.reset();
    ASSERT_OK_AND_ASSIGN(auto model, memory->journal().Begin(Soon()));
    ASSERT_OK(model->Append(rows.rows(), {}));
    ASSERT_EQ(model->Commit(Deadline::Infinite()).kind, CommitOutcome::Kind::kCommitted);
    if (random.Below(40) == 0) {
      engine.reset();
      engine = data_.Open();
    }
    Cursors after = conformance::FromTheStart();
    for (StreamCursor& cursor : after) {
      cursor.position = Position{random.Below(300)};
    }
    ASSERT_OK_AND_ASSIGN(const News ours, engine->journal().ReadAfter(after, Soon()));
    ASSERT_OK_AND_ASSIGN(const News theirs, memory->journal().ReadAfter(after, Soon()));
    ASSERT_EQ(Bytes(ours.rows), Bytes(theirs.rows));
    ASSERT_OK_AND_ASSIGN(const auto tails, engine->journal().Tails(Soon()));
    ASSERT_OK_AND_ASSIGN(const auto model_tails, memory->journal().Tails(Soon()));
    EXPECT_EQ(tails[0].last_payload, model_tails[0].last_payload);
    EXPECT_EQ(tails[2].digest, model_tails[2].digest);
  }
}

// Opens, appends for ever and writes each acknowledged position to `acks`. In a child process.
[[noreturn]] void WriteUntilKilled(const Options& options, int acks) {
  auto engine = file::Open(conformance::Streams(), options);
  while (engine.ok()) {
    auto transaction = (*engine)->journal().Begin(Deadline::Infinite());
    if (!transaction.ok()) {
      break;
    }
    const auto state = (*transaction)->Read({});
    conformance::RowBuilder rows(*state);
    rows.Add(kEvents, "", std::string(Raw(state->last_tx) % 900, 'k'));
    rows.Add(conformance::kAudit, "", "audit");
    if (!(*transaction)->Append(rows.rows(), {}).ok() ||
        (*transaction)->Commit(Deadline::Infinite()).kind != CommitOutcome::Kind::kCommitted) {
      break;
    }
    const std::uint64_t position = Raw(rows.rows().front().position);
    if (write(acks, &position, sizeof(position)) != sizeof(position)) {
      break;
    }
  }
  _exit(2);
}

TEST_F(FileJournalTest, AWriterThatIsKilledLosesNothingAcknowledged) {
  support::SeededRandom random;
  Options options = data_.options();
  options.disk = nullptr;  // The real one.
  std::uint64_t acknowledged = 0;
  for (int round = 0; round < 10; ++round) {
    int pipe_fds[2];
    ASSERT_EQ(pipe2(pipe_fds, O_CLOEXEC), 0);
    const Fd acks(pipe_fds[0]);
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      WriteUntilKilled(options, pipe_fds[1]);
    }
    close(pipe_fds[1]);
    // After so many acknowledgements the child is at a random place of the next ones.
    std::uint64_t position = 0;
    for (std::uint64_t left = 1 + random.Below(40); left > 0; --left) {
      ASSERT_EQ(read(acks.get(), &position, sizeof(position)), ssize_t{sizeof(position)});
    }
    kill(child, SIGKILL);
    while (read(acks.get(), &position, sizeof(position)) == ssize_t{sizeof(position)}) {
    }
    ASSERT_EQ(waitpid(child, nullptr, 0), child);
    ASSERT_GT(position, acknowledged);
    acknowledged = position;

    const auto engine = data_.Open();
    ASSERT_NE(engine, nullptr);
    ASSERT_OK_AND_ASSIGN(const auto tails, engine->journal().Tails(Soon()));
    EXPECT_GE(Raw(tails[1].position), acknowledged);
    EXPECT_EQ(tails[0].position, tails[1].position);  // Records and audit agree.
    EXPECT_EQ(AllRows(*engine).size(), 2 * Raw(tails[1].position));
  }
}

TEST_F(FileJournalTest, TheLogDoesNotGrowWithTheHistory) {
  const auto engine = data_.Open();
  for (int i = 0; i < 24; ++i) {
    AppendEvent(*engine, std::string(kMaxRecordBytes, 'x'));
  }
  EXPECT_LT(std::filesystem::file_size(data_.path() + "/halo.db-wal"), 8U << 20);
}

TEST_F(FileJournalTest, TenTimesTheHistoryTakesNoMoreMemory) {
  const auto engine = data_.Open();
  const auto memory_after = [&engine](int rows) {
    for (int i = 0; i < rows; ++i) {
      AppendEvent(*engine, std::string(8000, 'x'));
    }
    AllRows(*engine);
    return mallinfo2().uordblks;
  };
  const std::size_t at_first = memory_after(400);
  EXPECT_LT(memory_after(3600), at_first + 100'000);
}

TEST_F(FileJournalTest, SqlShowsEverySeam) {
  using testing::ElementsAre;
  const auto engine = data_.Open();
  support::AppendOne(engine->journal(), conformance::kAudit, "", R"({"actor":"ana"})");
  ASSERT_OK(engine->key_value().Put("k", "v", std::nullopt, Soon()));
  ASSERT_OK(engine->leases().Acquire("leader", "a", std::chrono::minutes(1), Soon()));
  ASSERT_OK(engine->presence().Beat({"one", {}, {{kEvents, Position{7}}}}, Soon()));
  EXPECT_THAT(data_.Sql("select seq || actor from halo_audit"), ElementsAre("1ana"));
  EXPECT_THAT(data_.Sql("select key || value from halo_kv"), ElementsAre("kv"));
  EXPECT_THAT(data_.Sql("select holder from halo_leases where name = 'leader'"), ElementsAre("a"));
  EXPECT_THAT(data_.Sql("select positions from halo_heartbeat where replica = 'one'"),
              ElementsAre("[7]"));
  EXPECT_THAT(data_.Sql("pragma journal_mode"), ElementsAre("wal"));
}

TEST_F(FileJournalTest, ColumnsAreNamedAsOnPostgres) {
  data_.Open().reset();
  std::ostringstream postgres;
  for (const auto& entry : std::filesystem::directory_iterator(HALO_SOURCE_ROOT "/migrations")) {
    if (entry.is_regular_file()) {
      postgres << std::ifstream(entry.path()).rdbuf();
    }
  }
  std::vector<std::string> columns = data_.Sql(
      "select t.name || '.' || c.name from sqlite_schema t, pragma_table_info(t.name) c "
      "where t.type = 'table'");
  std::erase_if(columns, [&](const std::string& name) {
    return postgres.view().find("column " + name + " is") != std::string::npos;
  });
  EXPECT_THAT(columns, testing::ElementsAre("halo_streams.keyed", "halo_streams.chained"));
}

TEST_F(FileJournalTest, AWriteLockOfAnotherProgramFailsWritesButNotReads) {
  const auto engine = data_.Open();
  AppendEvent(*engine, "one");
  const auto other = sqlite::Connection::Open(data_.path() + "/halo.db", "").value();
  ASSERT_OK(other->Run("begin immediate"));
  EXPECT_THAT(engine->key_value().Put("k", "v", {}, Deadline::After(std::chrono::milliseconds(20))),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("locked by another program")));
  EXPECT_EQ(AllRows(*engine).size(), 1U);
  ASSERT_OK(other->Run("rollback"));
  AppendEvent(*engine, "two");
}

}  // namespace
}  // namespace engine::file::inline libhalo
