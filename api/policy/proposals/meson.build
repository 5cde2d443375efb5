# Edits a policy and opens pull requests. It knows no HTTP.
proposals_lib = static_library('proposals',
  files('markdown.cc', 'policy_edit.cc', 'process.cc', 'pull_request.cc', 'worktree.cc',
        'yaml_edit.cc', 'yaml_layout.cc', 'yaml_splice.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, policy_dep, re2_dep, yaml_dep])
proposals_dep = declare_dependency(link_with: proposals_lib, dependencies: [policy_dep])
