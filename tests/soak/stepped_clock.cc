// A library to preload into Postgres. It adds the microseconds in the file SOAK_CLOCK_FILE to the
// wall clock.
//
// libfaketime cannot do this safely: it either caches its file, so that backends disagree about the
// time, or opens the file inside Postgres' signal handlers.

#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

namespace {

const volatile std::int64_t* MapOffset() {
  const char* path = std::getenv("SOAK_CLOCK_FILE");
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  const void* mapped = mmap(nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) {
    std::abort();
  }
  close(file);
  return static_cast<const volatile std::int64_t*>(mapped);
}

const volatile std::int64_t* const kOffsetMicros = MapOffset();

}  // namespace

// Postgres takes all its timestamps from this function.
extern "C" int gettimeofday(timeval* time, void* /*zone*/) noexcept {
  timespec now = {};
  clock_gettime(CLOCK_REALTIME, &now);
  const std::int64_t micros =
      now.tv_sec * 1'000'000 + now.tv_nsec / 1000 + (kOffsetMicros == nullptr ? 0 : *kOffsetMicros);
  *time = {micros / 1'000'000, micros % 1'000'000};
  return 0;
}
