// `halo recover confirm` and `halo recover waive`.

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store.h"
#include "api/common/json_path.h"
#include "api/control/recovery/orders.h"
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

// A data directory reports its restore only to the first process that opens it.
absl::StatusOr<std::unique_ptr<engine::Engine>> OpenForOrder(const StorageFlags& flags) {
  ASSIGN_OR_RETURN(auto store, OpenRestoredStore(flags, Stores::kServerOnly));
  if (store->history_changes_at_open() > 0) {
    RETURN_IF_ERROR(recovery::MarkAsRestored(*store));
  }
  return store;
}

absl::StatusOr<JsonValue> SendConfirmation(const OrderFlags& flags) {
  if (!flags.names_store) {
    const std::string body = CanonicalJson(JsonObject{{"reason", flags.reason}});
    return HavingMember("confirmed", CallServer(*flags.server, "recovery/confirm", body));
  }
  ASSIGN_OR_RETURN(const auto store, OpenForOrder(flags.store));
  ASSIGN_OR_RETURN(const recovery::Whereabouts found, recovery::ReadWhereabouts(*store));
  if (found.is_restored()) {
    RETURN_IF_ERROR(recovery::LeaveOrder(*store, recovery::OrderKind::kConfirm,
                                         {NameOfLocalUser(), flags.reason}));
  }
  return JsonValue(JsonObject{{"confirmed", found.is_restored()}});
}

absl::Status RecoverConfirm(const OrderFlags& flags, Format format, std::ostream& out) {
  RETURN_IF_ERROR(AskForOrder(flags,
                              "Kills and revocations that are newer than the backup stay lost, "
                              "unless you repeat them.\nServe the restored store?"));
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
  ASSIGN_OR_RETURN(const auto store, OpenForOrder(flags.store));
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
      recover.AddCommand("confirm", "serve a restored store that no replica remembers",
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
    command->Add("--reason", &flags->reason, "why; the audit keeps it", {.required = true});
    command->Add("-y,--yes", &flags->is_confirmed, "do not ask");
  }
}

}  // namespace api::cli
