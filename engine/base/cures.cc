#include "engine/base/cures.h"

#include <atomic>

namespace engine::inline libhalo {
namespace {

constexpr Cures kLibraryCures = {.migrate = "`engine::postgres::Migrate(options)`",
                                 .grant = "`engine::postgres::Migrate(options, ROLE)`",
                                 .new_store = "`engine::postgres::MigrateNewStore(options)`",
                                 .insecure_tls = "postgres::Options::insecure_tls",
                                 .require_synchronous = "postgres::Options::require_synchronous",
                                 .transaction_pooler = "postgres::Pooler::kTransaction",
                                 .confirm_time = "StoreOptions::confirmed_time"};

constexpr Cures kCommandLineCures = {.migrate = "`halo-server migrate`",
                                     .grant = "`halo-server migrate --grant-to ROLE`",
                                     .new_store = "`halo-server migrate --new-store`",
                                     .insecure_tls = "--database-insecure-tls",
                                     .require_synchronous = "--require-synchronous",
                                     .transaction_pooler = "--database-pooler transaction",
                                     .confirm_time = "--confirm-time"};

std::atomic<const Cures*> cures_of_program = &kLibraryCures;

}  // namespace

const Cures& CuresOfProgram() {
  return *cures_of_program;
}

void UseCommandLineCures() {
  cures_of_program = &kCommandLineCures;
}

}  // namespace engine::inline libhalo
