#include "tests/nemesis/sweep/cutter.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include <absl/strings/str_format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "engine/base/status_macros.h"

namespace sweep {
namespace {

std::string UrlParameter(const std::string& url, const std::string& name) {
  const std::size_t begin = url.find(name + "=") + name.size() + 1;
  return url.substr(begin, url.find('&', begin) - begin);
}

// `call` is bind or connect.
bool AtSocket(int fd, const std::string& path, int (*call)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  return call(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
}

// Returns zero while the first message is not whole.
std::size_t WholeLength(std::string_view buffer, bool has_type) {
  const std::size_t at = has_type ? 1 : 0;
  if (buffer.size() < at + 4) {
    return 0;
  }
  std::size_t length = 0;
  for (const char byte : buffer.substr(at, 4)) {
    length = length << 8 | static_cast<unsigned char>(byte);
  }
  return buffer.size() < at + length ? 0 : at + length;
}

// Parse and Bind begin with an empty name here, and go on with the statement or its name. A label
// ends before a quoted schema, because each site has its own.
std::string LabelOf(std::string_view message, Direction direction) {
  const char type = message[0];
  if (type == '\0') {
    return "start-up";
  }
  if (direction == Direction::kReply || (type != 'P' && type != 'B' && type != 'Q')) {
    return {type};
  }
  std::string_view text = message.substr(5);
  text.remove_prefix(text.starts_with('\0') ? 1 : 0);
  const std::size_t end = std::min({text.find('\0'), text.find('"'), std::size_t{40}});
  return absl::StrFormat("%c %s", type, std::string(text.substr(0, end)));
}

void SendAll(int fd, std::string_view bytes) {
  for (ssize_t sent = 0; sent >= 0 && !bytes.empty();
       bytes.remove_prefix(std::max<ssize_t>(sent, 0))) {
    sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
}

}  // namespace

std::string Describe(const Cut& cut) {
  const bool is_request = cut.message.place.direction == Direction::kRequest;
  constexpr std::array kWays = {"closed", "silent", "late"};
  return absl::StrFormat("%s %s %s %d (%s)", kWays.at(static_cast<std::size_t>(cut.way)),
                         cut.is_inside ? "inside" : "before", is_request ? "request" : "reply",
                         cut.message.place.index, cut.message.label);
}

absl::StatusOr<std::unique_ptr<Cutter>> Cutter::Start(const std::string& url) {
  std::unique_ptr<Cutter> cutter(new Cutter());
  ASSIGN_OR_RETURN(cutter->directory_, support::PrivateDirectory::Make());
  const std::string name = "/.s.PGSQL." + UrlParameter(url, "port");
  cutter->server_path_ = UrlParameter(url, "host") + name;
  cutter->listener_ = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (!AtSocket(cutter->listener_, cutter->directory_->path() + name, bind) ||
      listen(cutter->listener_, 128) != 0) {
    return absl::InternalError(absl::StrFormat("cutter: %s", std::strerror(errno)));
  }
  cutter->acceptor_ = engine::Thread("cutter", [raw = cutter.get()] { raw->AcceptUntilStopped(); });
  return cutter;
}

Cutter::~Cutter() {
  shutdown(listener_, SHUT_RDWR);
  acceptor_.Join();
  close(listener_);
  for (Link& link : links_) {
    shutdown(link.client, SHUT_RDWR);
    shutdown(link.server, SHUT_RDWR);
    Release(link);
  }
}

void Cutter::Release(Link& link) {
  link.requests.Join();
  link.replies.Join();
  close(link.client);
  close(link.server);
}

std::string Cutter::Through(const std::string& url) const {
  const std::string host = UrlParameter(url, "host");
  return std::string(url).replace(url.find(host), host.size(), directory_->path());
}

void Cutter::AcceptUntilStopped() {
  for (int client = 0; (client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
    const int server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (!AtSocket(server, server_path_, connect)) {
      close(client);
      close(server);
      continue;
    }
    engine::MutexLock lock(mutex_);
    std::erase_if(links_, [](Link& link) {
      const bool is_over = link.has_client_ended && link.has_server_ended;
      if (is_over) {
        Release(link);
      }
      return is_over;
    });
    Link& link = links_.emplace_back();
    link.client = client;
    link.server = server;
    link.requests = engine::Thread("requests", [this, &link] { Pump(link, Direction::kRequest); });
    link.replies = engine::Thread("replies", [this, &link] { Pump(link, Direction::kReply); });
  }
}

void Cutter::Pump(Link& link, Direction direction) {
  const bool is_request = direction == Direction::kRequest;
  std::string buffer;
  std::array<char, 16384> bytes{};
  for (ssize_t got = 0;
       (got = recv(is_request ? link.client : link.server, bytes.data(), bytes.size(), 0)) > 0;) {
    buffer.append(bytes.data(), static_cast<std::size_t>(got));
    engine::MutexLock lock(mutex_);
    Forward(link, direction, buffer);
  }
  engine::MutexLock lock(mutex_);
  (is_request ? link.has_client_ended : link.has_server_ended) = true;
  if (is_request ? !link.cut.has_value() : link.cut != Way::kSilent) {
    shutdown(is_request ? link.server : link.client, is_request ? SHUT_WR : SHUT_RDWR);
  }
  ended_.SignalAll();
}

void Cutter::Forward(Link& link, Direction direction, std::string& buffer) {
  const bool is_request = direction == Direction::kRequest;
  std::string passing;
  while (const std::size_t length = WholeLength(buffer, !is_request || link.has_started)) {
    link.has_started = true;
    const std::string_view message(buffer.data(), length);
    const std::size_t passes = Note(link, direction, message);
    passing += message.substr(0, passes);
    if (is_request && link.cut == Way::kLate) {
      link.late += message.substr(passes);
    }
    buffer.erase(0, length);
  }
  SendAll(is_request ? link.server : link.client, passing);
  if (link.cut == Way::kClosed) {
    shutdown(link.client, SHUT_RDWR);
    shutdown(link.server, SHUT_WR);
  }
}

std::size_t Cutter::Note(Link& link, Direction direction, std::string_view message) {
  if (link.cut.has_value()) {
    return link.cut == Way::kLate && direction == Direction::kReply ? message.size() : 0;
  }
  const std::string label = LabelOf(message, direction);
  if (link.opening.empty()) {
    if (direction == Direction::kReply) {
      return message.size();  // It answers a request from before the recording.
    }
    link.opening = label;
  }
  const Place place{link.opening, direction, counts_[{link.opening, direction}]++};
  recorded_.push_back({place, label});
  if (has_cut_ || !cut_.has_value() || cut_->message.place != place) {
    return message.size();
  }
  has_cut_ = true;
  link.cut = cut_->way;
  return cut_->is_inside ? message.size() / 2 : 0;
}

void Cutter::Record(std::optional<Cut> cut) {
  engine::MutexLock lock(mutex_);
  cut_ = std::move(cut);
  has_cut_ = false;
  counts_.clear();
  recorded_.clear();
  for (Link& link : links_) {
    link.opening.clear();
  }
}

std::vector<Message> Cutter::recorded() const {
  engine::MutexLock lock(mutex_);
  return recorded_;
}

bool Cutter::has_cut() const {
  engine::MutexLock lock(mutex_);
  return has_cut_;
}

void Cutter::Heal() {
  engine::MutexLock lock(mutex_);
  cut_.reset();
  for (Link& link : links_) {
    if (link.cut == Way::kLate) {
      link.cut.reset();
      SendAll(link.server, link.late);
      link.late.clear();
    } else if (link.cut.has_value()) {
      shutdown(link.client, SHUT_RDWR);
    }
    if (link.cut.has_value() || link.has_client_ended) {
      shutdown(link.server, SHUT_WR);
    }
  }
  const auto is_under_way = [](const Link& link) {
    return link.has_client_ended && !link.has_server_ended;
  };
  const engine::Deadline limit = engine::Deadline::After(std::chrono::seconds(20));
  while (std::ranges::any_of(links_, is_under_way) && !limit.HasPassed()) {
    ended_.WaitUntil(mutex_, limit);
  }
}

void Cutter::CloseAll() {
  engine::MutexLock lock(mutex_);
  for (const Link& link : links_) {
    shutdown(link.client, SHUT_RDWR);
  }
}

}  // namespace sweep
