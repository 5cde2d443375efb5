# The server and the command line, from the lowest layer to the highest
# (docs/internals/architecture.md).

# Libraries that are headers only are compiled once.
third_party_lib = static_library('third_party',
  files('third_party_net.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [boost_dep, threads_dep])
third_party_dep = declare_dependency(link_with: third_party_lib,
  dependencies: [boost_dep, threads_dep])

subdir('common')

subdir('http')
subdir('http_client')
subdir('tracing')
subdir('identity')
subdir('spec_schema')
subdir('policy')

subdir('replica')
subdir('access')
subdir('dispatch')

subdir('resources')
subdir('feed')
subdir('openapi')
subdir('admin')
subdir('control')
subdir('console')

subdir('server')
subdir('import')
subdir('mirror')
subdir('shadow')
subdir('cli')
subdir('main')
