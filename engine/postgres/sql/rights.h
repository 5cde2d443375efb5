// The privileges of the serving role, which `migrate` grants and `halo doctor` checks.

#pragma once

#include <utility>

namespace engine::postgres::inline libhalo {

// What a serving process does to each table. Only compaction removes rows of the journal and
// raises floors. It may also update the one column that holds the version barrier.
inline constexpr std::pair<const char*, const char*> kRights[] = {
    {"select", "halo_schema_migrations"},
    {"select", "halo_readers"},  // The role can then run pg_dump.
    {"select, insert, update", "halo_streams"},
    {"select, insert, delete", "halo_journal"},
    {"select, insert, update, delete", "halo_kv"},
    {"select, insert, update", "halo_leases"},
    {"select, insert, delete", "halo_idempotency"},
    {"select, insert, update, delete", "halo_durable"},
    {"select, insert, update, delete", "halo_calls"},
    {"select, insert", "halo_epoch"},
    {"select, insert, update, delete", "halo_beats"},  // Locking a row needs `update`.
    {"select, insert, update, delete", "halo_budget_buckets"},
    {"select, insert, update, delete", "halo_budget_batches"},
    {"select, insert, update, delete", "halo_budget_reservations"},
    {"select, insert, update", "halo_shadow_budgets"},
    {"select, insert, update, delete", "halo_shadow_jobs"},
    {"select, insert, delete", "halo_shadow_pairs"},
};

// It executes these.
inline constexpr const char* kRoutines[] = {"halo_append", "halo_await_mark", "halo_catch_up",
                                            "halo_insert", "halo_is_page",    "halo_last_placed",
                                            "halo_lock",   "halo_mark",       "halo_mark_last",
                                            "halo_place",  "halo_readable",   "halo_tails"};

// A role that reads only some streams executes these, and has no right on a table.
inline constexpr const char* kReaderRoutines[] = {"halo_reader_key_mark", "halo_reader_migrations",
                                                  "halo_reader_rows", "halo_reader_streams"};

}  // namespace engine::postgres::inline libhalo
