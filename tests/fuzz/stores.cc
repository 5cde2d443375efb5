// The targets for what Halo stores. They put the checksums of their input right, so that it gets
// to the parser behind them.

#include <fcntl.h>

#include "api/shadow/raw_json.h"
#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/sql/migration_file.h"
#include "engine/sqlite/create.h"
#include "engine/startup/snapshot_format.h"
#include "projections/all.h"
#include "schemas/json.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

void PutU64(std::string& bytes, std::size_t at, std::uint64_t value) {
  std::string encoded;
  engine::AppendU64(value, encoded);
  bytes.replace(at, encoded.size(), encoded);
}

// Ends the range with the checksum of the bytes before. Returns false if there is no such range.
bool PutChecksum(std::string& bytes, std::size_t begin, std::size_t end) {
  if (end > bytes.size() || end < begin + 8) {
    return false;
  }
  PutU64(bytes, end - 8,
         engine::Checksum64(std::string_view(bytes).substr(begin, end - 8 - begin)));
  return true;
}

// Returns zero behind the end.
std::size_t U32At(std::string_view bytes, std::size_t at) {
  return at + 4 <= bytes.size() ? engine::ReadU32(bytes.substr(at)) : 0;
}

// docs/reference/formats/snapshot.md has the layout. A block's checksum also covers the one before
// it.
std::string WithSnapshotChecksums(std::string bytes) {
  std::size_t begin = 0;
  std::size_t end = 24 + 48 * U32At(bytes, 12) + 8;
  while (PutChecksum(bytes, begin, end)) {
    begin = end - 8;
    end += 12 + U32At(bytes, end + 8) + 8;
  }
  return bytes;
}

// Returns the snapshot as the encoder writes what the reader found.
absl::StatusOr<std::string> RewrittenSnapshot(std::string_view bytes) {
  const std::string path = EmptyScratch() + "/snapshot";
  WriteFile(path, bytes);
  const engine::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  ASSIGN_OR_RETURN(engine::SnapshotReader reader, engine::SnapshotReader::Open(file.get()));
  engine::SnapshotEncoder encoder;
  std::string rewritten = encoder.Header(reader.header());
  for (const engine::SavedStream& stream : reader.header().streams) {
    RETURN_IF_ERROR(reader.ReadStream(stream.cursor.stream, [&](std::string_view part) {
      rewritten += encoder.Add(stream.cursor.stream, part);
      return absl::OkStatus();
    }));
  }
  RETURN_IF_ERROR(reader.Finish());
  return rewritten + encoder.Finish();
}

// The first byte of `name` is the stream's id. Returns null if there is no such stream.
std::unique_ptr<engine::Projection> ProjectionOf(const std::string& name) {
  const engine::StreamId stream{static_cast<unsigned char>(name.c_str()[0])};
  for (const auto make : {projections::AuditProjections, projections::MainProjections}) {
    for (std::unique_ptr<engine::Projection>& projection : make()) {
      if (projection->stream() == stream) {
        return std::move(projection);
      }
    }
  }
  return nullptr;
}

void CheckSavedState(engine::Projection& projection) {
  const auto image = projection.Publish();
  projection.Reset();
  Require(image->Save(std::bind_front(&engine::Projection::Load, &projection)).ok(),
          "a saved state loads");
  Require(projection.Publish()->StateDigest() == image->StateDigest(),
          "a saved state has the same digest");
}

// Chains the frames of a log of format 1. `last` is the checksum of the frame before.
void PutLogChecksums(std::string& log, std::uint64_t& last) {
  constexpr std::size_t kHeaderBytes = 48;
  constexpr std::size_t kMinFrameBytes = 44;
  constexpr std::size_t kCompactedFrame = 3;
  PutChecksum(log, 0, kHeaderBytes);
  for (std::size_t at = kHeaderBytes;;) {
    const std::size_t size = U32At(log, at + 8);
    if (size < kMinFrameBytes || at + size > log.size()) {
      return;
    }
    PutU64(log, at + 24, last);
    PutChecksum(log, at, at + size);
    const bool carries_checksum = U32At(log, at + 12) == kCompactedFrame && size >= 60;
    last = engine::ReadU64(std::string_view(log).substr(at + (carries_checksum ? 44 : size - 8)));
    at += size;
  }
}

}  // namespace

bool SnapshotFile(std::string_view input) {
  const auto rewritten = RewrittenSnapshot(WithSnapshotChecksums(std::string(input)));
  if (!Accepted(rewritten.status())) {
    return false;
  }
  Require(RewrittenSnapshot(*rewritten).value_or("") == *rewritten, "a snapshot reads back");
  return true;
}

// The parts are a stream, and the parts of its projection in a snapshot.
bool SnapshotState(std::string_view input) {
  const std::vector<std::string> parts = Parts(input);
  const std::unique_ptr<engine::Projection> projection = ProjectionOf(parts[0]);
  if (projection == nullptr) {
    return false;
  }
  for (const std::string& part : std::span(parts).subspan(1)) {
    if (!Accepted(projection->Load(part))) {
      return false;
    }
  }
  CheckSavedState(*projection);
  return true;
}

// The parts are a stream, and then two for each record: a byte of flags with the key, the payload.
bool Records(std::string_view input) {
  const std::vector<std::string> parts = Parts(input);
  const std::unique_ptr<engine::Projection> projection = ProjectionOf(parts[0]);
  if (projection == nullptr) {
    return false;
  }
  engine::Record record;
  record.stream = projection->stream();
  bool is_accepted = false;
  for (std::size_t i = 1; i + 1 < parts.size() && !parts[i].empty(); i += 2) {
    record.position = engine::Next(record.position);
    record.flags = static_cast<unsigned char>(parts[i][0]);
    record.key = parts[i].substr(1);
    record.payload = engine::Payload(parts[i + 1]);
    const auto shown = schemas::RowJson(record, "stream");
    const std::uint64_t digest = projection->Publish()->StateDigest();
    is_accepted = Accepted(projection->Apply(record));
    if (!is_accepted) {
      Require(projection->Publish()->StateDigest() == digest, "a refused record changes nothing");
      break;
    }
    Require(!Accepted(shown.status()) || api::shadow::CheckJson(*shown).ok(),
            "a record is shown as valid JSON");
  }
  CheckSavedState(*projection);
  return is_accepted;
}

// The parts are the files `streams`, `floors`, `head` and the state log, and then the journal's.
bool Format1(std::string_view input) {
  std::vector<std::string> files = Parts(input);
  files.resize(std::clamp<std::size_t>(files.size(), 4, 10));
  const std::string path = EmptyScratch();
  PutChecksum(files[0], 0, files[0].size());
  WriteFile(path + "/streams", files[0]);
  if (PutChecksum(files[1], 0, files[1].size())) {
    WriteFile(path + "/floors", files[1]);
  }
  PutChecksum(files[2], 0, 48);
  WriteFile(path + "/head", files[2]);
  std::uint64_t last = 0;
  PutLogChecksums(files[3], last);
  WriteFile(path + "/state-0000000000000001", files[3]);
  last = 0;
  for (std::size_t i = 4; i < files.size(); ++i) {
    PutLogChecksums(files[i], last);
    WriteFile(path + "/journal-" + engine::ToHex(std::uint64_t{i}), files[i]);
  }
  const auto directory = engine::sqlite::Directory::OpenForReading(path);
  return Accepted(engine::sqlite::CreateTemporaryCopy(directory.value()).status());
}

// The parts are a file's name and its text.
bool Migration(std::string_view input) {
  const auto [name, text] = Parts<2>(input);
  const engine::postgres::MigrationSource source{name, text};
  const auto migrations = engine::postgres::ParseMigrations({&source, 1});
  if (!Accepted(migrations.status())) {
    return false;
  }
  const engine::postgres::Migration& first = migrations->at(0);
  Require(first.version == 1 && first.min_binary_schema == 1, "the first migration has number 1");
  return true;
}

}  // namespace fuzz
