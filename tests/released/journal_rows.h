// Reads a journal's rows with the database's own tool, so that no code of Halo is between.

#pragma once

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/process.h"

namespace released {

using JournalRows = std::set<std::string>;

// Returns every byte of the rows that meet the SQL `condition`. `where` is the URL of a database or
// a folder with halo.db.
inline JournalRows ReadJournalRows(const std::string& where,
                                   const std::string& condition = "true") {
  const bool is_postgres = where.starts_with("postgres");
  const std::string hex = is_postgres ? "" : "hex";
  const std::string query = "select stream_id, position, tx, " + hex +
                            "(key), previous, flags, at, checksum, digest, " + hex +
                            "(record) from halo_journal where " + condition;
  const std::vector<std::string> psql = {"psql", "-XAt", where, "-c", query};
  const std::vector<std::string> sqlite = {"sqlite3", where + "/halo.db", query};
  const support::Finished done =
      support::RunProcess({.argv = is_postgres ? psql : sqlite},
                          engine::Deadline::After(std::chrono::minutes(1)))
          .value();
  EXPECT_EQ(done.exit.code, 0) << done.err;
  JournalRows rows;
  std::istringstream lines(done.out);
  for (std::string line; std::getline(lines, line);) {
    rows.insert(line);
  }
  return rows;
}

// Expects that the store at `where` has all of `old_rows` unchanged, and further rows.
inline void ExpectOnlyAddedRows(const JournalRows& old_rows, const std::string& where) {
  const JournalRows rows = ReadJournalRows(where);
  std::vector<std::string> changed;
  std::ranges::set_difference(old_rows, rows, std::back_inserter(changed));
  EXPECT_THAT(old_rows, testing::Not(testing::IsEmpty()));
  EXPECT_THAT(changed, testing::IsEmpty()) << where;
  EXPECT_GT(rows.size(), old_rows.size()) << where;
}

}  // namespace released
