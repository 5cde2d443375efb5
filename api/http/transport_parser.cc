#include "api/http/transport_parser.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>

#include "api/http/process_memory.h"
#include "engine/base/guard.h"

namespace api {
namespace {

namespace http = boost::beast::http;

constexpr std::size_t kMinLastChunk = 5;

std::string ToString(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

// Whether `bytes` has a chunk's header line and, if it is the last chunk, all trailers.
bool HasWholeChunkHeader(std::string_view bytes) {
  if (bytes.starts_with("\r\n")) {
    bytes.remove_prefix(2);  // It ends the chunk before.
  }
  const bool has_data =
      bytes.find_first_not_of('0') < bytes.find_first_not_of("0123456789abcdefABCDEF");
  return bytes.find(has_data ? "\r\n" : "\r\n\r\n") < bytes.size();
}

}  // namespace

WireParser::WireParser(const WireLimits& limits) : limits_(limits) {
  eager(true);
  // The head was measured before it is parsed, so Beast must not refuse it.
  header_limit(static_cast<std::uint32_t>(limits.max_head + 1));
  if (!GUARD("http.max_body", false)) {
    body_limit(limits.max_body);
  }
}

void WireParser::Refuse(Refusal refusal, std::string detail) {
  if (state_ != State::kRefused) {
    state_ = State::kRefused;
    refusal_ = refusal;
    refusal_detail_ = std::move(detail);
  }
}

std::size_t WireParser::Feed(std::string_view bytes) {
  if (state_ == State::kHead) {
    return FeedHead(bytes);
  }
  return Put(bytes);
}

std::size_t WireParser::FeedHead(std::string_view bytes) {
  // Empty lines before a request are skipped, as RFC 9112 2.2 advises.
  std::size_t skipped = 0;
  while (scanned_ == 0 && bytes.substr(skipped).starts_with("\r\n")) {
    skipped += 2;
  }
  bytes.remove_prefix(skipped);
  if (bytes == "\r") {
    return skipped;  // Its LF may follow and make it another empty line.
  }
  const std::size_t size = ScanHead(bytes);
  const std::size_t taken = size == 0 ? 0 : Put(bytes);
  if (!head_is_done_) {
    NoteRequestLine(bytes);
  }
  return skipped + taken;
}

// The path decides the format of a refusal, so it is needed even if the head is never parsed.
void WireParser::NoteRequestLine(std::string_view bytes) {
  constexpr std::size_t kMaxNotedBytes = 1024;
  const std::string_view start = bytes.substr(0, kMaxNotedBytes);
  const std::size_t blank = start.find(' ');
  if (blank == std::string_view::npos || MethodFromName(start.substr(0, blank)) == Method::kOther) {
    return;
  }
  const std::string_view rest = start.substr(blank + 1);
  parts_.method = start.substr(0, blank);
  parts_.target.assign(rest.begin(),
                       std::ranges::find_if(rest, [](char c) { return c <= ' ' || c > '~'; }));
}

// The whole head is waited for before Beast sees it: it would unfold folded lines silently.
std::size_t WireParser::ScanHead(std::string_view bytes) {
  while (true) {
    if (line_start_ > 0 && line_start_ < bytes.size() &&
        (bytes[line_start_] == ' ' || bytes[line_start_] == '\t')) {
      Refuse(Refusal::kBadRequest, "Folded header lines are not supported");
      return 0;
    }
    const std::size_t feed = bytes.find('\n', scanned_);
    if (std::min(feed, bytes.size()) > limits_.max_head) {
      Refuse(Refusal::kHeadTooLarge,
             absl::StrFormat("Request line and headers are over %d bytes", limits_.max_head));
      return 0;
    }
    if (feed == std::string_view::npos) {
      scanned_ = bytes.size();
      return 0;
    }
    if (feed == 0 || bytes[feed - 1] != '\r') {
      Refuse(Refusal::kBadRequest, "A header line does not end in CR LF");
      return 0;
    }
    if (feed - 1 == line_start_) {
      return feed + 1;
    }
    scanned_ = feed + 1;
    line_start_ = feed + 1;
  }
}

std::size_t WireParser::Put(std::string_view bytes) {
  std::size_t taken = 0;
  while (state_ != State::kComplete && state_ != State::kRefused) {
    const bool in_chunks = head_is_done_ && chunked();
    std::string_view rest = bytes.substr(taken);
    // Beast has no limit for a chunk's header line or the trailers, so it never sees longer ones.
    if (in_chunks && !GUARD("http.chunk-header", rest.size() <= limits_.max_head)) {
      rest = rest.substr(0, limits_.max_head);
    }
    // Beast aborts if it sees the last chunk a second time with fewer bytes than `0\r\n\r\n` has.
    if (in_chunks && rest.starts_with('0') &&
        !GUARD("http.last_chunk", rest.size() >= kMinLastChunk)) {
      break;
    }
    ErrorCode error;
    taken += put(boost::asio::buffer(rest.data(), rest.size()), error);
    if (state_ == State::kRefused || state_ == State::kComplete) {
      break;
    }
    if (error == http::error::need_more) {
      // Beast looks for the closing quote of a chunk extension beyond the end of its line.
      if (in_chunks && !GUARD("http.chunk-quote", !HasWholeChunkHeader(rest))) {
        RefuseFor(http::error::bad_chunk_extension);
      } else if (bytes.size() - taken >= limits_.max_head) {
        Refuse(Refusal::kBadRequest,
               absl::StrFormat("Malformed chunk: its header or the trailers are over %d bytes",
                               limits_.max_head));
      }
      break;
    }
    if (error) {
      RefuseFor(error);
    } else if (taken == bytes.size()) {
      break;
    }
  }
  return taken;
}

void WireParser::RefuseFor(const ErrorCode& error) {
  if (error == http::error::body_limit) {
    Refuse(Refusal::kPayloadTooLarge, "The request body is too large");
  } else if (error == http::error::bad_alloc) {
    Refuse(Refusal::kOverloaded, kNoAddressSpace);
  } else if (error == http::error::header_limit) {
    Refuse(Refusal::kHeadTooLarge, "The trailers are too large");
  } else if (error == http::error::bad_version) {
    Refuse(Refusal::kVersion, "Only HTTP/1.0 and HTTP/1.1 are supported");
  } else {
    Refuse(Refusal::kBadRequest, "Malformed HTTP request: " + error.message());
  }
}

// ---- What Beast's parser calls ------------------------------------------------------------------

void WireParser::on_request_impl(http::verb, StringView method_name, StringView target, int version,
                                 ErrorCode&) {
  parts_.method = ToString(method_name);
  parts_.target = ToString(target);
  head_bytes_ = target.size();
  is_http_1_0_ = version == 10;
  // The path may still have the prefix of `baseURL`.
  const std::size_t query = parts_.target.find('?');
  const auto is_in_path = [&](const std::string& part) { return parts_.target.find(part) < query; };
  if (std::ranges::any_of(limits_.large_body_paths, is_in_path)) {
    body_limit(limits_.max_body * 4);
  }
}

void WireParser::on_field_impl(http::field field, StringView name, StringView value, ErrorCode&) {
  if (head_is_done_) {
    return;  // A trailer: nothing may slip in behind the checks of the head.
  }
  parts_.headers.push_back({ToString(name), ToString(value)});
  head_bytes_ += sizeof(HeaderField) + name.size() + value.size();
  if (field == http::field::host) {
    ++hosts_;
  } else if (field == http::field::content_length) {
    has_content_length_ = true;
  } else if (field == http::field::transfer_encoding) {
    // More than one is as unknown as `gzip, chunked`.
    transfer_encoding_ = transfer_encoding_ ? "several" : ToString(value);
  } else if (field == http::field::expect) {
    expectation_ = ToString(value);
  }
}

void WireParser::on_header_impl(ErrorCode& error) {
  head_is_done_ = true;
  state_ = State::kBody;
  eager(!chunked());  // Put measures each chunk's header from its first byte.
  CheckHead();
  if (state_ == State::kRefused) {
    error = http::error::bad_value;  // Stops the parser; the refusal is what counts.
  }
}

void WireParser::CheckHead() {
  if (hosts_ > 1 || (hosts_ == 0 && !is_http_1_0_)) {
    return Refuse(Refusal::kBadRequest, hosts_ == 0 ? "The Host header is missing"
                                                    : "There is more than one Host header");
  }
  if (transfer_encoding_) {
    if (has_content_length_ || is_http_1_0_) {
      return Refuse(Refusal::kBadRequest, "Transfer-Encoding is not allowed in this request");
    }
    if (!GUARD("http.known_encoding", EqualsIgnoreCase(*transfer_encoding_, "chunked"))) {
      return Refuse(Refusal::kUnknownEncoding, "Only the chunked transfer encoding is supported");
    }
  }
  if (expectation_ && !is_http_1_0_) {
    if (!EqualsIgnoreCase(*expectation_, "100-continue")) {
      return Refuse(Refusal::kExpectationFailed, "Only Expect: 100-continue is supported");
    }
    expects_continue_ = true;
  }
}

void WireParser::on_body_init_impl(const Optional<std::uint64_t>& length, ErrorCode& error) {
  if (!HasAddressSpaceForBody(length.value_or(0))) {
    error = http::error::bad_alloc;
  }
  // A promise of many bytes is not worth as much memory before they come.
  constexpr std::uint64_t kReserve = 64 << 10;
  parts_.body.reserve(static_cast<std::size_t>(std::min(length.value_or(0), kReserve)));
}

std::size_t WireParser::on_body_impl(StringView body, ErrorCode&) {
  parts_.body.append(body.data(), body.size());
  return body.size();
}

void WireParser::on_chunk_header_impl(std::uint64_t size, StringView extensions, ErrorCode& error) {
  // Beast allows a line feed between quotes, where a proxy may see the end of the line.
  if (!GUARD("http.chunk-line-feed", extensions.find('\n') == StringView::npos)) {
    error = http::error::bad_chunk_extension;
  } else if (!HasAddressSpaceForBody(parts_.body.size() + size)) {
    error = http::error::bad_alloc;
  }
}

std::size_t WireParser::on_chunk_body_impl(std::uint64_t, StringView body, ErrorCode&) {
  parts_.body.append(body.data(), body.size());
  return body.size();
}

void WireParser::on_finish_impl(ErrorCode&) {
  state_ = State::kComplete;
}

}  // namespace api
