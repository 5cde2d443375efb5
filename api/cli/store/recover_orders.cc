// `halo recover confirm` and `halo recover waive`.

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store.h"
#include "api/cli/store/store_layout.h"
#include "api/common/json_path.h"
#include "api/control/recovery/orders.h"
#include "engine/backend/verdict.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api::cli {
namespace {

struct OrderFlags : OptionalStoreFlags {
  const ServerFlags* server = nullptr;
  std::string reason;
  bool is_confirmed = false;
};

absl::Status AskForOrder(const OrderFlags& flags, const std::string& question) {
  if (engine::Trim(flags.reason, " \t\r\n").empty() ||
      engine::CountCharacters(flags.reason) > 1000) {
    return absl::InvalidArgumentError("--reason must have 1 to 1000 characters");
  }
  return flags.is_confirmed ? absl::OkStatus() : AskToConfirm(question);
}

absl::StatusOr<JsonValue> SendConfirmation(const OrderFlags& flags) {
  if (!flags.names_store) {
    const std::string body = CanonicalJson(JsonObject{{"reason", flags.reason}});
    return HavingMember("confirmed", CallServer(*flags.server, "recovery/confirm", body));
  }
  ASSIGN_OR_RETURN(const auto store, OpenRestoredStore(flags.store, Stores::kAny));
  RETURN_IF_ERROR(engine::CheckNotMoved(*store, StoreCallDeadline()));
  ASSIGN_OR_RETURN(const engine::Verdict found, engine::ReadVerdict(*store, StoreCallDeadline()));
  if (found.witness == engine::Witness::kNobody &&
      !StoreLayout::Of(store->journal().catalogue()).is_program) {
    RETURN_IF_ERROR(recovery::LeaveOrder(*store, recovery::OrderKind::kConfirm,
                                         {NameOfLocalUser(), flags.reason}));
  }
  ASSIGN_OR_RETURN(const bool is_confirmed, recovery::ConfirmStore(*store));
  return JsonValue(JsonObject{{"confirmed", is_confirmed}});
}

absl::Status RecoverConfirm(const OrderFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(AskForOrder(flags,
                              "Kills, revocations and erasures that nothing remembers stay lost, "
                              "and jobs may repeat their work.\nConfirm the restored store?"));
  return PrintResult(SendConfirmation(flags), format, out,
                     [](const JsonValue& result, std::ostream& text) {
                       text << (FlagAt(result, "confirmed") ? "confirmed the restore\n"
                                                            : "no restore needs a confirmation\n");
                     });
}

absl::Status RecoverWaive(const OrderFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(AskForOrder(flags,
                              "Credentials that were revoked after the backup will work again.\n"
                              "Waive the lost kills and revocations?"));
  ASSIGN_OR_RETURN(const auto store, OpenRestoredStore(flags.store, Stores::kServerOnly));
  if (flags.store.data_dir.empty()) {
    RETURN_IF_ERROR(CheckNoReplicaRuns(
        *store, "so nothing was waived; stop all servers, and restore the backup again"));
  }
  RETURN_IF_ERROR(
      recovery::LeaveOrder(*store, recovery::OrderKind::kWaive, {NameOfLocalUser(), flags.reason}));
  return PrintResult(JsonValue(JsonObject{{"waived", true}}), format, out,
                     [](const JsonValue& /*result*/, std::ostream& text) {
                       text << "the next start, if it is within a day, only lists the kills and "
                               "revocations that were lost so far\n";
                     });
}

}  // namespace

void AddRecoverOrders(Command& recover, ServerFlags& server) {
  Command& confirm =
      recover.AddCommand("confirm", "let a restored store be served, and its jobs run",
                         "halo recover confirm --reason 'the kills were repeated'");
  auto& of_confirm = confirm.Bind(RecoverConfirm);
  of_confirm.server = &server;
  AddServerOrStoreFlags(confirm, of_confirm, server);
  Command& waive = recover.AddCommand(
      "waive", "keep the next start from committing lost kills and revocations again",
      "halo recover waive --data-dir ./halo-data --reason 'a script revoked all devices'");
  auto& of_waive = waive.Bind(RecoverWaive);
  AddStorageFlags(waive, of_waive.store);
  for (const auto& [command, flags] : {std::pair(&confirm, &of_confirm), {&waive, &of_waive}}) {
    command->Add("--reason", &flags->reason, "why; a server's audit keeps it", {.required = true});
    command->Add("-y,--yes", &flags->is_confirmed, "do not ask");
  }
}

}  // namespace api::cli
