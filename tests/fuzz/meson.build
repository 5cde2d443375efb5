# The targets make two programs: one that replays inputs in every test run, and the libFuzzer
# program of `./dev fuzz` (docs/internals/fault-testing.md).
fuzz_targets = files('credentials.cc', 'languages.cc', 'policies.cc', 'requests.cc', 'stores.cc',
                     'target.cc', 'transfers.cc')

# These parsers are small parts of large libraries, which are slow to compile with the sanitizers.
# Both programs link only these parts, so every test run notices if the list lacks a source.
fuzzed_parts = {
  'requests': {
    'dispatch': ['parameters'],
    'control/scim': ['change', 'filter', 'group_change', 'group_name', 'input', 'representation',
                     'search', 'user_change'],
  },
  'credentials': {
    'replica': ['cursor', 'seal'],
    'control/people': ['cookie'],
    'resources': ['list_cursor'],
  },
  'texts': {
    'policy/proposals': ['yaml_edit', 'yaml_layout', 'yaml_splice'],
    'control/releases': ['bundle'],
    'shadow': ['raw_json'],
    'control/audit/export': ['entry', 'signed_head'],
    'cli/store': ['audit_copy'],
    '../engine/postgres/client': ['address', 'authorities'],
  },
  'import': {
    'import': ['checker', 'halos', 'halos_audit', 'halos_controller', 'halos_fleet',
               'halos_governance', 'halos_lines', 'halos_people', 'import', 'journal_builder',
               'halos_reviews', 'lines', 'live_state'],
    'control/kills': ['kill_room'],
    'control/controller': ['actions', 'records'],
    'control/service_tokens': ['token'],
    'control/tokens': ['halos_exchanges'],
    'policy/evidence': ['report', 'verdicts_file'],
    'policy/rollouts': ['rollout', 'state'],
  },
}
fuzzer_needs = [curl_dep, engine_sqlite_dep, icu_dep, policy_dep, pq_dep, re2_dep, spec_schema_dep,
                third_party_dep, zlib_dep]
fuzzed_libs = [migrations_lib]
foreach part, folders : fuzzed_parts
  sources = []
  foreach folder, names : folders
    foreach name : names
      sources += files('../../api' / folder / name + '.cc')
    endforeach
  endforeach
  fuzzed_libs += static_library('fuzzed_' + part, sources,
    dependencies: [pch_dep, fuzzer_needs])
endforeach

if get_option('fuzzer')
  executable('fuzzer', files('fuzzer.cc', '../support/private_directory.cc'), fuzz_targets,
    link_with: fuzzed_libs, link_args: '-fsanitize=fuzzer', dependencies: fuzzer_needs)
else
  fuzz_test = executable('fuzz_test', files('replay_test.cc'), fuzz_targets,
    override_options: unoptimised,
    cpp_args: '-DHALO_SOURCE_ROOT="' + meson.project_source_root() + '"',
    link_with: fuzzed_libs, dependencies: [support_dep, fuzzer_needs])
  test('fuzz', fuzz_test, protocol: 'gtest', suite: 'unit', timeout: 120)
endif
