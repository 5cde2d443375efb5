// The commands and settings that messages name as the cure of a fault. Those of Halo's own programs
// are of no use to a program on the library, which has calls and options instead.

#pragma once

#include <string_view>

namespace engine::inline libhalo {

struct Cures {
  // A message says to run these.
  std::string_view migrate;
  std::string_view grant;
  std::string_view new_store;
  // These are settings.
  std::string_view insecure_tls;
  std::string_view require_synchronous;
  std::string_view transaction_pooler;
  std::string_view confirm_time;
};

// Returns those of the library, unless UseCommandLineCures has been called. Thread-safe.
const Cures& CuresOfProgram();

// The main files of Halo's programs call this.
void UseCommandLineCures();

}  // namespace engine::inline libhalo
