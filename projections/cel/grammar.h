// Grammar: recursive descent over the tokens of an expression; the work behind Parse of parser.h.
//
// What nests is counted twice: on the way down, so that the stack has an end, and in the nodes,
// whose chains grow on the way back up.
//
// Each rule takes its tokens and returns the node that they come to. Fails with kInvalidArgument:
// what is wrong, and at which byte. One thread; never blocks. Used once.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "projections/cel/expression.h"
#include "projections/cel/lexer.h"
#include "projections/cel/names.h"
#include "projections/cel/parser.h"
#include "projections/cel/patterns.h"

namespace projections::cel {

class Grammar {
 public:
  Grammar(std::vector<Token> tokens, const std::vector<std::string>& variables);

  // All tokens.
  absl::StatusOr<Expression> Run();

 private:
  // ---- Operators, those that bind least first ----
  absl::StatusOr<NodeId> Whole();
  absl::StatusOr<NodeId> Or();
  absl::StatusOr<NodeId> And();
  absl::StatusOr<NodeId> Chain(std::size_t level);
  absl::StatusOr<NodeId> Unary();

  // ---- Operands ----
  absl::StatusOr<NodeId> Member();
  absl::StatusOr<NodeId> Dotted(NodeId value, bool optional, std::size_t offset);
  absl::StatusOr<NodeId> Walk(const Macro& macro, NodeId range, std::size_t offset);
  absl::StatusOr<NodeId> Primary();
  absl::StatusOr<NodeId> Variable(const Token& name);
  // Reads the arguments. `parts` holds the receiver, if there is one.
  absl::StatusOr<NodeId> CallOf(const std::string& name, std::vector<NodeId> parts,
                                std::size_t offset);
  absl::StatusOr<NodeId> Has(const Token& name);
  absl::StatusOr<NodeId> List();
  absl::StatusOr<NodeId> Map(std::size_t offset);

  // ---- Tokens ----
  const Token& Next() const { return tokens_[at_]; }
  bool Take(std::string_view symbol);
  absl::Status Expect(std::string_view symbol);
  absl::Status Unexpected() const;

  // ---- Nodes ----
  absl::StatusOr<NodeId> Add(Node node, std::size_t offset);
  absl::StatusOr<NodeId> Call(Function function, std::vector<NodeId> parts, std::size_t offset);
  absl::Status CompileConstantPattern(Node& call);

  std::vector<Token> tokens_;
  std::size_t at_ = 0;
  std::size_t nesting_ = 0;
  Budget pattern_budget_{kMaxPatternMemory / kPatternBytesPerStep};
  Expression expression_;
  std::vector<std::pair<std::string, std::uint32_t>> scope_;  // Names and their slots.
};

}  // namespace projections::cel
