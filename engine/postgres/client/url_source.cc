#include "engine/postgres/client/url_source.h"

#include <functional>
#include <utility>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kUrlRefreshInterval = std::chrono::seconds(1);

}  // namespace

UrlSource::UrlSource(std::vector<ServerParams> hosts, UrlReader reader, const Options& options)
    : reader_(std::move(reader)),
      insecure_tls_(options.insecure_tls),
      application_name_(options.application_name),
      login_(hosts.empty() ? 0 : LoginOf(hosts.front())),
      hosts_(std::move(hosts)) {}

// A password is not part of it, because Postgres checks that only when a session begins.
std::size_t UrlSource::LoginOf(const ServerParams& server) {
  return std::hash<std::string>()(ParamOf(server, "user") + '\0' + RoleOf(server));
}

void UrlSource::Refresh() {
  const Duration now = SystemClock().SinceBoot();
  Duration due = next_refresh_;
  if (now >= due && next_refresh_.compare_exchange_strong(due, now + kUrlRefreshInterval)) {
    Read();
  }
}

std::vector<ServerParams> UrlSource::Read() {
  MutexLock lock(mutex_);
  if (GUARD("postgres.url-reread", !reader_)) {
    return hosts_;
  }
  const absl::StatusOr<std::string> url = reader_();
  const absl::StatusOr<std::vector<ServerParams>> hosts =
      url.ok() ? ParseAddress(*url, insecure_tls_, application_name_) : url.status();
  if (hosts.ok() && *hosts != hosts_) {
    hosts_ = *hosts;
    login_ = LoginOf(hosts_.front());
    Log(Severity::kInfo, "database URL changed", {{"server", Describe(hosts_.front())}});
  } else if (!hosts.ok() && hosts.status() != last_read_) {
    Log(Severity::kWarning, "database URL is not usable; the previous one stays in use",
        {{"error", MessageOf(hosts.status())}});
  }
  last_read_ = hosts.status();
  return hosts_;
}

}  // namespace engine::postgres::inline libhalo
