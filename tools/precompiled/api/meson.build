# From here on, clang also gets Halo's own headers precompiled. Some of them are generated.
if has_pch and is_clang
  header = configure_file(input: '../entry.h.in', output: 'api_entry.h',
    configuration: {'NAME': 'api/api'})
  compiled = custom_target(input: header, output: 'api_entry.h.gch', depfile: 'api.d',
    command: pch_command, depends: schema_headers)
  pch_dep = declare_dependency(sources: compiled, link_with: strings_lib,
    compile_args: pch_flags + ['-include', 'tools/precompiled/api/api_entry.h'])
endif
