// DelayProxy puts a server of this machine as far away as one in another zone.
//
// It holds what it reads for half a round trip, in both directions, and then passes it on in order.
// It reads on meanwhile, so it limits neither the bandwidth nor what is in flight. The end of a
// stream is delayed like its bytes; connecting is not.

#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>

#include <sys/socket.h>

#include "engine/base/clock.h"
#include "engine/base/thread.h"

namespace bench {

inline constexpr engine::Duration kZoneRoundTrip = std::chrono::milliseconds(1);

// An Endpoint is a loopback port or a unix socket. The caller closes the sockets that it returns.
class Endpoint {
 public:
  static Endpoint Loopback(int port);
  static Endpoint Unix(const std::string& path);

  // Aborts if the address is taken. It may be a ReservedAddress.
  int Listen() const;
  // Blocks. Returns -1 if nobody listens.
  int Connect() const;

 private:
  sockaddr_storage address_ = {};
  socklen_t size_ = 0;
};

// One thread of its own serves any number of connections from construction to destruction, and
// closes those that the server refuses. It aborts if the system has no descriptors left.
class DelayProxy {
 public:
  DelayProxy(const Endpoint& front, const Endpoint& server,
             engine::Duration round_trip = kZoneRoundTrip);
  ~DelayProxy();
  DelayProxy(const DelayProxy&) = delete;
  DelayProxy& operator=(const DelayProxy&) = delete;

 private:
  struct Socket {
    int peer = -1;
    std::string unsent = {};  // These bytes are due, but the socket has had no room for them.
    bool is_reading = true;
    bool is_ending = false;     // The end of the peer's stream is due.
    std::uint32_t watched = 0;  // Epoll reports these events.

    bool is_done() const { return is_ending && unsent.empty(); }
  };
  struct Packet {
    engine::Duration due;
    int to;
    std::string bytes;  // An empty packet ends the stream.
  };

  void Run();
  void Accept();
  void Serve(int fd, std::uint32_t events);
  void DeliverDuePackets();
  // Closes both sockets of the connection once both streams have ended.
  void Flush(int fd);
  void Watch(int fd);
  void Control(int operation, int fd, std::uint32_t events) const;

  const Endpoint server_;
  const engine::Duration one_way_;
  const int listener_;
  const int epoll_;
  const int timer_;
  const int stop_;
  std::unordered_map<int, Socket> sockets_;
  std::deque<Packet> in_flight_;  // All wait equally long, so the first is due first.
  engine::Duration timer_due_ = {};
  std::array<char, 65'536> buffer_ = {};
  engine::Thread thread_;
};

}  // namespace bench
