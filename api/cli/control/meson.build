# The commands of the control plane, with a file for each noun.
cli_sources += files('agents.cc', 'budgets.cc', 'devices.cc', 'devices_enroll.cc', 'experiments.cc',
  'freeze.cc', 'kill.cc', 'login.cc', 'patch.cc', 'policy.cc', 'policy_reference.cc',
  'policy_source.cc', 'requests.cc', 'rollouts.cc', 'scim.cc', 'self_service.cc',
  'service_tokens.cc', 'toggles.cc', 'users.cc', 'users_erase.cc')
