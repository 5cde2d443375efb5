// Names the key-value row whose key seals a store's cursors (api/replica/cursor.h).

#pragma once

namespace api {

// A start makes a new key if the row is missing.
inline constexpr char kCursorKeyRow[] = "seal/cursors";

}  // namespace api
