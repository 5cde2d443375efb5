# Edits a policy and opens pull requests. It has no routes.
proposals_sources = files('forge.cc', 'forge_check.cc', 'markdown.cc', 'origin.cc',
  'policy_edit.cc', 'process.cc', 'pull_request.cc', 'rest_forge.cc', 'upkeep.cc', 'worktree.cc',
  'yaml_edit.cc', 'yaml_layout.cc', 'yaml_splice.cc')
