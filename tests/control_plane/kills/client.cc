#include "tests/control_plane/kills/client.h"

#include "api/identity/base64.h"
#include "api/identity/ed25519.h"

namespace plane {

Answer Verified(const std::string& envelope) {
  static const auto key = Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("kill")));
  const Answer outer{{}, api::ParseJson(envelope).value.value_or(nullptr)};
  Answer payload;
  payload.body = api::DecodeBase64(outer.At("/payload")).value_or("");
  if (!key.Verifies("halo-killswitch-v1\n" + payload.body,
                    api::DecodeBase64(outer.At("/signature")).value_or(""))) {
    throw std::runtime_error("this is no signed kill list: " + envelope);
  }
  payload.json = api::ParseJson(payload.body).value.value();
  return payload;
}

Answer Poll(const Replica& replica) {
  return Verified(replica.Get(kGatewayList, Bearer(kGatewayToken)).body);
}

std::int64_t IssuedAt(const Answer& payload) {
  return engine::ParseTimestamp(payload.At("/issuedAt")).value().micros;
}

KillWatch::KillWatch(const Replica& replica, const std::string& list, const std::string& token)
    : client_(replica.server->url().substr(std::string_view("http://").size())) {
  client_.Request("GET", list + "/watch", "Authorization: Bearer " + token + "\r\n");
  head_ = client_.Read();
}

// The server sends each event as one chunk.
std::string KillWatch::Next() {
  constexpr std::string_view kStart = "event: killswitch\ndata: ";
  const std::string event = client_.ReadPast("\n\n");
  const std::size_t start = event.find(kStart);
  return start == std::string::npos ? "" : event.substr(start + kStart.size());
}

bool KillWatch::EndsWithoutEvent() {
  constexpr std::string_view kLastChunk = "\r\n0\r\n\r\n";
  return client_.ReadPast(kLastChunk) == kLastChunk;
}

}  // namespace plane
