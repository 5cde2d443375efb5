// UndoSpan remembers a command's first and last write, for `halo undo`. One thread.

#pragma once

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

class UndoSpan {
 public:
  // Takes the answer to a write, and the tag that the resource had before it.
  void Add(const Reply& written, const std::string& etag_before = "");

  // Prints the command on standard error, if anything was written. Blocks.
  void PrintCommand(ResourceClient& client, const ClientFlags& flags) const;

 private:
  std::optional<Reply> first_;
  Reply last_;
};

}  // namespace api::cli::resources
