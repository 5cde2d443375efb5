#include "projections/cel/grammar.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/cel/names.h"
#include "projections/cel/parser.h"

namespace projections::cel {

Grammar::Grammar(std::vector<Token> tokens, const std::vector<std::string>& variables)
    : tokens_(std::move(tokens)) {
  for (const std::string& variable : variables) {
    scope_.emplace_back(variable, expression_.slots++);
  }
}

absl::StatusOr<Expression> Grammar::Run() {
  ASSIGN_OR_RETURN(expression_.root, Whole());
  if (Next().kind != Token::Kind::kEnd) {
    return Unexpected();
  }
  expression_.nodes.shrink_to_fit();
  expression_.pattern_bytes = kMaxPatternMemory - pattern_budget_.left() * kPatternBytesPerStep;
  return std::move(expression_);
}

bool Grammar::Take(std::string_view symbol) {
  const bool found = Next().Is(symbol);
  at_ += found ? 1 : 0;
  return found;
}

absl::Status Grammar::Expect(std::string_view symbol) {
  return Take(symbol) ? absl::OkStatus()
                      : ErrorAt(Next().offset, absl::StrFormat("expected %s", symbol));
}

absl::Status Grammar::Unexpected() const {
  return ErrorAt(Next().offset, Next().kind == Token::Kind::kEnd ? "the expression ends too early"
                                                                 : "unexpected token");
}

absl::StatusOr<NodeId> Grammar::Add(Node node, std::size_t offset) {
  for (const NodeId part : node.parts) {
    node.depth = std::max(node.depth, expression_.nodes[part].depth + 1);
  }
  if (!GUARD("cel.depth", node.depth <= kMaxExpressionDepth)) {
    return ErrorAt(offset, "nested too deep");
  }
  node.offset = offset;
  expression_.nodes.push_back(std::move(node));
  return static_cast<NodeId>(expression_.nodes.size() - 1);
}

absl::StatusOr<NodeId> Grammar::Call(Function function, std::vector<NodeId> parts,
                                     std::size_t offset) {
  return Add({.kind = NodeKind::kOperator, .function = function, .parts = std::move(parts)},
             offset);
}

absl::Status Grammar::CompileConstantPattern(Node& call) {
  const Node& source = expression_.nodes[call.parts[1]];
  if (source.kind != NodeKind::kLiteral || source.literal.kind() != Value::Kind::kText) {
    return absl::OkStatus();
  }
  auto pattern = CompilePattern(source.literal.text(), pattern_budget_);
  if (pattern_budget_.exhausted()) {
    return ErrorAt(source.offset,
                   absl::StrFormat("the patterns need more than %d MiB", kMaxPatternMemory >> 20));
  }
  if (!pattern.ok()) {
    return ErrorAt(source.offset, engine::MessageOf(pattern.status()));
  }
  call.pattern = *std::move(pattern);
  return absl::OkStatus();
}

namespace {

struct Operator {
  std::string_view symbol;
  Function function = Function::kNone;
};
constexpr auto kRelations = std::to_array<Operator>({{"==", Function::kEqual},
                                                     {"!=", Function::kDiffer},
                                                     {"<", Function::kLess},
                                                     {"<=", Function::kLessOrEqual},
                                                     {">", Function::kGreater},
                                                     {">=", Function::kGreaterOrEqual},
                                                     {"in", Function::kIn}});
constexpr auto kSums = std::to_array<Operator>({{"+", Function::kAdd}, {"-", Function::kSubtract}});
constexpr auto kProducts = std::to_array<Operator>(
    {{"*", Function::kMultiply}, {"/", Function::kDivide}, {"%", Function::kModulo}});
// Those that bind least first; each is taken from left to right.
constexpr auto kLevels = std::to_array<std::span<const Operator>>({kRelations, kSums, kProducts});

}  // namespace

// condition ? a : b
absl::StatusOr<NodeId> Grammar::Whole() {
  if (++nesting_ > kMaxExpressionDepth) {
    return ErrorAt(Next().offset, "nested too deep");
  }
  ASSIGN_OR_RETURN(NodeId value, Or());
  const std::size_t offset = Next().offset;
  if (Take("?")) {
    ASSIGN_OR_RETURN(const NodeId then, Or());
    RETURN_IF_ERROR(Expect(":"));
    ASSIGN_OR_RETURN(const NodeId otherwise, Whole());
    ASSIGN_OR_RETURN(
        value, Add({.kind = NodeKind::kCondition, .parts = {value, then, otherwise}}, offset));
  }
  --nesting_;
  return value;
}

absl::StatusOr<NodeId> Grammar::Or() {
  ASSIGN_OR_RETURN(NodeId value, And());
  for (std::size_t offset = Next().offset; Take("||"); offset = Next().offset) {
    ASSIGN_OR_RETURN(const NodeId other, And());
    ASSIGN_OR_RETURN(value, Add({.kind = NodeKind::kOr, .parts = {value, other}}, offset));
  }
  return value;
}

absl::StatusOr<NodeId> Grammar::And() {
  ASSIGN_OR_RETURN(NodeId value, Chain(0));
  for (std::size_t offset = Next().offset; Take("&&"); offset = Next().offset) {
    ASSIGN_OR_RETURN(const NodeId other, Chain(0));
    ASSIGN_OR_RETURN(value, Add({.kind = NodeKind::kAnd, .parts = {value, other}}, offset));
  }
  return value;
}

// operand (operator operand)*
absl::StatusOr<NodeId> Grammar::Chain(std::size_t level) {
  if (level == kLevels.size()) {
    return Unary();
  }
  ASSIGN_OR_RETURN(NodeId value, Chain(level + 1));
  while (true) {
    const std::size_t offset = Next().offset;
    const auto found = std::ranges::find_if(
        kLevels[level], [this](const Operator& one) { return Next().Is(one.symbol); });
    if (found == kLevels[level].end()) {
      return value;
    }
    ++at_;
    // The lexer lets 2^63 pass after a minus, but this minus is not a sign.
    if (Next().literal.kind() == Value::Kind::kInt && Next().literal.integer() < 0) {
      return ErrorAt(Next().offset, "a number out of range");
    }
    ASSIGN_OR_RETURN(const NodeId other, Chain(level + 1));
    ASSIGN_OR_RETURN(value, Call(found->function, {value, other}, offset));
  }
}

absl::StatusOr<NodeId> Grammar::Unary() {
  const std::size_t offset = Next().offset;
  if (!Next().Is("!") && !Next().Is("-")) {
    return Member();
  }
  if (++nesting_ > kMaxExpressionDepth) {
    return ErrorAt(offset, "nested too deep");
  }
  const Function function = Take("!") ? Function::kNot : Function::kNegate;
  if (function == Function::kNegate) {
    ++at_;
    const Value& literal = Next().literal;
    if (literal.kind() == Value::Kind::kInt && Next().kind == Token::Kind::kLiteral) {
      // So that the smallest integer can be written.
      const auto bits = static_cast<std::uint64_t>(literal.integer());
      tokens_[at_].literal = Value(static_cast<std::int64_t>(~bits + 1));
      --nesting_;
      return Member();
    }
  }
  ASSIGN_OR_RETURN(const NodeId value, Unary());
  --nesting_;
  return Call(function, {value}, offset);
}

absl::StatusOr<NodeId> Grammar::Member() {
  ASSIGN_OR_RETURN(NodeId value, Primary());
  while (true) {
    const std::size_t offset = Next().offset;
    if (Take(".") || Next().Is(".?")) {
      const bool optional = Take(".?");
      ASSIGN_OR_RETURN(value, Dotted(value, optional, offset));
    } else if (Take("[") || Next().Is("[?")) {
      const bool optional = Take("[?");
      ASSIGN_OR_RETURN(const NodeId index, Whole());
      RETURN_IF_ERROR(Expect("]"));
      ASSIGN_OR_RETURN(
          value,
          Add({.kind = NodeKind::kIndex, .optional = optional, .parts = {value, index}}, offset));
    } else {
      return value;
    }
  }
}

// What is behind a dot.
absl::StatusOr<NodeId> Grammar::Dotted(NodeId value, bool optional, std::size_t offset) {
  const bool is_quoted = Next().kind == Token::Kind::kQuotedName;
  if (Next().kind != Token::Kind::kName && !is_quoted) {
    return Unexpected();
  }
  const std::string name = Next().text;
  ++at_;
  if (optional || is_quoted || !Take("(")) {
    return Add(
        {.kind = NodeKind::kSelect, .literal = Value(name), .optional = optional, .parts = {value}},
        offset);
  }
  if (const Macro* macro = FindMacro(name)) {
    return Walk(*macro, value, offset);
  }
  if (name == "or" || name == "orValue") {
    ASSIGN_OR_RETURN(const NodeId fallback, Whole());
    RETURN_IF_ERROR(Expect(")"));
    return Add({.kind = NodeKind::kFallback, .optional = name == "or", .parts = {value, fallback}},
               offset);
  }
  return CallOf("." + name, {value}, offset);
}

// list.all(element, body) or list.all(index, element, body)
absl::StatusOr<NodeId> Grammar::Walk(const Macro& macro, NodeId range, std::size_t offset) {
  Node node{
      .kind = NodeKind::kFold, .fold = macro.fold, .slot = expression_.slots, .parts = {range}};
  std::size_t variables = 0;
  while (variables < macro.max_variables && Next().kind == Token::Kind::kName &&
         tokens_[at_ + 1].Is(",")) {
    if (variables++ > 0 && scope_.back().first == Next().text) {
      return ErrorAt(Next().offset, "the two variables need different names");
    }
    scope_.emplace_back(Next().text, expression_.slots++);
    at_ += 2;
  }
  if (variables < macro.min_variables) {
    return ErrorAt(Next().offset, "expected the name of the element and a comma");
  }
  node.has_two_variables = variables == 2;
  do {
    ASSIGN_OR_RETURN(node.parts.emplace_back(), Whole());
  } while (IsTransform(macro.fold) && node.parts.size() < 3 && Take(","));
  scope_.resize(scope_.size() - variables);
  RETURN_IF_ERROR(Expect(")"));
  return Add(std::move(node), offset);
}

absl::StatusOr<NodeId> Grammar::Primary() {
  const Token token = Next();
  if (token.kind == Token::Kind::kLiteral) {
    ++at_;
    return Add({.literal = token.literal}, token.offset);
  }
  if (token.kind == Token::Kind::kName) {
    ++at_;
    if (!Take("(")) {
      return Variable(token);
    }
    return token.text == "has" ? Has(token) : CallOf(token.text, {}, token.offset);
  }
  if (Take("(")) {
    ASSIGN_OR_RETURN(const NodeId value, Whole());
    RETURN_IF_ERROR(Expect(")"));
    return value;
  }
  if (Next().Is("[") || Next().Is("[?")) {
    return List();
  }
  return Take("{") ? Map(token.offset) : Unexpected();
}

absl::StatusOr<NodeId> Grammar::Variable(const Token& name) {
  // A function such as ip.isCanonical() takes precedence over a variable named `ip`.
  std::string qualified = name.text;
  std::size_t end = at_;
  for (; tokens_[end].Is(".") && tokens_[end + 1].kind == Token::Kind::kName; end += 2) {
    qualified += "." + tokens_[end + 1].text;
  }
  const bool is_call = tokens_[end].Is("(");
  if (is_call && FindFunction(qualified) != nullptr) {
    at_ = end + 1;
    return CallOf(qualified, {}, name.offset);
  }
  const auto found = std::find_if(scope_.rbegin(), scope_.rend(),
                                  [&name](const auto& known) { return known.first == name.text; });
  if (found != scope_.rend()) {
    return Add({.kind = NodeKind::kVariable, .slot = found->second}, name.offset);
  }
  if (const auto type = std::ranges::find(kTypeNames, qualified); type != kTypeNames.end()) {
    at_ = end;
    return Add({.literal = Value::Type(*type)}, name.offset);
  }
  const std::string unknown = "unknown identifier " + name.text;
  return ErrorAt(
      name.offset,
      is_call ? absl::StrFormat("%s, and there is no function %s()", unknown, qualified) : unknown);
}

absl::StatusOr<NodeId> Grammar::CallOf(const std::string& name, std::vector<NodeId> parts,
                                       std::size_t offset) {
  Node node{.kind = NodeKind::kCall, .overloads = FindFunction(name), .parts = std::move(parts)};
  if (node.overloads == nullptr) {
    return ErrorAt(offset, absl::StrFormat("there is no function %s()", name));
  }
  const std::size_t arguments_offset = Next().offset;
  if (!Take(")")) {
    do {
      ASSIGN_OR_RETURN(node.parts.emplace_back(), Whole());
    } while (Take(","));
    RETURN_IF_ERROR(Expect(")"));
  }
  const auto overload =
      std::ranges::find(*node.overloads, node.parts.size(),
                        [](const Overload& one) { return one.parameters.size(); });
  if (overload == node.overloads->end()) {
    return ErrorAt(arguments_offset, absl::StrFormat("wrong number of arguments for %s()", name));
  }
  if (overload->parameters.starts_with("sp")) {
    RETURN_IF_ERROR(CompileConstantPattern(node));
  }
  return Add(std::move(node), offset);
}

// Behind `has(`.
absl::StatusOr<NodeId> Grammar::Has(const Token& name) {
  ASSIGN_OR_RETURN(const NodeId selected, Whole());
  RETURN_IF_ERROR(Expect(")"));
  Node& node = expression_.nodes[selected];
  if (node.kind != NodeKind::kSelect || node.optional) {
    return ErrorAt(name.offset, "has() takes the selection of a member");
  }
  node.kind = NodeKind::kHas;
  return selected;
}

absl::StatusOr<NodeId> Grammar::List() {
  const std::size_t offset = Next().offset;
  Node node{.kind = NodeKind::kList};
  bool marked = Next().Is("[?");
  ++at_;
  while (marked || !Take("]")) {
    marked = Take("?") || marked;
    node.marked.push_back(std::exchange(marked, false));
    ASSIGN_OR_RETURN(node.parts.emplace_back(), Whole());
    if (!Take(",") && !Next().Is("]")) {
      return Expect("]");
    }
  }
  return Add(std::move(node), offset);
}

absl::StatusOr<NodeId> Grammar::Map(std::size_t offset) {
  Node node{.kind = NodeKind::kMap};
  while (!Take("}")) {
    node.marked.push_back(Take("?"));
    ASSIGN_OR_RETURN(node.parts.emplace_back(), Whole());
    RETURN_IF_ERROR(Expect(":"));
    ASSIGN_OR_RETURN(node.parts.emplace_back(), Whole());
    if (!Take(",") && !Next().Is("}")) {
      return Expect("}");
    }
  }
  return Add(std::move(node), offset);
}

}  // namespace projections::cel
