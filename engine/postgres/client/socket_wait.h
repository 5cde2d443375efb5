// Waiting for a libpq connection and reading from it, with or without TLS.
//
// OpenSSL takes a whole record, up to 16 KiB, off the socket, and libpq may ask for only 8 KiB of
// it. poll() cannot see the rest, so every wait and every read goes through these functions.
//
// One thread per connection.

#pragma once

#include <libpq-fe.h>

#include "engine/base/deadline.h"

namespace engine::postgres::inline libhalo {

// Blocks until the connection is ready for `events` of poll(). Returns false if the deadline passes
// or the descriptor `interrupt` becomes readable first.
bool WaitForSocket(PGconn* connection, short events, Deadline deadline, int interrupt = -1);

// Works like PQconsumeInput and leaves no decrypted bytes behind, so that an event loop may wait on
// the bare socket afterwards. Returns false if the connection broke. Never blocks.
bool ConsumeInput(PGconn* connection);

}  // namespace engine::postgres::inline libhalo
