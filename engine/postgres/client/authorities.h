// Chooses the certificate authorities that vouch for a database server.
//
// Thread-safe, except for SetMachineAuthorityFile. ChooseAuthorities blocks while it looks for
// files.

#pragma once

#include <string>

#include "engine/postgres/client/address.h"

namespace engine::postgres::inline libhalo {

// A main file passes on SSL_CERT_FILE, which may be null, before it starts a thread. A libpq before
// 16 gets that file in place of the system's bundle; a later one reads the variable itself.
void SetMachineAuthorityFile(const char* path);

// With sslmode=verify-full, makes `server` trust the machine's authorities if it has
// sslrootcert=system, or if neither it nor the home folder has others. Gives it an sslmode if it
// has none. `must_verify` says that any mode but verify-full would be refused.
void ChooseAuthorities(bool must_verify, ServerParams& server);

// Takes libpq's message about a failed connection. If no authority vouched for the server, the
// result advises to name one, and not to stop verifying.
std::string WithAuthorityAdvice(std::string message);

}  // namespace engine::postgres::inline libhalo
