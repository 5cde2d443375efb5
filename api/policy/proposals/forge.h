// ForgeApi: the pull requests of the repository that a clone pushes to. It cannot merge.

#pragma once

#include <memory>

#include "api/policy/proposals/origin.h"

namespace api::proposals {

inline constexpr std::size_t kMaxPullUrlBytes = 2048;
// GitHub demands this pause after a rate limit that names no time.
inline constexpr std::chrono::minutes kDefaultForgePause(1);

struct Pull {
  bool is_open() const { return state == "open"; }

  std::string url;
  std::string id;     // It is what the forge wants for closing it.
  std::string state;  // It is `open`, `closed` or `merged`.
  std::string body;
};
using Pulls = std::vector<Pull>;

// One thread. Calls block, and fail as RunProgram or ReadForgeToken does.
class ForgeApi {
 public:
  virtual ~ForgeApi() = default;

  // Returns the pull requests of a branch in any state, without those of forks. It does not lag.
  virtual absl::StatusOr<Pulls> WithHead(const std::string& branch) = 0;
  // Returns pull requests whose bodies may have `text`. It can miss a new or a very old one.
  virtual absl::StatusOr<Pulls> Mentioning(const std::string& text) = 0;
  // Returns the URL of the new pull request, or of the open one that the branch has.
  virtual absl::StatusOr<std::string> Create(const std::string& branch, const std::string& title,
                                             const std::string& body) = 0;
  virtual absl::Status Close(const Pull& pull) = 0;
  // Fails unless the pull requests can be read.
  virtual absl::Status Probe() = 0;

  // Returns the branch's open pull request, or else another of it.
  absl::StatusOr<std::optional<Pull>> Find(const std::string& branch);
};

// Uses the REST API if there is a token file, and else gh. The arguments must outlive the result.
std::unique_ptr<ForgeApi> ForgeOf(const Repository& repository, const Origin& origin,
                                  const Limit& limit);
std::unique_ptr<ForgeApi> RestForgeOf(const Repository& repository, const Origin& origin,
                                      const Limit& limit);

}  // namespace api::proposals
