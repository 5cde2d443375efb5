// Changes resources, reads watches and runs `halo`, all against real servers.

#pragma once

#include "api/common/quoting.h"
#include "tests/api/http/raw_client.h"
#include "tests/control_plane/plane.h"

namespace plane::watching {

inline constexpr char kResourceApi[] = "/api/hyperfleet/v1";

struct Event : Answer {
  std::string id;
};

class Events {
 public:
  Events(const Replica& replica, const std::string& query, const std::string& headers = "")
      : client_(replica.server->url().substr(std::string_view("http://").size())) {
    const std::string token = support::HaloServer::Admin().front().second;
    client_.Request("GET", "/api/v1/watch?" + query, "Authorization: " + token + "\r\n" + headers);
    head = client_.Read();
  }

  // Blocks for the next event with data, and throws if none comes.
  Event Next() {
    std::string block;
    while (block.find("data: ") == std::string::npos) {
      block = client_.ReadPast("\n\n");
      if (!block.ends_with("\n\n")) {
        throw std::runtime_error("the watch sent no event: " + head.head + head.body + block);
      }
    }
    const auto field = [&block](const std::string& name) {
      const std::size_t start = block.find(name) + name.size();
      return block.substr(start, block.find('\n', start) - start);
    };
    Event event;
    event.id = field("id: ");
    event.body = field("data: ");
    event.json = api::ParseJson(event.body).value.value();
    return event;
  }

  // Returns the events before the first one that shows a resource of this name.
  std::vector<Event> Until(const std::string& name) {
    std::vector<Event> events;
    for (Event event = Next(); event.At("/resource/name") != name; event = Next()) {
      events.push_back(event);
    }
    return events;
  }

  support::RawAnswer head;

 private:
  support::RawClient client_;
};

class WatchPlane : public Plane {
 protected:
  // Returns the new resource's href. `owner` is an href too.
  std::string Create(const std::string& kind, const std::string& name,
                     const std::string& more = R"("spec":{})",
                     const std::string& owner = kResourceApi) {
    const std::string plural = kind == "Cluster"   ? "/clusters"
                               : kind == "Channel" ? "/channels"
                                                   : "/nodepools";
    const Answer made = Send("POST", owner + plural,
                             R"({"kind":")" + kind + R"(","name":")" + name + "\"," + more + "}");
    EXPECT_EQ(made.status, 201) << made.body;
    return made.At("/href");
  }

  Answer Send(const std::string& method, const std::string& path, const std::string& body = "") {
    return a().Call({method, path, body, caller});
  }

  void ForceDelete(const std::string& href) {
    Send("DELETE", href);
    Send("POST", href + "/force-delete", R"({"reason":"stuck"})");
  }

  void Report(const std::string& href, const std::string& adapter, const std::string& generation,
              const std::string& available = "True") {
    Send("PUT", href + "/statuses",
         R"({"adapter":")" + adapter + R"(","observed_generation":)" + generation +
             R"(,"conditions":[{"type":"Available","status":")" + available +
             R"("},{"type":"Applied","status":"True"},{"type":"Health","status":"True"},)"
             R"({"type":"Finalized","status":"True"}]})");
  }

  // `halo` gets the server and an operator's token from its environment.
  support::ProcessOptions HaloWith(std::vector<std::string> args,
                                   const std::vector<std::string>& env = {}) {
    args.insert(args.begin(), support::Program("halo"));
    support::ProcessOptions options{.argv = std::move(args), .env = env};
    options.env.push_back("HOME=" + PathOf("home"));
    options.env.push_back("XDG_CONFIG_HOME=" + PathOf("home"));
    if (env.empty()) {
      const std::string bearer = support::HaloServer::Admin().front().second;
      options.env.push_back("HALO_SERVER=" + a().server->url());
      options.env.push_back("HALO_TOKEN=" + bearer.substr(bearer.find(' ') + 1));
    }
    return options;
  }

  support::Finished Halo(const std::vector<std::string>& args,
                         const std::vector<std::string>& env = {}) {
    return Must(support::RunProcess(HaloWith(args, env), InAMinute()));
  }

  // Stops the server, compacts all but the last record of a stream, and starts it again. The
  // records must be from a server that StartInThePast has started.
  void Compact(const std::string& stream) {
    Must(a().server->Stop());
    const support::Finished trimmed =
        Halo({"journal", "trim", "--data-dir", store->data_dir(), "--stream", stream,
              "--older-than", "1m", "--file", PathOf(stream + ".jsonl")});
    EXPECT_EQ(trimmed.exit.code, 0) << trimmed.err;
    Start();
  }
  void StartInThePast() { Start(ClockOffBy("-10m")); }

  static engine::Deadline InAMinute() { return engine::Deadline::After(std::chrono::minutes(1)); }

  HttpHeaders caller = support::HaloServer::Admin();
};

}  // namespace plane::watching
