# The server's front on the engine's runtime. It is compiled in the unit of dispatch/.
replica_sources = files('cache_folder.cc', 'catch_up.cc', 'cursor.cc', 'folder_locks.cc',
  'leader_job.cc', 'past.cc', 'readiness.cc', 'recent.cc', 'seal.cc', 'store.cc',
  'store_identity.cc', 'unused_folders.cc')
