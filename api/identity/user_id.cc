#include "api/identity/user_id.h"

#include <algorithm>
#include <cstdint>

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api {

std::string CanonicalUser(std::string_view id) {
  // Most ids are ASCII, which needs no tables.
  if (std::ranges::all_of(id, [](unsigned char c) { return c < 0x80; })) {
    return engine::LowerCase(engine::Trim(id, " \t\n\v\f\r"));
  }
  std::string canonical;
  std::size_t without_trailing_space = 0;
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(id.data());
  for (std::size_t next = 0; next < id.size();) {
    const std::size_t start = next;
    UChar32 code = 0;
    // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro is ICU's.
    U8_NEXT(bytes, next, id.size(), code);
    const bool is_space = u_isUWhiteSpace(code) != 0;
    if (is_space && canonical.empty()) {
      continue;
    }
    if (code >= 0 && GUARD("user.lookalike", u_toupper(u_tolower(code)) == code)) {
      engine::AppendUtf8(static_cast<std::uint32_t>(u_tolower(code)), canonical);
    } else {
      canonical += id.substr(start, next - start);
    }
    without_trailing_space = is_space ? without_trailing_space : canonical.size();
  }
  canonical.resize(without_trailing_space);
  return canonical;
}

}  // namespace api
