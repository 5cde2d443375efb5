// `halo recover`.

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/store.h"
#include "api/common/json_path.h"
#include "api/replica/hold_state.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct RecoverFlags {
  ServerFlags server;
  std::vector<std::string> ids;
  bool is_all = false;
  bool is_confirmed = false;
  std::string reason;
};

// Returns the answer of the list with the writes of all its pages.
absl::StatusOr<JsonValue> ReadLostWrites(const ServerFlags& server) {
  JsonArray writes;
  for (std::string cursor;;) {
    const std::string path = "recovery?" + EncodeForm({{"limit", "1000"}, {"cursor", cursor}});
    ASSIGN_OR_RETURN(JsonValue answer, HavingMember("losses", CallServer(server, path)));
    writes.insert(writes.end(), ListAt(answer, "writes").begin(), ListAt(answer, "writes").end());
    cursor = TextAt(answer, "next");
    if (cursor.empty()) {
      if (answer.as_object().contains("writes")) {
        answer.as_object()["writes"] = std::move(writes);
      }
      return answer;
    }
  }
}

void PrintLostWrites(JsonArray writes, std::ostream& out) {
  for (JsonValue& write : writes) {
    if (JsonObject* row = write.if_object()) {
      const bool is_uncertain = FlagAt(write, "uncertain");
      const bool is_foreign = FlagAt(write, "foreign");
      std::string how = is_uncertain || is_foreign ? "only by its id" : "yes";
      if (!FlagAt(write, "applicable")) {
        how = "no: " + TextAt(write, "advice");
      }
      how += is_foreign ? " (of another store)" : "";
      (*row)["apply"] = how + (is_uncertain ? " (uncertain: maybe nobody did this)" : "");
    }
  }
  PrintList(writes,
            {{"ID", "id"},
             {"ACTION", "action"},
             {"TARGET", "target"},
             {"BY", "by"},
             {"TIME", "at"},
             {"APPLY", "apply"}},
            "no lost writes", out);
}

const char* FateOfLostDenials(const std::string& denials) {
  return denials == "reapplied" ? "the kills and revocations that a replica had seen hold again"
         : denials == "waived"  ? "its kills and revocations were waived, and are only listed"
         : denials == "foreign" ? "the store may be another one, so everything is only listed"
                                : "no state of it is left, so repeat its kills and revocations";
}

void PrintRecovery(const JsonValue& result, std::ostream& out) {
  if (FlagAt(result, "held")) {
    out << HeldMessage() << "\n";
    if (!FlagAt(result, "open")) {
      return;
    }
  }
  for (const JsonValue& loss : ListAt(result, "losses")) {
    if (FlagAt(loss, "open")) {
      out << "history was lost";
      if (!Cell(loss, "commonTx").empty()) {
        out << " after transaction " << Cell(loss, "commonTx") << " (" << Cell(loss, "commonTime")
            << ")";
      }
      if (!Cell(loss, "lostTx").empty()) {
        out << " up to " << Cell(loss, "lostTx") << " (" << Cell(loss, "lostTime") << ")";
      }
      out << ": " << FateOfLostDenials(TextAt(loss, "denials")) << "\n";
    }
  }
  if (ValueAt(result, "writes").is_null() && NumberAt(result, "total") > 0) {
    out << Cell(result, "total") << " lost writes; only an admin sees them\n";
    return;
  }
  PrintLostWrites(ListAt(result, "writes"), out);
  if (FlagAt(result, "open")) {
    std::cerr << (NumberAt(result, "total") > 0 ? "`halo recover apply` makes writes again; " : "")
              << "`halo recover dismiss --all --reason TEXT` ends the alert\n";
  }
}

// Asks unless --yes is given, and returns the body of the request.
absl::StatusOr<std::string> ConfirmLostWrites(const RecoverFlags& flags, const char* verb) {
  if (flags.is_all != flags.ids.empty()) {
    return absl::InvalidArgumentError("give either ids of lost writes or --all");
  }
  if (!flags.is_confirmed) {
    ASSIGN_OR_RETURN(const JsonValue list, ReadLostWrites(flags.server));
    JsonArray chosen;
    for (const JsonValue& write : ListAt(list, "writes")) {
      if (flags.is_all || std::ranges::count(flags.ids, TextAt(write, "id")) > 0) {
        chosen.push_back(write);
      }
    }
    PrintLostWrites(chosen, std::cerr);
    RETURN_IF_ERROR(AskToConfirm(std::string(verb) + " these?"));
  }
  return CanonicalJson(
      JsonObject{{"all", flags.is_all}, {"ids", JsonTexts(flags.ids)}, {"reason", flags.reason}});
}

void PrintAppliedWrites(const JsonValue& result, std::ostream& out) {
  out << "applied " << ListAt(result, "applied").size() << "; " << Cell(result, "remaining")
      << " still listed\n";
  if (NumberAt(result, "uncertain") > 0) {
    out << "left out as uncertain: " << Cell(result, "uncertain")
        << "; apply one by its id only if you know that somebody made it\n";
  }
  if (NumberAt(result, "foreign") > 0) {
    out << "left out as another store's: " << Cell(result, "foreign")
        << "; apply those that you want by their ids\n";
  }
  for (const JsonValue& conflict : ListAt(result, "conflicts")) {
    out << "conflict: " << Cell(conflict, "id") << " " << Cell(conflict, "action") << " "
        << Cell(conflict, "target") << ": " << Cell(conflict, "error") << "\n";
  }
}

absl::Status RecoverList(const RecoverFlags& flags, Format format, std::ostream& out) {
  return PrintResult(ReadLostWrites(flags.server), format, out, PrintRecovery);
}

absl::Status RecoverApply(const RecoverFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string body, ConfirmLostWrites(flags, "Apply"));
  JsonArray applied;
  JsonValue result;
  do {
    ASSIGN_OR_RETURN(result,
                     HavingMember("applied", CallServer(flags.server, "recovery/apply", body)));
    const JsonArray& part = ListAt(result, "applied");
    applied.insert(applied.end(), part.begin(), part.end());
  } while (flags.is_all && FlagAt(result, "more") && !ListAt(result, "applied").empty());
  result.as_object()["applied"] = std::move(applied);
  RETURN_IF_ERROR(PrintResult(result, format, out, PrintAppliedWrites));
  if (FlagAt(result, "more")) {
    return absl::FailedPreconditionError("the time ran out; `halo recover` shows what is left");
  }
  const std::size_t conflicts = ListAt(result, "conflicts").size();
  return conflicts == 0 ? absl::OkStatus()
                        : absl::FailedPreconditionError(
                              absl::StrFormat("lost writes with a conflict: %d", conflicts));
}

absl::Status RecoverDismiss(const RecoverFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string body, ConfirmLostWrites(flags, "Dismiss"));
  return PrintResult(HavingMember("dismissed", CallServer(flags.server, "recovery/dismiss", body)),
                     format, out, [](const JsonValue& result, std::ostream& text) {
                       text << "dismissed " << Cell(result, "dismissed") << "; "
                            << Cell(result, "remaining") << " still listed\n";
                     });
}

}  // namespace

void AddRecoverCommands(Command& halo) {
  Command& recover = halo.AddCommand("recover", "list, apply or dismiss writes that the store lost",
                                     "halo recover");
  auto& flags = BindRemote(recover, RecoverList);
  Command& apply =
      recover.AddCommand("apply", "make lost writes again", "halo recover apply --all");
  apply.Bind(RecoverApply, flags);
  Command& dismiss = recover.AddCommand("dismiss", "give lost writes up",
                                        "halo recover dismiss --all --reason 'done by hand'");
  dismiss.Bind(RecoverDismiss, flags);
  for (Command* command : {&apply, &dismiss}) {
    command->Add("ID", &flags.ids, "ids as `halo recover` shows them");
    command->Add("--all", &flags.is_all,
                 command == &apply ? "take all but uncertain writes and those of another store"
                                   : "take the whole list");
    command->Add("--reason", &flags.reason, "why; the audit keeps it",
                 {.required = command == &dismiss});
    command->Add("-y,--yes", &flags.is_confirmed, "do not ask");
    AddServerFlags(*command, flags.server);
  }
  AddRecoverOrders(recover, flags.server);
  AddRecoverSave(recover, flags.server);
}

}  // namespace api::cli
