#include "bench/support/route.h"

#include "bench/support/or_die.h"

namespace bench {
namespace {

std::string UrlParameter(const std::string& url, const std::string& name) {
  const std::size_t begin = url.find(name + "=") + name.size() + 1;
  return url.substr(begin, url.find('&', begin) - begin);
}

}  // namespace

DelayedDatabase::DelayedDatabase(const std::string& url, engine::Duration round_trip)
    : directory_(OrDie(support::PrivateDirectory::Make())), url_(url) {
  const std::string host = UrlParameter(url, "host");
  const std::string socket = "/.s.PGSQL." + UrlParameter(url, "port");
  url_.replace(url_.find(host), host.size(), directory_->path());
  proxy_.emplace(Endpoint::Unix(directory_->path() + socket), Endpoint::Unix(host + socket),
                 round_trip);
}

}  // namespace bench
