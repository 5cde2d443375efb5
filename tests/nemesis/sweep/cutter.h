// Cutter stands between one replica and Postgres. It records their messages, and it cuts one
// connection at one of them. It knows how messages are framed, and nothing of what Halo says.

#pragma once

#include <compare>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "tests/support/private_directory.h"

namespace sweep {

enum class Direction { kRequest, kReply };

// Names one message of a piece of work, in the same way each time that work is done.
struct Place {
  std::string opening;  // The start of the connection's first request, which tells them apart.
  Direction direction = Direction::kRequest;
  int index = 0;
  friend auto operator<=>(const Place&, const Place&) = default;
};

struct Message {
  Place place;
  std::string label;  // Its type, and the start of a request's statement.
};

enum class Way {
  kClosed,
  kSilent,  // Nothing passes any more, not even the end. In a reply, that loses the answer.
  kLate,    // The rest of the requests arrives at Heal.
};

struct Cut {
  Message message;
  bool is_inside = false;  // Half of the message passes. Otherwise none of it does.
  Way way = Way::kClosed;
};
std::string Describe(const Cut& cut);

// Thread-safe.
class Cutter {
 public:
  // `url` leads to a unix socket.
  static absl::StatusOr<std::unique_ptr<Cutter>> Start(const std::string& url);
  ~Cutter();

  // Returns the way through the cutter for any URL of that server.
  std::string Through(const std::string& url) const;

  // Starts a new recording, in which `cut` is made once.
  void Record(std::optional<Cut> cut = {});
  std::vector<Message> recorded() const;
  bool has_cut() const;

  // Closes a silent connection, or delivers what is late. Blocks until the server has dealt with
  // the requests of a client that has left.
  void Heal();
  void CloseAll();

 private:
  struct Link {
    int client = -1;
    int server = -1;
    bool has_started = false;  // The first message has no type.
    std::string opening;
    std::optional<Way> cut;
    std::string late;
    bool has_client_ended = false;
    bool has_server_ended = false;
    engine::Thread requests;
    engine::Thread replies;
  };

  Cutter() = default;

  void AcceptUntilStopped();
  void Pump(Link& link, Direction direction);
  // Takes the whole messages out of `buffer`.
  void Forward(Link& link, Direction direction, std::string& buffer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns how many of its bytes pass.
  std::size_t Note(Link& link, Direction direction, std::string_view message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static void Release(Link& link);

  std::unique_ptr<support::PrivateDirectory> directory_;
  std::string server_path_;
  int listener_ = -1;
  mutable engine::Mutex mutex_;
  engine::CondVar ended_;
  std::list<Link> links_ ABSL_GUARDED_BY(mutex_);
  std::map<std::pair<std::string, Direction>, int> counts_ ABSL_GUARDED_BY(mutex_);
  std::vector<Message> recorded_ ABSL_GUARDED_BY(mutex_);
  std::optional<Cut> cut_ ABSL_GUARDED_BY(mutex_);
  bool has_cut_ ABSL_GUARDED_BY(mutex_) = false;
  engine::Thread acceptor_;
};

}  // namespace sweep
