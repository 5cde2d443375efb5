// Makes the test program count as another build of itself, by loading one more library.

#pragma once

#include <string>

#include <dlfcn.h>

#include "engine/base/check.h"

namespace support {

// The program is the former build again once the object is destroyed.
class AnotherBuild {
 public:
  // The default is a small part of the C library that no test program links.
  explicit AnotherBuild(const std::string& library = "libBrokenLocale.so.1")
      : handle_(dlopen(library.c_str(), RTLD_NOW | RTLD_LOCAL)) {
    ENGINE_CHECK(handle_ != nullptr);
  }
  ~AnotherBuild() { dlclose(handle_); }
  AnotherBuild(const AnotherBuild&) = delete;
  AnotherBuild& operator=(const AnotherBuild&) = delete;

  void* handle() const { return handle_; }

 private:
  void* handle_;
};

}  // namespace support
