# Programs of others against the real server. The build has a copy of what describes their packages,
# so that `./dev test` installs them there and none comes into the source tree.
fs = import('fs')
outside_files = []
foreach name : ['.npmrc', 'answers.mjs', 'issuer.mjs', 'package.json', 'package-lock.json',
                'login.mjs', 'redocly.yaml', 'specs.mjs']
  outside_files += fs.copyfile(name, name)
endforeach

outside_test = executable('outside_test',
  files('answers_test.cc', 'issuer_test.cc', 'openapi_lint_test.cc', 'outside.cc',
        'login_test.cc', 'specs_test.cc'),
  link_with: plane_lib,
  override_options: unoptimised,
  include_directories: root_inc,
  cpp_args: '-DHALO_OUTSIDE="' + meson.current_build_dir() + '"',
  dependencies: plane_needs)
test('outside', outside_test, protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 120,
  depends: [halo_server, outside_files])

# OpenFeature's SDKs, nginx and Caddy, with the examples of docs/control-plane/kills.md.
test('enforcing', find_program('env'),
  args: ['node', files('../console/run.mjs'), meson.current_source_dir() / 'enforcing'],
  env: {'SERVER': halo_server.full_path(), 'PACKAGES': meson.current_build_dir()},
  protocol: 'gtest', suite: 'e2e', is_parallel: false, timeout: 120,
  depends: [halo_server, outside_files])
