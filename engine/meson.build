# Every library that goes into halo-engine takes these arguments.
engine_part = {
  'include_directories': root_inc,
  # Users may link the engine into a shared library. The precompiled header does not allow that.
  'pic': not everyday_build or get_option('b_staticpic'),
  # Without this flag, g++ inlines no exported function in position-independent code.
  'cpp_args': everyday_build ? [] : ['-fno-semantic-interposition'],
  # A subproject's default for `unity` is ignored, and a user's compiler may have new warnings.
  # The installed library has machine code, so that any compiler can link it.
  'override_options': (meson.is_subproject() ? ['unity=on', 'unity_size=1000', 'werror=false']
                                             : ['b_lto=false']),
}

subdir('base')

# These folders share one unit, which compiles faster.
engine_sources = base_thread_users
foreach folder : ['backend', 'audit', 'leader', 'state', 'heartbeat', 'read', 'write', 'startup',
                  'compaction', 'runtime']
  subdir(folder)
endforeach
engine_lib = static_library('engine', engine_sources,
  kwargs: engine_part, dependencies: [pch_dep, base_dep])
engine_dep = declare_dependency(link_with: engine_lib, dependencies: [base_dep])

subdir('memory')
subdir('sqlite')
subdir('postgres')
subdir('tables')
subdir('store')
subdir('rocksdb')
subdir('examples')

# halo-engine is the library for programs. docs/reference/library-build.md lists its headers.
public_headers = [
  'asio.h', 'audit.h', 'beast.h', 'call_hook.h', 'checkpoint.h', 'flat.h', 'freshness.h',
  'health.h', 'http_status.h', 'importer.h', 'job.h', 'json_api.h', 'matchers.h', 'metadata.h',
  'on_disk.h', 'outcome.h',
  'past.h', 'person_keys.h', 'read_models.h', 'read_options.h', 'reader.h', 'record.h', 'store.h',
  'subscription.h', 'table.h', 'term.h', 'testing.h',
  'base/clock.h', 'base/deadline.h', 'base/log_sink.h', 'base/mutex.h', 'base/payload.h',
  'base/random.h', 'base/status_macros.h',
  'file/file.h', 'postgres/migrate.h', 'postgres/options.h',
]
engine_objects = []
foreach part : [base_lib, engine_lib, memory_lib, engine_sqlite_lib, migrations_lib,
                engine_postgres_lib, store_lib]
  engine_objects += part.extract_all_objects(recursive: false)
endforeach
engine_needs = absl_dep + [sqlite_dep, pqxx_dep, pq_dep, ssl_dep, crypto_dep, xxhash_dep]

halo_engine_lib = static_library('halo-engine', objects: engine_objects, pic: engine_part['pic'],
  install: not meson.is_subproject(), install_tag: 'devel')
if meson.is_subproject()
  halo_engine_dep = declare_dependency(link_with: halo_engine_lib, include_directories: root_inc,
    dependencies: [engine_needs, threads_dep])
  meson.override_dependency('halo-engine', halo_engine_dep)
  if rocksdb_dep.found()
    meson.override_dependency('halo-engine-disk', declare_dependency(
      link_with: halo_engine_disk_lib, dependencies: [halo_engine_dep, rocksdb_dep]))
  endif
else
  install_headers(public_headers, subdir: 'halo/engine', preserve_path: true)
  subdir('package')
endif
