#include "tests/engine/sqlite/data_directory.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include <sys/stat.h>

#include "engine/base/bytes.h"
#include "engine/sqlite/connection.h"
#include "tests/conformance/conformance.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

std::unique_ptr<support::PrivateDirectory> MakeDirectory() {
  auto made = support::PrivateDirectory::Make();
  EXPECT_OK(made);
  return *std::move(made);
}

std::string ReadBytes(const std::filesystem::path& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

}  // namespace

HastyDisk& Hasty() {
  static HastyDisk disk;
  return disk;
}

DataDirectory::DataDirectory() : private_(MakeDirectory()) {}

Options DataDirectory::options() const {
  return {.dir = path(), .on_fatal = [](const absl::Status&) {}, .disk = &Hasty()};
}

std::unique_ptr<Engine> DataDirectory::Open(Options options) const {
  auto engine = file::Open(conformance::Streams(), std::move(options));
  EXPECT_OK(engine);
  return engine.ok() ? *std::move(engine) : nullptr;
}

absl::Status DataDirectory::TryOpen() const {
  return file::Open(conformance::Streams(), options()).status();
}

std::vector<std::string> DataDirectory::Sql(const char* sql) const {
  std::vector<std::string> rows;
  const auto connection = sqlite::Connection::Open(path() + "/halo.db", "").value();
  EXPECT_OK(connection->Run(sql, {},
                            [&rows](sqlite::ResultRow& row) { rows.emplace_back(row.Bytes(0)); }));
  return rows;
}

Files DataDirectory::ReadAll() const {
  Files files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path())) {
    // SQLite rebuilds its index of the log.
    if (entry.is_regular_file() && entry.path().filename() != "halo.db-shm") {
      files[entry.path().lexically_relative(path())] = ReadBytes(entry.path());
    }
  }
  return files;
}

void DataDirectory::WriteAll(const Files& files) const {
  std::filesystem::remove_all(path());
  mkdir(path().c_str(), 0700);
  for (const auto& [name, bytes] : files) {
    std::ofstream(path() + "/" + name, std::ios::binary) << bytes;
    chmod((path() + "/" + name).c_str(), 0600);
  }
}

CommitOutcome TryAppendEvent(Engine& engine, const std::string& payload) {
  const auto failed = [](absl::Status why) {
    return CommitOutcome{CommitOutcome::Kind::kFailed, std::move(why)};
  };
  auto transaction = engine.journal().Begin(conformance::Soon());
  if (!transaction.ok()) {
    return failed(transaction.status());
  }
  const auto state = (*transaction)->Read({});
  if (!state.ok()) {
    return failed(state.status());
  }
  const absl::Status appended =
      (*transaction)
          ->Append(conformance::RowBuilder(*state).Add(conformance::kEvents, "", payload).rows(),
                   {});
  return appended.ok() ? (*transaction)->Commit(conformance::Soon()) : failed(appended);
}

Record AppendEvent(Engine& engine, const std::string& payload) {
  const CommitOutcome outcome = TryAppendEvent(engine, payload);
  EXPECT_EQ(outcome.kind, CommitOutcome::Kind::kCommitted) << outcome.why;
  const auto tails = engine.journal().Tails(conformance::Soon());
  EXPECT_OK(tails);
  const auto rows = engine.journal().ReadStream(conformance::kEvents, (*tails)[1].position, 1,
                                                conformance::Soon());
  EXPECT_OK(rows);
  return rows->front();
}

std::vector<Record> AllRows(Engine& engine) {
  std::vector<Record> rows;
  const auto take = [&](std::span<const Record> batch) {
    rows.insert(rows.end(), batch.begin(), batch.end());
    return absl::OkStatus();
  };
  EXPECT_OK(engine.journal().Scan({.after = conformance::FromTheStart(), .through = {}}, take,
                                  conformance::Soon()));
  return rows;
}

std::vector<std::string> AllPayloads(Engine& engine) {
  std::vector<std::string> payloads;
  for (const Record& row : AllRows(engine)) {
    payloads.emplace_back(row.payload.view());
  }
  return payloads;
}

std::vector<std::string> Bytes(std::span<const Record> rows) {
  std::vector<std::string> bytes;
  for (const Record& row : rows) {
    bytes.push_back(RowBytes(row) + ToHex(row.checksum) + ToHex(Raw(row.digest)));
  }
  return bytes;
}

}  // namespace engine::file::inline libhalo
