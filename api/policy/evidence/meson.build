# Evidence, statistics and verdicts.
evidence_lib = static_library('evidence',
  files('clickhouse.cc', 'evaluate.cc', 'plan.cc', 'queries.cc', 'report.cc', 'statistics.cc',
        'verdicts_file.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, http_client_dep, policy_dep])
evidence_dep = declare_dependency(link_with: evidence_lib, dependencies: policy_dep)
