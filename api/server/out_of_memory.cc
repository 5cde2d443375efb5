#include "api/server/out_of_memory.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include <mimalloc.h>

// Programs without mimalloc, such as those of the sanitizers, link this file too.
#pragma weak mi_register_error

namespace api {
namespace {

// The logger would need memory.
void OnAllocatorError(int error, void* /*unused*/) {
  if (error == ENOMEM) {
    std::fputs(R"({"level":"fatal","message":"out of memory: raise the limit of this process, )"
               R"(or lower --max-client-memory"})"
               "\n",
               stderr);
    std::abort();
  }
}

}  // namespace

// Debian's mimalloc never calls the handler of std::set_new_handler.
void ReportOutOfMemory() {
  if (&mi_register_error != nullptr) {
    mi_register_error(OnAllocatorError, nullptr);
  }
}

}  // namespace api
