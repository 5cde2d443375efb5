// The floor of HTTP: nginx with one worker that answers `return 200` with a given response.

#pragma once

#include <memory>
#include <string>

#include "tests/support/http_client.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"
#include "tests/support/reserved_address.h"

namespace bench {

class Nginx {
 public:
  // Starts it on a free loopback port. Its responses have the body and the headers of `like`. Ends
  // the program when it cannot.
  explicit Nginx(const support::HttpResponse& like);

  std::string url() const { return address_.url(); }

 private:
  const support::ReservedAddress address_;
  std::unique_ptr<support::PrivateDirectory> directory_;
  std::unique_ptr<support::Process> process_;
};

}  // namespace bench
