#include "engine/base/checksum.h"

#include <xxhash.h>
#ifdef HALO_XXHASH_DISPATCH
#include <xxh_x86dispatch.h>  // It picks the processor's widest vectors.
#endif

namespace engine::inline libhalo {

std::uint64_t Checksum64(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace engine::inline libhalo
