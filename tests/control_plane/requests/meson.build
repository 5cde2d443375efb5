cases += files('effects_test.cc', 'fixture.cc', 'forge.cc', 'forge_check_test.cc',
               'forge_server.cc', 'forges_test.cc', 'proposals_test.cc', 'quorum_test.cc',
               'requests_test.cc', 'retries_test.cc', 'upkeep_test.cc', 'withdrawals_test.cc',
               'yaml_edit_test.cc', 'missed_retries_test.cc', 'equal_changes_test.cc')
needs += [policy_actions_dep]
