# A new schema is one line here (and the two in codec.h and codec.cc that its comment names).
schema_names = [
  'audit_debt',
  'credential',
  'directory',
  'document',
  'effect',
  'envelope',
  'fleet',
  'killswitch',
  'kind',
  'lineage',
  'recovery',
  'removal',
  'request',
  'resource',
  'session',
  'status',
]

schema_headers = []
schema_binaries = []
foreach name : schema_names
  source = files(name + '.fbs')
  schema_headers += custom_target(name + '_generated.h',
    input: source, output: name + '_generated.h',
    command: [flatc, '--cpp', '--cpp-std', 'c++17', '--scoped-enums', '-o', '@OUTDIR@', '@INPUT@'])
  schema_binaries += custom_target(name + '.bfbs',
    input: source, output: name + '.bfbs',
    command: [flatc, '--binary', '--schema', '-o', '@OUTDIR@', '@INPUT@'])
endforeach

# For reflection: records are shown as JSON (json.cc).
embedded_schemas = custom_target('embedded_schemas.h',
  input: schema_binaries, output: 'embedded_schemas.h',
  command: [python, embed, '@OUTPUT@', 'schemas', '@INPUT@'])

schemas_lib = static_library('schemas',
  files('codec.cc', 'host_renewal.cc', 'json.cc', 'mask.cc', 'renewal.cc', 'text_mask.cc'),
  schema_headers, embedded_schemas,
  include_directories: root_inc, dependencies: [pch_dep, engine_dep, flatbuffers_dep, json_dep,
                                                re2_dep])
schemas_dep = declare_dependency(link_with: schemas_lib, sources: schema_headers,
  include_directories: root_inc, dependencies: [engine_dep, flatbuffers_dep])

generated_headers = [schema_headers, embedded_schemas, embedded_migrations]

# released/README.md says when.
run_target('release-schemas',
  command: [python, files('../tools/release_schemas.py'), flatc, meson.current_source_dir(),
            schema_names])
