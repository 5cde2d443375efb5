# Traces: which are kept, and how they get to a collector.
tracing_lib = static_library('tracing',
  files('otlp.cc', 'post.cc', 'sampler.cc', 'tracer.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc,
  dependencies: [pch_dep, base_dep, http_client_dep, http_dep, json_dep])
tracing_dep = declare_dependency(link_with: tracing_lib, include_directories: root_inc,
  dependencies: [base_dep, http_dep, json_dep])
