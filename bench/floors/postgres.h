// Floors on Postgres: the least that a correct program without our design has to do.
//
// Each client has a connection and a thread of its own. End the program on any error.

#pragma once

#include <string>

#include "bench/support/loop.h"
#include "engine/backend/journal.h"

namespace bench {

// One transaction a record: begin, advisory lock, insert after the last position, commit, sent in
// one round trip. Makes its table, connects, and returns the records a second from then on.
double OneTransactionARecord(const std::string& url, int clients, engine::Duration length);

// Sends `select 1` again and again for that long, and returns the median in microseconds.
double MedianSelectOne(const std::string& url, engine::Duration length);

// Fetches the `resources` records after a position, checks their number and returns the
// microseconds taken. The query is prepared unless it goes through a pooler.
using TimedTail = std::function<double(std::uint64_t after, std::size_t rows)>;
TimedTail ConnectTail(const std::string& url, bool pooled);
// The same for any stream by binary COPY; the rows are dropped as they arrive.
TimedTail ConnectCopy(const std::string& url, engine::StreamId stream);

}  // namespace bench
