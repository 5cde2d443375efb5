#include "api/dispatch/answer_compression.h"

#include <lz4.h>

#include "engine/base/bytes.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// Stored responses depend on these two, so neither may ever change.
constexpr std::size_t kRequestBytesInDictionary = std::size_t{32} << 10;
constexpr std::string_view kUsualAnswerText =
    R"({"id":"","href":"/api/hyperfleet/v1/clusters/nodepools/","owner_references":{},)"
    R"("tenancy":{},"generation":1,"created_by":"service-account:","updated_time":"",)"
    R"("updated_by":"","status":{"conditions":[{"type":"Reconciled","status":"False",)"
    R"("reason":"ReconciledMissingAdapters","message":"Waiting for adapters to report: ",)"
    R"("observed_generation":1,"created_time":"","last_updated_time":"",)"
    R"("last_transition_time":""},{"type":"LastKnownReconciled","status":"False",)"
    R"("reason":"AdaptersMissingReports","last_report_time":")";

constexpr std::size_t kCompressedHeadBytes = 12;  // The body's size and checksum.
constexpr std::size_t kMaxExpansion = 256;        // LZ4 cannot do better.

}  // namespace

std::string AnswerDictionary(std::string_view request_body) {
  return std::string(kUsualAnswerText).append(request_body.substr(0, kRequestBytesInDictionary));
}

std::string CompressAnswerBody(std::string_view body, std::string_view dictionary) {
  std::string bytes;
  engine::AppendU32(static_cast<std::uint32_t>(body.size()), bytes);
  engine::AppendU64(engine::Checksum64(body), bytes);
  const int room = LZ4_compressBound(static_cast<int>(body.size()));
  bytes.resize(kCompressedHeadBytes + room);
  LZ4_stream_t stream;
  LZ4_initStream(&stream, sizeof stream);
  LZ4_loadDict(&stream, dictionary.data(), static_cast<int>(dictionary.size()));
  const int size = LZ4_compress_fast_continue(&stream, body.data(), &bytes[kCompressedHeadBytes],
                                              static_cast<int>(body.size()), room, 1);
  ENGINE_CHECK(size > 0);
  bytes.resize(kCompressedHeadBytes + size);
  return bytes;
}

std::optional<std::string> ExpandAnswerBody(std::string_view bytes, std::string_view dictionary) {
  if (bytes.size() <= kCompressedHeadBytes ||
      engine::ReadU32(bytes) > kMaxExpansion * bytes.size()) {
    return std::nullopt;
  }
  std::string body(engine::ReadU32(bytes), '\0');
  const std::string_view block = bytes.substr(kCompressedHeadBytes);
  const int size = LZ4_decompress_safe_usingDict(
      block.data(), body.data(), static_cast<int>(block.size()), static_cast<int>(body.size()),
      dictionary.data(), static_cast<int>(dictionary.size()));
  const bool is_same = engine::Checksum64(body) == engine::ReadU64(bytes.substr(4));
  return size == std::ssize(body) && GUARD("idempotency.same-body", is_same)
             ? std::optional(std::move(body))
             : std::nullopt;
}

}  // namespace api
