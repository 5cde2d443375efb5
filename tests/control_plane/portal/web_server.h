// WebServer: answers GET requests on loopback with a function of the test.

#pragma once

#include "api/http/transport.h"
#include "tests/control_plane/plane.h"

namespace plane {

class WebServer {
 public:
  // `answer` runs on the server's thread, for paths of up to five segments.
  explicit WebServer(const std::function<api::Response(const api::Request&)>& answer) {
    std::string pattern;
    for (const char* segment : {"/{a}", "/{b}", "/{c}", "/{d}", "/{e}"}) {
      router_.Handle(api::Method::kGet, pattern += segment,
                     [answer](const api::RequestPtr& request, api::Responder responder) {
                       responder.Answer(answer(*request));
                     });
    }
    address_ = Must(transport_.Listen("127.0.0.1:0", router_));
    transport_.Start();
  }
  ~WebServer() { transport_.Stop(); }

  const std::string& address() const { return address_; }
  std::string url() const { return "http://" + address_; }

 private:
  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
  std::string address_;
};

}  // namespace plane
