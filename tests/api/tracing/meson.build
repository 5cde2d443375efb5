cases += files('otlp_test.cc', 'post_test.cc', 'sampler_test.cc', 'tracer_test.cc')
needs += [collector_support_dep, tracing_dep]
