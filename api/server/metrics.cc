#include "api/server/metrics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include <absl/strings/str_format.h>
#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include "api/common/version.h"
#include "api/dispatch/counter.h"

namespace api {
namespace {

// Seconds.
prometheus::Histogram::BucketBoundaries Buckets() {
  return {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};
}

// A request as its series knows it.
using SeriesKey = std::tuple<std::string_view, Method, int>;
struct Series {
  prometheus::Counter* requests;
  prometheus::Histogram* duration;
};

prometheus::Labels LabelsOf(const SeriesKey& key) {
  return {{"component", "api"},
          {"version", std::string(kVersion)},
          {"method", std::string(MethodName(std::get<1>(key)))},
          {"path", std::string(std::get<0>(key))},
          {"code", std::to_string(std::get<2>(key))}};
}

prometheus::MetricType Convert(MetricType type) {
  switch (type) {
    case MetricType::kCounter:
      return prometheus::MetricType::Counter;
    case MetricType::kGauge:
      return prometheus::MetricType::Gauge;
    case MetricType::kHistogram:
      return prometheus::MetricType::Histogram;
  }
  return prometheus::MetricType::Untyped;
}

prometheus::ClientMetric Convert(const Sample& sample) {
  prometheus::ClientMetric metric;
  for (const auto& [name, value] : sample.labels) {
    metric.label.push_back({name, value});
  }
  metric.counter.value = sample.value;
  metric.gauge.value = sample.value;
  metric.histogram.sample_sum = sample.value;
  for (const auto& [bound, count] : sample.buckets) {
    metric.histogram.bucket.push_back({count, bound});
    metric.histogram.sample_count = count;
  }
  return metric;
}

}  // namespace

std::string PrometheusText(Samples samples) {
  std::ranges::stable_sort(samples, {}, &Sample::name);
  std::vector<prometheus::MetricFamily> families;
  for (const Sample& sample : samples) {
    if (families.empty() || families.back().name != sample.name) {
      families.push_back({sample.name, sample.help, Convert(sample.type), {}});
    }
    families.back().metric.push_back(Convert(sample));
  }
  return prometheus::TextSerializer().Serialize(families);
}

struct Metrics::Impl {
  prometheus::Registry registry;
  prometheus::Family<prometheus::Counter>& requests =
      prometheus::BuildCounter()
          .Name("hyperfleet_api_requests_total")
          .Help("Requests to the resource API that were answered.")
          .Register(registry);
  prometheus::Family<prometheus::Histogram>& duration =
      prometheus::BuildHistogram()
          .Name("hyperfleet_api_request_duration_seconds")
          .Help("Request duration, from arrival to response.")
          .Register(registry);
  prometheus::Family<prometheus::Counter>& all_requests =
      prometheus::BuildCounter()
          .Name("halo_server_requests_total")
          .Help("Requests that were answered, by route and class of status.")
          .Register(registry);
  prometheus::Family<prometheus::Histogram>& all_durations =
      prometheus::BuildHistogram()
          .Name("halo_server_request_duration_seconds")
          .Help("Request duration, from arrival to response.")
          .Register(registry);
  // Only the observing thread uses it. It owns the labels, because the router of the early probes
  // ends before it does.
  std::map<std::tuple<std::string, Method, int>, std::vector<Series>, std::less<>> series;
  std::vector<std::function<void(Samples&)>> sources;

  const std::vector<Series>& SeriesOf(const Request& request, int status) {
    const SeriesKey key{request.route_label(), request.method(), status};
    if (const auto known = series.find(key); known != series.end()) {
      return known->second;
    }
    std::vector<Series>& found = series[{std::string(std::get<0>(key)), request.method(), status}];
    prometheus::Labels labels = {
        {"route", request.route().empty() ? "unmatched" : RouteLabel(request)},
        {"status", absl::StrFormat("%dxx", status / 100)}};
    found.push_back({&all_requests.Add(labels), &all_durations.Add(labels, Buckets())});
    if (request.route_label().starts_with("/api/hyperfleet/v1/")) {
      labels = LabelsOf(key);
      found.push_back({&requests.Add(labels), &duration.Add(labels, Buckets())});
    }
    return found;
  }
};

Metrics::Metrics() : impl_(std::make_unique<Impl>()) {
  AddSource([](Samples& samples) {
    samples.Gauge("hyperfleet_api_build_info", "Which build this is; always 1.", 1,
                  {{"component", "api"},
                   {"version", std::string(kVersion)},
                   {"commit", std::string(kCommit)},
                   {"go_version", "none, c++ " __VERSION__}});
  });
}

Metrics::~Metrics() = default;

void Metrics::AddSource(std::function<void(Samples&)> source) {
  impl_->sources.push_back(std::move(source));
}

void Metrics::Observe(const Request& request, int status, double seconds) {
  if (request.has_lost_route()) {
    return;
  }
  for (const Series& series : impl_->SeriesOf(request, status)) {
    series.requests->Increment();
    series.duration->Observe(seconds);
  }
}

// Statuses of one class share a series of `halo_server_...`, which must be removed only once.
void Metrics::Forget(Method method, std::string_view route_label) {
  std::set<prometheus::Counter*> removed;
  std::erase_if(impl_->series, [&](const auto& one) {
    const auto& [label, asked, status] = one.first;
    if (label != route_label || (asked == Method::kHead ? Method::kGet : asked) != method) {
      return false;
    }
    for (const Series& series : one.second) {
      const bool is_of_server = &series == one.second.data();
      if (removed.insert(series.requests).second) {
        (is_of_server ? impl_->all_requests : impl_->requests).Remove(series.requests);
        (is_of_server ? impl_->all_durations : impl_->duration).Remove(series.duration);
      }
    }
    return true;
  });
}

std::string Metrics::Text(bool names_tenants) const {
  const std::string requests = prometheus::TextSerializer().Serialize(impl_->registry.Collect());
  Samples samples;
  for (const auto& source : impl_->sources) {
    source(samples);
  }
  if (!names_tenants) {
    std::erase_if(samples, [](const Sample& sample) {
      return std::ranges::any_of(sample.labels, [](const auto& label) {
        return label.first == "tenant" && !label.second.empty();
      });
    });
  }
  return requests + PrometheusText(std::move(samples));
}

}  // namespace api
