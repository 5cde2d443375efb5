// The store records the unique indexes of each table, so that no process can write past one.
//
// The record is a row of the journal. A write reads it like any other row, so it sees an index that
// was recorded just before it.

#pragma once

#include <map>
#include <string>

#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

// Says for each name whether the index is in force, or has been dropped on purpose. An index that
// has ended with its release has no entry.
using UniqueIndexes = std::map<std::string, bool>;

// A key is the name of a table. The payload has a word for each index: `+NAME` if it is in force,
// and `-NAME` if it has been dropped.
const StateTable<UniqueIndexes>& UniqueIndexTable();
std::string TextOfIndexes(const UniqueIndexes& indexes);

bool DeclaresUnique(const TableSpec& table, const std::string& name);

// Returns the change that puts those of the table's unique indexes in force that bind by now, or
// none if they are.
Changes AddIndexes(const TableSpec& table, const Reader& state, bool includes_dropped);

// Returns the names of the indexes in force that `table` does not declare.
std::vector<std::string> UndeclaredIndexes(const TableSpec& table, const Reader& state);

// Returns what must be written with a row of `table`: its unique indexes, unless they are recorded.
// Fails with kUnavailable and LacksUniqueIndex if `table` lacks an index that is in force.
Decision KeepUniqueIndexes(const TableSpec& table, const Reader& state);
bool LacksUniqueIndex(const absl::Status& status);

}  // namespace engine::inline libhalo
