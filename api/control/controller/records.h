// Records reads and writes the controller's documents during one tick. One thread.
//
// Each write replaces the version that the tick last saw, so a commit whose outcome was unknown is
// never overwritten blindly.

#pragma once

#include "api/control/controller/seams.h"
#include "engine/write/documents.h"

namespace api::controller {

enum class Stream { kControllerState, kDocuments };

struct Write {
  Stream stream;
  engine::DocumentId id;
  std::optional<std::string> body;  // Without a body, the document is removed.
};
using Writes = std::vector<Write>;

struct Kill {
  std::string experiment;
  std::string reason;
};

// Maps names or keys to texts.
using TextMap = std::map<std::string, std::string>;

// Returns the documents whose names start with `prefix.name`, by the rest of their names. Fails if
// the stream is damaged.
absl::StatusOr<TextMap> ListDocuments(const engine::View& view, Stream stream,
                                      const engine::DocumentId& prefix);

class Records {
 public:
  Records(TermStore& store, engine::ViewPtr view) : store_(store), view_(std::move(view)) {}

  bool leads() const { return store_.leads(); }
  // Returns whether the trusted clock confirms that `time` lies `age` in the past. Blocks.
  bool ConfirmsAge(engine::Timestamp time, std::chrono::microseconds age) const {
    return store_.HasPassed({time.micros + age.count()});
  }
  // Returns a limit that also ends with the term.
  proposals::Limit LimitAt(engine::Deadline deadline) const;
  // Shows what is committed. The reference is valid until the next commit.
  const engine::View& view() const { return *view_; }
  // Returns the body of a document, even if its write is still deferred. Never blocks.
  absl::StatusOr<std::optional<std::string>> Find(Stream stream,
                                                  const engine::DocumentId& id) const;

  // Commits the writes, the kill and its audit entry in one transaction. Blocks. The writes replace
  // deferred ones of the same documents; other deferred writes are flushed first.
  absl::Status Commit(const Writes& writes, const std::optional<Kill>& kill = {});

  // Queues a write on which no delivery rests, so that hundreds share a transaction.
  void Defer(Write write);
  // Commits the deferred writes, or drops them if that fails. Blocks.
  void Flush();
  // Returns the first failure of a flush.
  const absl::Status& flush_status() const { return flush_status_; }

 private:
  absl::Status CommitOver(const engine::ViewPtr& seen, const Writes& writes,
                          const std::optional<Kill>& kill);

  TermStore& store_;
  engine::ViewPtr view_;
  std::map<std::string, Write> deferred_;  // No kind occurs in both streams, so keys are unique.
  std::size_t deferred_bytes_ = 0;
  absl::Status flush_status_;
};

}  // namespace api::controller
