# The changelog's upgrade steps, for the library programs from before 0.7.0.

# 0.7.0: a retry key needs its request.
s/(\.retry_key = "[^"]*")(}|, \.tenant)/\1, .request = "an invoice"\2/

# 0.7.0: with a snapshot_dir, states must be comparable.
s/^  std::string name, email;$/&\n  bool operator==(const Person\&) const = default;/

# 0.7.0: base/checksum.h is private, and its Checksum64 is XXH3.
s|^#include <engine/base/checksum.h>$|#include <xxhash.h>|
s/Checksum64\(lines\)/XXH3_64bits(lines.data(), lines.size())/
