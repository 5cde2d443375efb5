// KillKey: the key that signs the kill list.

#pragma once

#include "api/identity/ed25519.h"

namespace api {

struct KillKey {
  Ed25519Key key;
};

}  // namespace api
