xxhash_dispatch_dep = []
if cpp.has_function('XXH3_64bits_dispatch', prefix: '#include <xxh_x86dispatch.h>',
                    dependencies: xxhash_dep)
  xxhash_dispatch_dep = declare_dependency(compile_args: '-DHALO_XXHASH_DISPATCH')
endif
base_lib = static_library('base',
  files('build_id.cc', 'bytes.cc', 'check.cc', 'checksum.cc', 'clock.cc', 'commit_times.cc',
        'cures.cc', 'detached_thread.cc', 'disk.cc', 'file_head.cc', 'gcm.cc', 'guard.cc',
        'log_format.cc', 'logging.cc', 'mutex.cc', 'owner.cc', 'random.cc', 'reason.cc',
        'sha256.cc', 'thread.cc', 'json/decimal.cc', 'json/text.cc'),
  kwargs: engine_part,
  dependencies: [pch_dep, absl_dep, crypto_dep, threads_dep, xxhash_dep, xxhash_dispatch_dep])
base_dep = declare_dependency(link_with: base_lib, include_directories: root_inc,
  dependencies: [absl_dep, crypto_dep, threads_dep, xxhash_dep])
# The simulation replaces threads and waits when it links, which works only between two units.
base_thread_users = files('ticker.cc', 'workers.cc')
