# Every backend's test program links this whole and instantiates the suite.
conformance_lib = static_library('conformance',
  files('answers_test.cc', 'compaction_test.cc', 'conformance.cc', 'fence_test.cc',
        'journal_test.cc', 'key_value_test.cc', 'lease_test.cc', 'presence_test.cc',
        'budgets_test.cc', 'checkpoint_test.cc', 'reader_test.cc'),
  override_options: unoptimised,
  include_directories: root_inc, dependencies: [engine_support_dep])
conformance_dep = declare_dependency(link_whole: conformance_lib,
  dependencies: [engine_support_dep])
