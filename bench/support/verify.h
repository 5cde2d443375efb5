// Ends a run by checking what it wrote.

#pragma once

#include <cstddef>
#include <string>

#include "bench/support/or_die.h"
#include "tests/support/halo_server.h"

namespace bench {

// Runs `halo journal verify` and `halo audit verify`, and ends the program if one fails or if the
// audit has fewer entries than there were `acknowledged` writes. Blocks.
inline void VerifyJournal(const std::string& url, std::size_t acknowledged) {
  const auto directory = OrDie(support::PrivateDirectory::Make());
  const std::string file = OrDie(directory->Write("url", url));
  for (const char* what : {"journal", "audit"}) {
    OrDie(support::RunToSuccess(
        {{support::Program("halo"), what, "verify", "--database-url-file", file}},
        engine::Deadline::After(std::chrono::minutes(10))));
  }
  const std::string entries = OrDie(
      support::SqlValue(url,
                        "select count(*) from halo_journal join halo_streams using (stream_id)"
                        " where name = 'audit'"));
  if (std::stoul(entries) < acknowledged) {
    OrDie(absl::DataLossError("the journal lacks writes that were acknowledged"));
  }
}

}  // namespace bench
