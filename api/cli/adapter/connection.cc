#include "api/cli/adapter/connection.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/dispatch/adapter_headers.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace api::cli::adapter {

Answer Connection::Send(const char* method, const std::string& path, const JsonValue& body,
                        engine::Deadline deadline, const std::string& fence) {
  TransferRequest request = server_.request;
  request.url += path;
  request.timeout = std::min(request.timeout, deadline.Remaining());
  // The callers back off by themselves, and one replica's `Retry-After` must not cost the lease.
  request.max_pause = {};
  const std::string text = CanonicalJson(body);
  if (!body.is_null()) {
    request.body = text;
    request.headers.emplace_back("Content-Type", "application/json");
  }
  if (!GUARD("adapter.fence", fence.empty())) {
    request.headers.emplace_back("X-Halo-Fence", fence);
  }
  const absl::StatusOr<TransferAnswer> got =
      CallWithTokenFile(server_.token_file.get(), kept_, method, std::move(request));
  if (!got.ok()) {
    return {.error = "no answer: " + engine::MessageOf(got.status()), .is_temporary = true};
  }
  Answer answer{.status = got->status};
  answer.body =
      ParseJson(got->body, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
  answer.error =
      absl::StrFormat("the server answered %d: %s", got->status,
                      TextOr(answer.body, "detail", TextOr(answer.body, "error", "no details")));
  // A 401 with `Retry-After` means that the store is away. A file may yet get a better token.
  answer.has_retry_after = got->wait > engine::Duration();
  const bool may_get_in =
      answer.has_retry_after || (server_.token_file != nullptr && server_.token_file->CanChange());
  answer.is_temporary = got->status >= 500 || got->status == 408 || got->status == 429 ||
                        (got->status == 401 && may_get_in);
  answer.is_fenced = kept_.Header("X-Halo-Fenced") == "true";
  answer.lost_write = kept_.Header(kLostWriteHeader);
  answer.has_children = kept_.Header(kHasChildrenHeader) == "true";
  return answer;
}

}  // namespace api::cli::adapter
