#include "projections/cel/parser.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "projections/cel/grammar.h"
#include "projections/cel/lexer.h"

namespace projections::cel {

absl::StatusOr<Expression> Parse(std::string_view source,
                                 const std::vector<std::string>& variables) {
  if (source.size() > kMaxSourceBytes) {
    return ErrorAt(kMaxSourceBytes, "the expression is too long");
  }
  ASSIGN_OR_RETURN(std::vector<Token> tokens, Tokens(source));
  return Grammar(std::move(tokens), variables).Run();
}

bool UsesVariable(const Expression& expression, std::size_t index) {
  return std::ranges::any_of(expression.nodes, [index](const Node& node) {
    return node.kind == NodeKind::kVariable && node.slot == index;
  });
}

std::size_t MemoryOf(const Expression& expression) {
  constexpr std::size_t kHeapBytesPerNode = 64;
  std::size_t bytes = expression.pattern_bytes + expression.nodes.capacity() * sizeof(Node);
  for (const Node& node : expression.nodes) {
    bytes += kHeapBytesPerNode + ByteLength(node.literal);
  }
  return bytes;
}

}  // namespace projections::cel
