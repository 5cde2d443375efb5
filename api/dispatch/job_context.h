// JobContext has the parts of the server that the steps of a request use.

#pragma once

#include <functional>

#include "api/access/admission.h"
#include "api/common/workers.h"
#include "api/dispatch/parking.h"
#include "api/replica/store.h"

namespace api {

class KindCatalog;

// The Dispatcher owns it, and callbacks refer to it. It does not change once requests arrive.
struct JobContext {
  Store& store;
  Workers& workers;
  const Admission& admission;
  Parking& parking;
  // Runs a task on the I/O thread. A callback that may run on another thread after the dispatcher
  // has ended must have a copy of it.
  const std::function<void(std::function<void()>)>& post;
  // If it is null, no request gets Call::kinds.
  KindCatalog* kinds = nullptr;
};

}  // namespace api
