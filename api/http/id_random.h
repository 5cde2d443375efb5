// Random bytes for ids, which must differ but are no secrets.

#pragma once

#include "engine/base/random.h"

namespace api {

// Fetches many bytes at a time, because each call of OpenSSL's generator takes microseconds. Every
// thread gets an object of its own.
engine::Random& IdRandom();

}  // namespace api
