kill_client_lib = static_library('kill_client', files('client.cc', '../../api/http/raw_client.cc'),
  override_options: unoptimised, dependencies: [plane_needs, http_dep])
kill_client_dep = declare_dependency(link_with: [kill_client_lib, plane_lib],
  dependencies: [plane_needs, http_dep])
cases += files('audit_test.cc', 'kill_test.cc', 'owed_test.cc', 'push_test.cc', 'signer_test.cc')
needs += [cli_dep, control_dep, engine_support_dep, kill_client_dep]
