#include "api/control/scim/group_name.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include "engine/base/utf8.h"

namespace api {

std::string CanonicalGroup(std::string_view name) {
  std::string folded;
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(name.data());
  for (std::size_t next = 0; next < name.size();) {
    UChar32 code = 0;
    // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): the macro is ICU's.
    U8_NEXT_OR_FFFD(bytes, next, name.size(), code);
    engine::AppendUtf8(static_cast<std::uint32_t>(u_foldCase(code, U_FOLD_CASE_DEFAULT)), folded);
  }
  return folded;
}

}  // namespace api
