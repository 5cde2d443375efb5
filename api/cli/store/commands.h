// The storage commands of `halo`: what each does, with its flags. Each prints to `out` and
// returns why it failed; main (api/main/halo.cc) prints that as `error: ...` and exits with 1.
//
// Output is text for people or, with Format::kJson, one JSON document (`cat` prints one object a
// line either way). One thread; they block on the store as long as it takes.

#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "api/cli/core/flags.h"
#include "api/cli/store/storage.h"

namespace api::cli {

struct AuditVerifyFlags {
  StorageFlags store;
  std::string expect_head;  // Hexadecimal; empty: any.
  std::optional<std::uint64_t> expect_total;
  std::vector<std::string> files = {};  // An exported copy. The store, if named, continues it.
  bool partial = false;                 // The copy may begin after the first entry.
  std::vector<std::string> public_key_files = {};  // If there are any, signed heads must verify.
  std::vector<std::string> heads_from = {};        // Other copies, whose signed heads must match.
};
// Reads the whole chain again: every entry's hash and link, and that each entry's `halo.sha256`
// is that of the records it was committed with. Fails with kDataLoss and the first broken seq,
// with kFailedPrecondition when the chain is sound but does not end as expected.
absl::Status AuditVerify(const AuditVerifyFlags& flags, Format format, std::ostream& out);
// Checks the same of a journal that is open, and prints nothing.
absl::Status VerifyAuditChain(engine::Journal& journal);

struct StreamsFlags {
  StorageFlags store;
};
// Every stream's head, transaction, floor and digest.
absl::Status JournalStreams(const StreamsFlags& flags, Format format, std::ostream& out);

struct CatFlags {
  StorageFlags store;
  std::string stream = {};  // Empty: all, one after another.
  // The first position, or the checkpoint before it. Without either, `cat` begins with the first
  // record, and `tail` with the next one that is written.
  std::optional<std::string> from = {};
  std::optional<std::uint64_t> to = {};
  bool follow = false;  // Wait for more, until all streams have passed `to`.
  bool tail = false;    // See `from`.
  MaskFlags mask = {};
  std::optional<std::string> schema = {};    // The .fbs file of a program's records.
  std::vector<std::string> root_types = {};  // Each is TYPE or STREAM=TYPE.
  std::vector<std::string> include_dirs = {};
  // Merges the streams in the order of their writes. `from` is then a MergedCheckpoint.
  bool in_order = false;
  std::optional<std::string> key = {};    // Only the records of this key are printed.
  std::optional<std::string> since = {};  // Only those from this time on are.
};
inline constexpr char kSchemaIsForPrograms[] =
    "--schema is for the store of a program that uses the library; the server's records need none";
// Records as JSON lines, secrets masked. Stops at the first row that cannot be right. With `follow`
// it looks for more every half second.
// Fails with kInvalidArgument when `to` lies before `from`, and with kOutOfRange when `from` lies
// beyond the end. Fails with kAborted if the history has changed, and after the last line if the
// schema did not fit a record.
absl::Status JournalCat(const CatFlags& flags, std::ostream& out);

struct VerifyFlags {
  StorageFlags store;
};
// Positions and transactions without gaps, checksums, digests, and that every payload decodes.
// A program's payloads are opaque, so there it checks the links of keys and the audit's chain.
// Fails with kDataLoss, naming stream and position.
absl::Status JournalVerify(const VerifyFlags& flags, Format format, std::ostream& out);
// Checks the same of a journal that is open, apart from a file's pages, and prints nothing.
absl::Status VerifyRecords(engine::Journal& journal);

struct BackupFlags {
  StorageFlags store{.data_dir = "./halo-data", .database_url_file = ""};
  std::string file;
};
// Copies a data directory's store to a new file and verifies the copy.
absl::Status Backup(const BackupFlags& flags, Format format, std::ostream& out);

struct ExportFlags {
  StorageFlags store;
  std::string stream;
  std::string file;                      // Made; must not be there.
  std::optional<std::string> from = {};  // It is read as CatFlags::from is.
  std::optional<std::uint64_t> to;
};
// Writes a stream's records to a file, one JSON object a line, with everything that their
// checksums are taken over; nothing is masked, but a person's key is withheld. The file is there
// whole and durable, or not at all.
// Fails with kFailedPrecondition when it is there already, with kDataLoss for a damaged row, and
// as JournalCat does for a wrong range or a changed history.
absl::Status JournalExport(const ExportFlags& flags, Format format, std::ostream& out);

struct TrimFlags {
  StorageFlags store;
  std::string stream;
  std::string older_than;  // `30d`, `12h`, ...
  std::string file;        // As in ExportFlags.
};
// Exports all records of a stream up to the newest one that is old enough, then compacts the
// stream up to there, whatever its retention. Of a data directory the server must be stopped.
// Fails as JournalExport does (nothing was removed then), with kInvalidArgument for a stream that
// keeps every record, like the audit, and with kAborted when a server compacts it right now.
absl::Status JournalTrim(const TrimFlags& flags, Format format, std::ostream& out);

struct DiffFlags {
  StorageFlags store;
  std::string compare;  // A data directory or a file with a database URL.
};
// Compares two journals by their digests and prints, of each stream, the first position where they
// differ. Reads some rows of each stream, not all of them; damage is for JournalVerify to find.
// Fails with kAborted when they differ anywhere.
absl::Status JournalDiff(const DiffFlags& flags, Format format, std::ostream& out);

struct ReplayFlags {
  StorageFlags store;
  std::string until;   // A transaction's number or an RFC 3339 time; empty: the end.
  std::string stream;  // Only this one's projection; empty: all.
  bool print = false;  // The state as JSON too.
  // A data directory, a file with a database URL, or a snapshot; empty: nothing.
  std::string compare;
  MaskFlags mask = {};
};
// Folds the journal into projections and prints each one's position and state digest. With
// `compare`, fails with kDataLoss when another source folds to something else, or when the journal
// does not fold to that snapshot.
absl::Status Replay(const ReplayFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
