# Edits a policy and opens pull requests. It knows no HTTP.
proposals_sources = files('markdown.cc', 'policy_edit.cc', 'process.cc', 'pull_request.cc',
  'worktree.cc', 'yaml_edit.cc', 'yaml_layout.cc', 'yaml_splice.cc')
