// Writers beside a server's background work. Calls block, and end the program on an error.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tests/support/exposition.h"
#include "tests/support/halo_server.h"

namespace bench {

double ServerMetric(const support::HaloServer& server, const std::string& name,
                    const support::MetricLabels& labels = {});

// Lets 16 clients make audited writes until `wait` returns, and adds each latency to `micros`.
// Each client sends once a `period`, or without a pause if that is zero.
void WriteWhile(const support::HaloServer& server, engine::Duration period,
                const std::function<void()>& wait, std::vector<double>& micros);
std::function<void()> ForASecond();

}  // namespace bench
