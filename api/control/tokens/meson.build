# Credentials of workloads and agents.
tokens_sources = files('agent_rules.cc', 'capability.cc', 'ci_exchange.cc', 'credential.cc',
  'credential_groups.cc', 'delegation.cc', 'egress.cc', 'issuers.cc', 'oauth.cc', 'revocations.cc',
  'halos_exchanges.cc', 'service.cc', 'subjects.cc', 'workload_rules.cc')
