// The DiskStore of programs. Only this folder includes RocksDB.

#pragma once

#include "engine/tables/disk/disk_tables.h"

namespace engine::inline libhalo {

// Sets the functions of `tables` to ones that open RocksDB, with one cache of half its memory.
void UseRocksDb(DiskTables& tables);

}  // namespace engine::inline libhalo
