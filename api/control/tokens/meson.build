# Credentials of workloads and agents.
tokens_lib = static_library('tokens',
  files('agent_rules.cc', 'capability.cc', 'ci_exchange.cc', 'credential.cc',
        'credential_groups.cc', 'delegation.cc', 'egress.cc', 'issuers.cc', 'oauth.cc',
        'revocations.cc', 'service.cc', 'subjects.cc', 'workload_rules.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, people_dep, re2_dep])
tokens_dep = declare_dependency(link_with: tokens_lib, dependencies: [people_dep])
