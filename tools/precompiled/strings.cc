// Strings take a third of the time of unoptimised code, so it shares these optimised copies.

#include <string>
#include <string_view>

template class std::basic_string<char>;
template class std::basic_string_view<char>;
