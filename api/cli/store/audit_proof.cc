// `halo audit prove` and `halo audit check`.

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/core/nouns.h"
#include "api/cli/store/audit_copy.h"
#include "api/cli/store/reading.h"
#include "api/cli/store/signed_chain.h"
#include "api/cli/store/storage.h"
#include "api/common/terminal_text.h"
#include "engine/backend/row_damage.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api::cli {
namespace {

struct AuditProveFlags {
  StorageFlags store;
  std::vector<std::string> files;  // An exported copy is read instead of the store.
  std::uint64_t seq = 0;
};

struct AuditCheckFlags {
  std::string proof;
  std::vector<std::string> public_key_files;  // REQUIRES: not empty.
};

// Visits entries from `flags.seq` on, or from an earlier one, until `visit` fails.
absl::Status ReadForProof(const AuditProveFlags& flags, const EntryVisitor& visit) {
  if (!flags.files.empty()) {
    for (const std::string& path : flags.files) {
      RETURN_IF_ERROR(ReadAuditCopy(path, visit));
    }
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store));
  engine::Journal& journal = store->journal();
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(engine::Deadline::Infinite()));
  engine::StreamWalk walk(journal, {.stream = schemas::kAuditStream,
                                    .after = {engine::Position{flags.seq - 1}},
                                    .last = {TailOf(tails, schemas::kAuditStream).position},
                                    .passes_gap = engine::AnyGap});
  const auto take = [&](const engine::Record& row) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(const auto entry, ExportedEntry::FromPayload(row.payload.view()));
    RETURN_IF_ERROR(visit(entry));
    return true;
  };
  return engine::WithStreamName(journal.catalogue(),
                                walk.ForEach(engine::Deadline::Infinite(), take));
}

// Prints the entries from `seq` to the first signed head that covers it, one on each line. Prints
// nothing if there is no such entry or head, or if the entries do not link. If one of them is
// redacted, the proof goes on to the erasure that vouches for it.
absl::Status AuditProve(const AuditProveFlags& flags, Format /*format*/, std::ostream& out) {
  if (flags.seq == 0 || flags.seq > INT64_MAX) {
    return absl::InvalidArgumentError("SEQ must be the number of an entry, from 1");
  }
  SignedChain chain;
  std::string proof;
  bool is_complete = false;
  const absl::Status read = ReadForProof(flags, [&](const ExportedEntry& entry) {
    if (entry.seq < flags.seq) {
      return absl::OkStatus();
    }
    if (entry.seq > chain.last()) {
      proof.append(entry.line).append("\n");
    }
    RETURN_IF_ERROR(chain.Take(entry));
    is_complete = chain.newest() && chain.CheckSignedRedactions().ok();
    return is_complete ? absl::CancelledError("the proof is complete") : absl::OkStatus();
  });
  RETURN_IF_ERROR(is_complete ? absl::OkStatus() : read);
  if (chain.first() != flags.seq) {
    return absl::NotFoundError(absl::StrFormat("there is no audit entry %d", flags.seq));
  }
  if (!chain.newest()) {
    return absl::FailedPreconditionError(
        absl::StrFormat("no signed head covers audit entry %d yet", flags.seq));
  }
  RETURN_IF_ERROR(chain.CheckSignedRedactions());
  // A file gets the hashed bytes.
  proof = isatty(STDOUT_FILENO) == 1 ? PrintableJson(proof) : proof;
  return out << proof << std::flush ? absl::OkStatus()
                                    : absl::UnavailableError("the proof could not be written");
}

// Fails with kDataLoss unless the first entry of the file leads to a head that a key has signed.
absl::Status AuditCheck(const AuditCheckFlags& flags, Format format, std::ostream& out) {
  SignedChain chain;
  RETURN_IF_ERROR(chain.TrustKeys(flags.public_key_files));
  std::string proven;
  RETURN_IF_ERROR(ReadAuditCopy(flags.proof, [&](const ExportedEntry& entry) {
    if (proven.empty()) {
      proven = entry.line;
    }
    return chain.Take(entry);
  }));
  if (!chain.newest()) {
    return absl::DataLossError("no signed head in the proof covers its first entry");
  }
  RETURN_IF_ERROR(chain.CheckSignedRedactions());
  const SignedHead& head = *chain.newest();
  if (format == Format::kJson) {
    out << absl::StrFormat("{\"verified\":true,\"entry\":%s,%s}\n", PrintableJson(proven),
                           SignedHeadJson(head));
  } else {
    out << absl::StrFormat("proof verified: entry %d\n%s\n%s\n", chain.first(),
                           PrintableJson(proven), SignedHeadText(head));
  }
  return absl::OkStatus();
}

}  // namespace

void AddAuditProofs(Command& audit) {
  Command& prove = audit.AddCommand("prove", "print a proof that a signed head covers an entry",
                                    "halo audit prove 42 --data-dir ./halo-data > proof.jsonl");
  auto& prove_flags = prove.Bind(AuditProve);
  prove.Add("SEQ", &prove_flags.seq, "the entry's number", {.required = true});
  AddStorageFlags(prove, prove_flags.store);
  AddCopyFlag(prove, prove_flags.files).rules.one_at_a_time = true;
  Command& check = audit.AddCommand("check", "check a proof without the store",
                                    "halo audit check proof.jsonl --public-key-file audit.pub");
  auto& check_flags = check.Bind(AuditCheck);
  check.Add("PROOF", &check_flags.proof, "the output of halo audit prove", {.required = true});
  AddPublicKeyFlag(check, check_flags.public_key_files).rules.required = true;
}

}  // namespace api::cli
