// The work of an outbox that sends the events of different keys side by side.

#pragma once

#include "engine/store/jobs/event_work.h"

namespace engine::inline libhalo {

std::unique_ptr<JobWork> MakeParallelOutbox(EventWork::Setup setup, Store::SendOne send);

}  // namespace engine::inline libhalo
