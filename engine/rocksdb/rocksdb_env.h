// The threads on which one RocksDB flushes and compacts.

#pragma once

#include <memory>

#include <rocksdb/env.h>

namespace engine::inline libhalo {

// Returns the default environment, but with two threads of its own that end with it. The default
// ones last as long as the process, so a process that is forked later would wait for them for ever.
// The result must outlive its database.
std::unique_ptr<rocksdb::Env> NewRocksDbEnv();

}  // namespace engine::inline libhalo
