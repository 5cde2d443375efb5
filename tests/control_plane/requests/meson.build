cases += files('quorum_test.cc')
cases += files('effects_test.cc', 'fixture.cc', 'forge.cc', 'proposals_test.cc', 'requests_test.cc',
               'retries_test.cc', 'withdrawals_test.cc', 'yaml_edit_test.cc')
needs += [policy_actions_dep]
cases += files('forge_server.cc', 'forges_test.cc')
