#include "bench/floors/nginx.h"

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/poll.h"

namespace bench {

Nginx::Nginx(const support::HttpResponse& like)
    : directory_(OrDie(support::PrivateDirectory::Make())) {
  std::string headers;
  for (const auto& [name, value] : like.headers) {
    if (name != "date" && !name.starts_with("content-")) {  // nginx writes those itself.
      headers += absl::StrFormat("add_header %s '%s';", name, value);
    }
  }
  const std::string& dir = directory_->path();
  // One process: a worker would outlive its master, which is killed in the end.
  const std::string config = OrDie(directory_->Write(
      "nginx.conf",
      absl::StrFormat(
          "daemon off; master_process off; pid %s/pid; error_log %s/error.log;\n"
          "events { worker_connections 1024; }\n"
          "http { access_log off; keepalive_requests 100000000;\n"
          "  client_body_temp_path %s/b; proxy_temp_path %s/p; fastcgi_temp_path %s/f;\n"
          "  uwsgi_temp_path %s/u; scgi_temp_path %s/s;\n"
          "  server { listen %s; default_type application/json;\n"
          "    location / { %s return 200 '%s'; } } }\n",
          dir, dir, dir, dir, dir, dir, dir, address_.text(), headers, like.body)));
  process_ = OrDie(support::Process::Start({.argv = {"nginx", "-c", config, "-p", dir}}));
  const auto answers = [&] {
    const auto response = support::HttpClient(url()).Get("/");
    return response.ok() && response->body == like.body;
  };
  if (!support::WaitFor(answers, StepDeadline())) {
    OrDie(absl::InternalError("nginx does not answer: " + process_->Stderr()));
  }
}

}  // namespace bench
