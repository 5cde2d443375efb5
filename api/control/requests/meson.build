# Access requests and other proposals of people.
requests_lib = static_library('requests',
  files('capability.cc', 'claim.cc', 'create.cc', 'decide.cc', 'items.cc', 'lists.cc',
        'propose.cc', 'rules.cc', 'turns.cc', 'work.cc', 'writer.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, controller_dep])
requests_dep = declare_dependency(link_with: requests_lib,
  dependencies: [controller_dep])
