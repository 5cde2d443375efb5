// ViewReader is the Reader of a view. In a write it also fills the footprint, and turns changes
// into records. view_reader.cc reads, and view_reader_changes.cc tries a write's changes.

#pragma once

#include <map>
#include <set>

#include <absl/container/flat_hash_map.h>

#include "engine/tables/table_image.h"
#include "engine/tables/user_code.h"
#include "engine/write/command.h"

namespace engine::inline libhalo {

// One thread. The arguments of its constructors must outlive it.
class ViewReader final : public Reader {
 public:
  // It calls `clock` at most once, for the first call of `now`.
  ViewReader(const Declarations& declared, const View& view, std::function<Timestamp()> clock = {})
      : declared_(declared), view_(view), clock_(std::move(clock)) {}
  ViewReader(const Declarations& declared, const DecideContext& context)
      : declared_(declared), view_(context.view), now_(context.clock), context_(&context) {}

  std::uint64_t Version(const Stream& table, std::string_view key) const override;
  Checkpoint End(const Stream& stream) const override;
  Timestamp now() const override;
  std::uint32_t oldest_release() const override;
  void VisitRange(const Stream& of, IndexKey index_key, const Range& range,
                  RowVisitor visit) const override;
  // Returns the state of the row `key` if it has that entry in the index, and otherwise null. It
  // reads only that row, so it works while other rows are stopped. A stopped row has no entry.
  const void* FindWithEntry(const Stream& index, const std::string& index_key,
                            std::string_view key) const;

  const View& view() const { return view_; }
  // An accessor cannot fail, so it notes its error here and returns nothing.
  const absl::Status& error() const { return error_; }

  // Runs the embedder's function, and returns its changes with the keys that Seal has made for it.
  // The first error of its reads comes before its own.
  Decision RunDecision(AllowedCalls allowed, absl::FunctionRef<Decision()> decide);
  // Runs the embedder's function and adds all its changes or none. Later reads see them,
  // and they get a `tx` of their own. They must leave `spare_bytes` of the transaction free.
  // REQUIRES: this is a write.
  absl::Status Decide(absl::FunctionRef<Decision()> decide, std::size_t spare_bytes = 0,
                      const Metadata& metadata = {});
  // Works as Decide, but takes the changes back if `check`, which sees them, fails.
  absl::Status DecideAndCheck(absl::FunctionRef<Decision()> decide,
                              absl::FunctionRef<absl::Status()> check, std::size_t spare_bytes = 0,
                              const Metadata& metadata = {});
  // Adds a tombstone of an unused key that begins with `key`. REQUIRES: this is a write.
  void AddPadding(const Stream& table, std::string key);
  std::size_t bytes() const { return bytes_; }
  // The tables into which a put was refused, because this process lacks a unique index of theirs.
  const std::set<const TableSpec*>& barred_tables() const { return barred_tables_; }
  std::vector<RecordDraft> TakeRecords() { return std::move(records_); }

 private:
  // What one decision has done so far.
  struct Trial;
  struct ChangedRow {
    TableRowPtr row;            // It is null for a removed key.
    const TableRow* committed;  // It is null for a new key.
  };

  const void* FindState(const Stream& table, std::string_view key) const override;
  std::size_t CountRange(const Stream& of, IndexKey index_key,
                         std::string_view prefix) const override;
  SealingKeys* sealing_keys() const override { return sealing_keys_; }

  // These two return null after an error. The second refuses what has no keys.
  const Place* Locate(const Stream& declared) const;
  const Place* LocateRows(const Stream& declared) const;
  void RequireCommitted(bool is_committed) const;
  // The first takes a stopped row for an error.
  const TableRow* FindRow(const Place& table, std::string_view key) const;
  const TableRow* FindAnyRow(const Place& table, std::string_view key) const;
  const TableRow* FindCommitted(const Place& table, std::string_view key) const;
  // Returns the row from the disk that this reader keeps for the key, and loads it if there is
  // none.
  const TableRow* Keep(const Place& table, std::string_view key, VisitedRow::Loader load) const;
  void TrackPrefix(const Place& place, IndexKey index_key, std::string_view prefix) const;
  // Returns the uppermost layer of the place. If this write has changes, those of the keys with the
  // prefix are put into `changes`, and the result is that layer.
  const Layer& LayerOf(const Place& place, std::string_view prefix,
                       std::optional<Layer>& changes) const;
  // Returns the place itself, or the table of an index.
  const Place& RowsPlaceOf(const Place& place) const;
  // Fails if the index has refused a row's state, because that row could belong anywhere.
  absl::Status CheckComplete(const Place& place, const Layer& layer) const;

  absl::Status AddAll(Changes changes, const Metadata& metadata, Trial& trial);
  absl::Status Add(Change change, Trial& trial);
  void NoteFunctionsOf(const TableSpec& table) const;
  absl::Status TryRecord(const Place& table, const TableRow* before, const Record& record,
                         Trial& trial);
  absl::Status TryDerived(const TableSpec& table, const Record& event, Trial& trial);
  absl::Status TryIndexes(Trial& trial);
  absl::Status TrySaving(const Trial& trial) const;
  void NoteIndexEntries(const TableSpec& table, const TableRow* before, const TableRow* after,
                        Trial& trial);
  void SetRow(const Place& place, std::string fact, const TableRow* before, TableRowPtr row,
              Trial& trial);
  absl::Status CheckUnique(const Trial& trial) const;

  const Declarations& declared_;
  const View& view_;
  const std::function<Timestamp()> clock_;
  mutable std::optional<Timestamp> now_;
  const DecideContext* const context_ = nullptr;
  mutable absl::Status error_;
  SealingKeys* sealing_keys_ = nullptr;  // They are those of the decision that is running.
  // The keys of these two are facts of the footprint. A null row stands for a missing key.
  mutable absl::flat_hash_map<std::string, TableRowPtr> loaded_;
  std::map<std::string, ChangedRow, std::less<>> changed_;
  std::vector<RecordDraft> records_;
  std::map<StreamId, std::uint64_t> counts_;  // Of `records_`.
  std::size_t bytes_ = 0;
  std::set<const TableSpec*> barred_tables_;
};

// Fails with kInvalidArgument if the change does not fit its stream or the limits.
absl::Status CheckChange(const Change& change);

// Fails unless this process knows what every row of the table is in its indexes.
absl::Status CheckIndexesKnown(const TableImage& image);

// Runs the embedder's function, and returns the first error of its reads, or else its own.
absl::Status RunRead(const ViewReader& state, const ReadFunction& read);

// Returns the fact of a row, or of the entry that it has under `index_key`. For a prefix of `key`,
// it returns a prefix of the fact.
std::string FactOf(const Place& place, std::optional<std::string_view> index_key,
                   std::string_view key);

}  // namespace engine::inline libhalo
