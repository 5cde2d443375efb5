// Keeps the servers that a user has logged in to, with their credentials
// (docs/control-plane/people.md).
//
// One thread; the functions block on the disk.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api::cli {

struct Context {
  std::string name = {};
  std::string server = {};  // It has no slash at its end.
  std::string ca_file = {};
  // These four are empty after a logout. A login sets either the token or the session.
  std::string user = {};
  std::string token = {};
  std::string session = {};
  std::optional<engine::Timestamp> expires = {};  // It is by this machine's clock.

  bool HasLogin() const { return !token.empty() || !session.empty(); }
  bool HasExpired() const { return expires && *expires < engine::SystemClock().Now(); }
  // Compares scheme, host, port and path.
  bool IsFor(const std::string& url) const;
};

struct Contexts {
  std::string current;
  std::vector<Context> all;

  // Fails with kNotFound, and names the contexts that exist.
  absl::StatusOr<const Context*> Named(const std::string& name) const;
  // Returns the context `wanted`, or without one the current context. If `url` is given and is not
  // that context's server, it returns the only context of `url`. It is null if there is none.
  absl::StatusOr<const Context*> Choose(const std::string& wanted, const std::string& url) const;
  // Adds the context, or replaces the one of its name.
  void Put(Context context);
};

// A missing file has no contexts. Fails with kFailedPrecondition if others can open the file, and
// with kDataLoss if it is damaged.
absl::StatusOr<Contexts> ReadContexts();

// Reads the file, calls `change`, and replaces the file atomically. Other commands that change it
// wait meanwhile. If `change` fails, the file stays as it is.
absl::Status ChangeContexts(const std::function<absl::Status(Contexts&)>& change);

}  // namespace api::cli
