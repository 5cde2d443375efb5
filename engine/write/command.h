// Command: one mutation on its way, as the committer sees it.
//
// A transaction reads first and then is data: `Decide` looks at committed state under the lock
// and says what is to be written; nothing conditional is left to the store.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "engine/audit/audit_chain.h"
#include "engine/backend/journal.h"
#include "engine/base/deadline.h"
#include "engine/state/view.h"
#include "engine/write/footprint.h"

namespace engine::inline libhalo {

// A record that a command wants to append; the committer fills in the rest.
struct RecordDraft {
  StreamId stream = StreamId::kInvalid;
  std::string key;
  Position previous = Position::kBeforeFirst;  // The key's newest record in the view.
  std::uint16_t flags = 0;
  std::string payload;
  // It and the records after it get the next `tx`, because they rest on those before it. They still
  // commit together. A proposal's first record must not have this.
  bool begins_transaction = false;
};

// The ways in which a proposal can depart from an ordinary write. The server and its tools need
// them. A write of the library sets none.
struct SpecialHandling {
  // While only the audit is unavailable, the records commit with the flag kAuditOwed instead of
  // being refused, and the entry follows later (engine/write/audit_debts.h). Only such proposals
  // pass while the follower withholds streams (View::is_recovering).
  bool outlives_audit = false;
  // Appends the entries that are owed, as every audited proposal does. It needs no records.
  bool seals_debts = false;
  // Appends the audit entry even without records, for an event such as a denied request.
  bool audits_alone = false;
  // The records repeat writes that the store has lost, so a fenced stream takes them without a
  // term. The term that made them is over.
  bool repeats_lost_writes = false;
  // Gives the store a new id, in a lineage record. It needs another record, or an audit entry.
  bool detaches = false;
};

// What a command wants done. Empty: nothing to write (a refusal, or a no-op).
struct Proposal {
  std::vector<RecordDraft> records;
  std::optional<AuditDraft> audit;
  SpecialHandling handling = {};
  // After a conflict, Decide may be called again with a view that has the batch's uncommitted rows.
  // Finish then waits for their commit. Set it only if Decide has no effect outside the command.
  bool shares_commit = false;
};

struct DecideContext {
  const View& view;      // Committed state, under the lock; but see `shares_commit`.
  Timestamp now;         // Order time, which never falls. Will be `at` of the records.
  Footprint& footprint;  // Tell it what is read and what will be changed.
  // The store's clock. Use it for every time that is compared with a caller's: after the clock was
  // set back, `now` lies in the future.
  Timestamp clock = now;
  // The audit's newest entry, which may be of this batch. The command's entry follows it and the
  // entries that are owed. Null if the store has no audit.
  const StreamTail* audit_tail = nullptr;
  // Where all streams end, with the rows of this batch. The command's records follow, in order.
  std::span<const StreamTail> tails = {};
};

struct CommandOutcome {
  enum class Kind {
    kCommitted,  // Durable. `records` are the command's own rows, the audit entry last.
    kNothing,    // Decide proposed nothing; its answer rests on committed state.
    kFailed,     // Nothing was written: why has the reason; IsFenced (engine/fence.h) if its
                 // fence did not hold.
    kUnknown,    // It may have been written; it could not be settled within the deadline.
    kRepeated,   // It was done before, in `tx`: `answer` is what was kept then. Not judged.
    kKeyReused,  // Its key belongs to another request, that of `tx`. Not judged.
  };
  Kind kind = Kind::kFailed;
  absl::Status why = absl::OkStatus();
  Tx tx = Tx::kBeforeFirst;
  std::span<const Record> records = {};  // Valid during the call only.
  std::string_view answer = {};          // Likewise.
};

// Makes a command one that is done once, however often it is sent: its answer is kept in the
// transaction that does it.
struct RetryKey {
  std::string key;      // As of KeptAnswer: SHA-256, 32 bytes.
  std::string request;  // Likewise; another one under the same key is refused.
  // Optional. An earlier release may have kept the answer under this key instead.
  std::string former_key = {};
};

// One mutation on its way. Decide and AnswerToKeep are called on the committer's thread, Finish on
// that or another of its threads, never two of them at once; none may block.
class Command {
 public:
  virtual ~Command() = default;

  // After this moment the command is dropped unjudged: kDeadlineExceeded, nothing written. Nor
  // does a commit of it begin later.
  virtual Deadline deadline() const = 0;

  // An urgent command goes ahead of the others that wait, and has places of its own in the queue.
  virtual bool is_urgent() const { return false; }

  // Null: it has no key. The same at every call.
  virtual const RetryKey* retry_key() const { return nullptr; }

  // Whether this command repeats the request that `kept`, found under its key, answered.
  // REQUIRES: retry_key() is not null.
  virtual bool Repeats(const KeptAnswer& kept) const {
    return kept.request == retry_key()->request;
  }

  // Whether `kept`, found under the former key, counts as if it were under this command's own.
  virtual bool IsFormerAnswer(const KeptAnswer& /*kept*/) const { return false; }

  // The term that it acts in; null: in none. The same at every call.
  virtual const Fence* fence() const { return nullptr; }

  // Says why the database may not place its rows, as far as that is known before Decide. If they
  // are placed, AnswerToKeep gets provisional numbers, and Finish gets no records.
  virtual Pin pin() const { return Pin::kJob; }

  // Judges the command. Can be called again, with a newer view: everything kept from the call
  // before is void then. Reads only through the view, notes each fact in the footprint.
  virtual Proposal Decide(const DecideContext& context) = 0;

  // What a retry will be answered, where the command has a key and proposed records: `outcome` is
  // what Finish will be called with if the transaction commits. The last Decide stands.
  virtual std::string AnswerToKeep(const CommandOutcome& /*outcome*/) { return {}; }

  // Called exactly once, last.
  virtual void Finish(const CommandOutcome& outcome) = 0;
};

}  // namespace engine::inline libhalo
