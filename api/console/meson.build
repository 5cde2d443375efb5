# The routes of the web console, and of what a user has and may ask for.
console_sources = files('capability.cc', 'census.cc', 'changed_lists.cc', 'changes.cc', 'kinds.cc',
  'pages.cc', 'profile.cc', 'reach.cc', 'replicas.cc', 'search.cc', 'self_service.cc',
  'server_features.cc', 'summary.cc', 'tenants.cc', 'users.cc', 'backlog.cc', 'waiting.cc')

# The pages have a library of their own, so that an edit of one compiles nothing else.
web_header = custom_target('web_generated.h', output: 'web_generated.h', depfile: 'web.d',
  command: [python, embed, '@OUTPUT@', 'api::web',
            '--tree', meson.current_source_dir() / 'web', '@DEPFILE@', '*.json', '*.d.ts'])
generated_headers += web_header
web_files_lib = static_library('web_files', files('web_files.cc'), web_header,
  include_directories: root_inc)

console_lib = static_library('console', console_sources, override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, control_dep])
console_dep = declare_dependency(link_with: [console_lib, web_files_lib], dependencies: control_dep)
