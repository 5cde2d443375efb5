# The edge: HTTP, routes and commands. Libraries that are headers only are compiled once.
third_party_lib = static_library('third_party',
  files('third_party_net.cc'),
  include_directories: root_inc, dependencies: [boost_dep, threads_dep])
third_party_dep = declare_dependency(link_with: third_party_lib,
  dependencies: [boost_dep, threads_dep])

subdir('http')
subdir('http_client')
subdir('tracing')
subdir('identity')
subdir('dispatch')
subdir('control')
subdir('spec_schema')
subdir('resources')
subdir('feed')
subdir('openapi')
subdir('server')
subdir('main')
subdir('cli')
