// SplunkChannel sends batches to an HTTP Event Collector whose token may have indexer
// acknowledgment. One thread; calls block.

#pragma once

#include <functional>

#include "api/http_client/uplink.h"

namespace api {

class SplunkChannel {
 public:
  // Names the channel in the request, unless its URL has one.
  void Join(TransferRequest& request);

  // Returns once Splunk has indexed the batch that it accepted with `answer`, and at once if the
  // token has no acknowledgment. Fails with kUnavailable if that takes longer than `patience`, and
  // otherwise as Uplink does.
  absl::Status AwaitIndexing(TransferRequest request, const TransferAnswer& answer,
                             engine::Duration patience, Uplink& uplink,
                             const std::function<bool()>& is_wanted);

 private:
  std::string id_;
};

}  // namespace api
