#include "engine/backend/verdict.h"

#include <algorithm>
#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// Its value has the witness, the timeline, both times and the location, as words.
constexpr char kVerdictRow[] = "recovery/verdict";
// Its number only rises, so processes that record losses at once hide none of them.
constexpr char kLossRow[] = "recovery/lost-until";
// The location row of a moved store has this before its former text.
constexpr std::string_view kMovedPrefix = "moved from ";

bool NamesMove(const std::optional<Entry>& location) {
  return location && location->value.starts_with(kMovedPrefix);
}

absl::Status MovedDatabaseError() {
  return absl::FailedPreconditionError(
      "the store has moved out of this database, which lacks all later writes; use the target of "
      "the copy, or if nobody has used that, run `halo store reclaim` on this database");
}

// Later releases may add words at the end.
void ReadVerdictRow(const std::string& text, Verdict& verdict) {
  std::istringstream words(text);
  words.imbue(std::locale::classic());
  int witness = 0;
  std::int32_t timeline = 0;
  std::string location;
  words >> witness >> timeline >> verdict.confirmed_at.micros >> verdict.doubted_at.micros >>
      location;
  const Whereabouts& now = verdict.whereabouts;
  const bool is_here = location == now.location;
  verdict.has_new_timeline =
      is_here && timeline != now.timeline && timeline != 0 && now.timeline != 0;
  verdict.is_recorded = is_here && (timeline == now.timeline || now.timeline == 0);
  const bool is_named = verdict.is_recorded && witness >= static_cast<int>(Witness::kDatabase) &&
                        witness <= static_cast<int>(Witness::kPerson);
  verdict.witness = is_named ? static_cast<Witness>(witness) : Witness::kDatabase;
}

const char* WhoVouches(Witness witness) {
  return witness == Witness::kProcess  ? "a process that kept running vouches for it"
         : witness == Witness::kPerson ? "a person vouches for it"
                                       : "the database vouches for it";
}

}  // namespace

HistoryState Verdict::state() const {
  if (witness == Witness::kNobody) {
    return HistoryState::kUnknown;
  }
  return lost_until > confirmed_at ? HistoryState::kKnownLoss : HistoryState::kWhole;
}

// The whereabouts come first. If another process notes this life meanwhile, the row has its mark.
absl::StatusOr<Verdict> ReadVerdict(Engine& engine, Deadline deadline) {
  Verdict verdict;
  ASSIGN_OR_RETURN(verdict.whereabouts, engine.presence().ReadWhereabouts(deadline));
  ASSIGN_OR_RETURN(const auto location, engine.key_value().Get(kLocationRow, deadline));
  ASSIGN_OR_RETURN(const auto row, engine.key_value().Get(kVerdictRow, deadline));
  ASSIGN_OR_RETURN(const auto loss, engine.key_value().Get(kLossRow, deadline));
  ReadVerdictRow(row ? row->value : "", verdict);
  verdict.lost_until.micros = loss ? loss->number : 0;
  verdict.is_moved = NamesMove(location);
  if (!location) {
    verdict.is_recorded = verdict.whereabouts.location.empty();
  } else if (!GUARD("verdict.location", location->value == verdict.whereabouts.location) ||
             verdict.whereabouts.is_promoted_backup) {
    verdict.witness = Witness::kNobody;
    verdict.is_recorded = false;
  }
  return verdict;
}

// The life is noted first, because that could mark the store again. The location ends the hold, so
// it comes last.
absl::Status RecordVerdict(Engine& engine, const Verdict& verdict, Deadline deadline) {
  const Whereabouts& now = verdict.whereabouts;
  RETURN_IF_ERROR(engine.presence().NoteLife(deadline).status());
  const std::string text =
      absl::StrFormat("%d %d %d %d %s", static_cast<int>(verdict.witness), now.timeline,
                      verdict.confirmed_at.micros, verdict.doubted_at.micros, now.location);
  RETURN_IF_ERROR(engine.key_value().Put(kVerdictRow, text, std::nullopt, deadline));
  if (now.location.empty()) {
    return engine.key_value().Delete(kLocationRow, deadline);
  }
  // The database's word must not replace a mark that has come since the verdict was read.
  return verdict.witness == Witness::kDatabase
             ? engine.key_value().Add(kLocationRow, now.location, std::nullopt, deadline).status()
             : engine.key_value().Put(kLocationRow, now.location, std::nullopt, deadline);
}

absl::Status RecordLoss(Engine& engine, Timestamp lost_until, Deadline deadline) {
  return engine.key_value().Raise(kLossRow, lost_until.micros, std::nullopt, deadline).status();
}

Verdict WithNewDoubt(Verdict verdict) {
  verdict.doubted_at = std::max(SystemClock().Now(), Timestamp{verdict.doubted_at.micros + 1});
  return verdict;
}

absl::StatusOr<bool> ConfirmHistoryByHand(Engine& engine, Timestamp now, Deadline deadline) {
  ASSIGN_OR_RETURN(Verdict verdict, ReadVerdict(engine, deadline));
  if (verdict.is_moved) {
    return MovedDatabaseError();
  }
  if (verdict.state() == HistoryState::kWhole) {
    return false;
  }
  verdict.witness = Witness::kPerson;
  verdict.confirmed_at = std::max(now, verdict.lost_until);
  RETURN_IF_ERROR(RecordVerdict(engine, WithNewDoubt(verdict), deadline));
  return true;
}

absl::Status MarkDatabaseAsMoved(Engine& engine, Deadline deadline) {
  ASSIGN_OR_RETURN(const Whereabouts now, engine.presence().ReadWhereabouts(deadline));
  ASSIGN_OR_RETURN(const auto location, engine.key_value().Get(kLocationRow, deadline));
  if (NamesMove(location)) {
    return MovedDatabaseError();
  }
  const std::string mark = std::string(kMovedPrefix) + (location ? location->value : now.location);
  return engine.key_value().Put(kLocationRow, mark, std::nullopt, deadline);
}

absl::Status ReclaimDatabase(Engine& engine, Deadline deadline) {
  ASSIGN_OR_RETURN(const auto location, engine.key_value().Get(kLocationRow, deadline));
  return NamesMove(location)
             ? engine.key_value().Put(kLocationRow, location->value.substr(kMovedPrefix.size()),
                                      std::nullopt, deadline)
             : absl::NotFoundError("the database is not marked as moved");
}

absl::Status CheckNotMoved(Engine& engine, Deadline deadline) {
  ASSIGN_OR_RETURN(const auto location, engine.key_value().Get(kLocationRow, deadline));
  return GUARD_AGAINST("verdict.moved", NamesMove(location)) ? MovedDatabaseError()
                                                             : absl::OkStatus();
}

std::string DescribeHistory(HistoryState state, Witness witness, StoreUser user) {
  constexpr char kConfirm[] = "run `halo recover confirm --reason TEXT`";
  const bool is_server = user == StoreUser::kServer;
  if (state == HistoryState::kWhole) {
    return absl::StrFormat("the store is whole, and %s, so there is nothing to do",
                           WhoVouches(witness));
  }
  if (state == HistoryState::kKnownLoss) {
    return absl::StrFormat(
        "the store has a known loss, and %s, so %s", WhoVouches(witness),
        is_server ? "run `halo recover` to apply or dismiss the lost writes"
                  : absl::StrFormat("timers wait until you have checked what the lost writes did, "
                                    "and %s or call Store::ConfirmRestore",
                                    kConfirm));
  }
  return "the store was restored or copied, and nobody vouches for it, so its state is unknown "
         "and " +
         (is_server ? absl::StrFormat("it is held until you have repeated the later kills and "
                                      "revocations, and %s",
                                      kConfirm)
                    : absl::StrFormat("jobs wait until you have repeated the later erasures and "
                                      "checked what the jobs did, and %s or call "
                                      "Store::ConfirmRestore",
                                      kConfirm));
}

}  // namespace engine::inline libhalo
