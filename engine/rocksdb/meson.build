# Only programs with tables on disk link this library, and so RocksDB.
rocksdb_dep = dependency('rocksdb', method: 'pkg-config', include_type: 'system',
  required: get_option('on_disk'))
if not rocksdb_dep.found()
  disk_libs = []
  on_disk_dep = disabler()
  subdir_done()
endif

halo_engine_disk_lib = static_library('halo-engine-disk',
  files('on_disk.cc', 'rocksdb_env.cc', 'rocksdb_options.cc', 'rocksdb_store.cc',
        'shared_rocksdb.cc'),
  kwargs: engine_part, dependencies: [pch_dep, absl_dep, rocksdb_dep],
  install: not meson.is_subproject(), install_tag: 'devel')
disk_libs = [halo_engine_disk_lib]
on_disk_dep = declare_dependency(link_with: halo_engine_disk_lib,
  dependencies: [store_dep, rocksdb_dep])
