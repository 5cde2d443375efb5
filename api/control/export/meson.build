# The formats of exported entries and signed heads, which the command line reads too.
audit_formats_lib = static_library('audit_formats', files('entry.cc', 'signed_head.cc'),
  include_directories: root_inc, dependencies: [pch_dep, identity_dep])
audit_formats_dep = declare_dependency(link_with: audit_formats_lib, dependencies: [identity_dep])

# Audit export and signed heads.
export_needs = [audit_formats_dep, control_dep, http_client_dep]
export_lib = static_library('export',
  files('capability.cc', 'chain.cc', 'config.cc', 'delivery.cc', 'forwarder.cc', 'signer.cc'),
  override_options: quick_to_compile,
  include_directories: root_inc, dependencies: [pch_dep, export_needs])
export_dep = declare_dependency(link_with: export_lib, dependencies: export_needs)
