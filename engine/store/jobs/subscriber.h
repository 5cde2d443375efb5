// The work of SubscribeAsLeader, and of an outbox that sends one event or page after another.

#pragma once

#include "engine/store/jobs/event_work.h"

namespace engine::inline libhalo {

// A job has one of these.
struct EventFunction {
  Store::React react = {};
  Store::Send send = {};
  Store::SendOne send_one = {};
};

std::unique_ptr<JobWork> MakeSubscriber(EventWork::Setup setup, EventFunction function);

}  // namespace engine::inline libhalo
