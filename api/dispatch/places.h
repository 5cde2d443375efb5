// Places counts who uses a limit of the server, such as that on watches. It keeps the last places
// for tenants that have few, and names the tenant that fills it (docs/operate/sizing.md).

#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "api/access/caller.h"
#include "api/common/samples.h"
#include "engine/base/mutex.h"

namespace api {

// The requests to routes that are not about resources take their turns as this tenant.
inline constexpr char kControlPlaneTenant[] = "control plane";

// Returns `org=acme,team=pay`, joined by `; ` for several, or nothing for a scope of all tenants.
std::string TenantNameOf(const projections::TenantScope& scope);

// Thread-safe; never blocks. A place may outlive the object.
class Places {
 public:
  // Its tenant has the place until the last copy is destroyed.
  using Place = std::shared_ptr<void>;

  // `name` is the plural of what takes the places.
  Places(const char* name, std::size_t limit);

  std::size_t limit() const { return limit_; }
  std::size_t used() const;
  // Returns null if the tenant does not get all `count` places. More than the limit count as the
  // limit, so they are granted while few others are taken.
  Place TryTake(std::string_view tenant, std::size_t count = 1);

  // These two are for a limit whose use somebody else counts.
  bool HasPlace(std::string_view tenant, std::size_t used) const;
  Place Take(std::string_view tenant, std::size_t count = 1);

  // Counts a refusal, logs it unless one was logged just now, and returns a sentence for the
  // caller. Only an admin learns the name of another tenant.
  std::string Refuse(std::string_view tenant, bool is_admin);

  void AddSamples(Samples& samples) const;

 private:
  struct Counts {
    std::size_t Of(std::string_view tenant) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
    std::pair<std::string, std::size_t> Largest() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);

    engine::Mutex mutex;
    std::map<std::string, std::size_t, std::less<>> by_tenant ABSL_GUARDED_BY(mutex);
    std::size_t used ABSL_GUARDED_BY(mutex) = 0;
    std::uint64_t refusals ABSL_GUARDED_BY(mutex) = 0;
    engine::Deadline next_log ABSL_GUARDED_BY(mutex) = engine::Deadline::After({});
  };

  std::size_t Counted(std::size_t count) const;
  Place Add(std::string_view tenant, std::size_t count)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(counts_->mutex);

  const char* const name_;
  const std::size_t limit_;
  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
};

}  // namespace api
