// `./dev` preloads this into the compiler, to give its heap huge pages. g++ maps that memory
// itself, so no setting of malloc reaches it, and many kernels grant huge pages only when asked.

#define _GNU_SOURCE
#include <sys/mman.h>

void* mmap(void* address, size_t size, int protection, int flags, int fd, off_t offset) {
  const size_t huge_page = 2 << 20;
  // This is the C library's other name for the function.
  void* const mapped = mmap64(address, size, protection, flags, fd, offset);
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0 && size >= huge_page) {
    madvise(mapped, size, MADV_HUGEPAGE);
  }
  return mapped;
}
