// The parser's answer does not depend on how the network splits a request.

#include "api/http/transport_parser.h"

#include <algorithm>
#include <utility>

#include <gtest/gtest.h>

namespace api {
namespace {

constexpr std::size_t kMaxHead = 100;

// Feeds a chunked request in packets of `step` bytes. Returns its body, or why it is refused.
std::string ParseChunks(const std::string& chunks, std::size_t step) {
  const std::string bytes =
      "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks;
  WireParser parser({.max_head = kMaxHead, .max_body = 1000});
  std::size_t taken = 0;
  for (std::size_t arrived = 0; arrived < bytes.size();) {
    arrived = std::min(arrived + step, bytes.size());
    taken += parser.Feed(std::string_view(bytes).substr(taken, arrived - taken));
    if (parser.state() == WireParser::State::kComplete) {
      return parser.TakeParts().body;
    }
    if (parser.state() == WireParser::State::kRefused) {
      return parser.refusal_detail();
    }
  }
  return "incomplete";
}

std::string Padded(const std::string& start, const std::string& end, std::size_t size) {
  return start + std::string(size - start.size() - end.size(), 'a') + end;
}

TEST(WireParserTest, TheLimitOfChunkHeadersAndTrailersDoesNotDependOnPackets) {
  for (const std::size_t size : {kMaxHead, kMaxHead + 1}) {
    const std::string wanted =
        size == kMaxHead ? "xy" : "Malformed chunk: its header or the trailers are over 100 bytes";
    // The line break that ends a chunk counts towards the next header.
    for (const std::string& chunks : {Padded("2;", "\r\n", size) + "xy\r\n0\r\n\r\n",
                                      "1\r\nx" + Padded("\r\n1;", "\r\n", size) + "y\r\n0\r\n\r\n",
                                      "2\r\nxy" + Padded("\r\n0\r\nX: ", "\r\n\r\n", size)}) {
      for (std::size_t step = 1; step <= 2 * kMaxHead; ++step) {
        ASSERT_EQ(ParseChunks(chunks, step), wanted) << "packets of " << step << ": " << chunks;
      }
    }
  }
}

TEST(WireParserTest, ChunksMayBeLongerThanTheHead) {
  const std::string chunk = "12d\r\n" + std::string(0x12d, '0') + "\r\n";
  const std::string chunks = chunk + chunk + "0\r\n\r\n";
  for (std::size_t step = 1; step <= 7 * kMaxHead; ++step) {
    ASSERT_EQ(ParseChunks(chunks, step), std::string(602, '0')) << "packets of " << step;
  }
}

TEST(WireParserTest, AQuoteInAChunkExtensionMustCloseOnItsLine) {
  const std::string refusal = "Malformed HTTP request: bad chunk extension";
  const std::pair<std::string, std::string> cases[] = {
      {"02;a=\"b\\\"\"\r\nxy\r\n00;a=\"b\"\r\nX: \"\r\n\r\n", "xy"},
      {"2;a=\"\r\nxy\r\n0\r\n\r\n", refusal},
      {"2;a=\"\r\nx\"\r\n0\r\n\r\n", refusal},
      {"1\r\nx\r\n0a;a=\"\r\n", refusal},
      {"200;a=\"\r\n" + std::string(0x200, 'x'), refusal},
      {"2\r\nxy\r\n0;a=\"\r\n\r\n", refusal},
      {"2;a=\"\n\"\r\nxy\r\n0\r\n\r\n", refusal},
      {"0;a=\"\n\"\r\n\r\n", refusal},
  };
  for (const auto& [chunks, wanted] : cases) {
    for (std::size_t step = 1; step <= 2 * kMaxHead; ++step) {
      ASSERT_EQ(ParseChunks(chunks, step), wanted) << "packets of " << step << ": " << chunks;
    }
  }
}

}  // namespace
}  // namespace api
