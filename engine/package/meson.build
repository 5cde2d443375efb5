# The installed library's examples, and the files by which pkg-config and CMake find it.

doc_dir = get_option('datadir') / 'doc/halo'
install_data('../examples/ledger.cc', install_dir: doc_dir / 'examples',
  install_tag: 'devel')
install_subdir('../examples/orders', install_dir: doc_dir / 'examples', install_tag: 'devel')

# Both files find the prefix from their own place, so the installed tree can move. Meson leaves a
# directory absolute only if it is outside the prefix, and then nothing can.
library_dir = get_option('libdir')
up_to_prefix = '..'
foreach folder : library_dir.split('/')
  up_to_prefix = folder in ['', '.'] ? up_to_prefix : up_to_prefix / '..'
endforeach
can_move = not library_dir.startswith('/')

needed_modules = []
foreach needed : engine_needs
  needed_modules += needed.name() == 'sqlite3' ? 'sqlite3 >= ' + oldest_sqlite : needed.name()
endforeach

package_values = {
  'VERSION': meson.project_version(),
  'POINTER_SIZE': cpp.sizeof('void*'),
  'PC_PREFIX': can_move ? '${pcfiledir}' / up_to_prefix : get_option('prefix'),
  'CMAKE_PREFIX': can_move ? '${here}/..' / up_to_prefix : get_option('prefix'),
  'LIBDIR': '${prefix}' / library_dir,
  'INCLUDEDIR': '${prefix}' / get_option('includedir'),
  'PC_NEEDS': ', '.join(needed_modules),
  'CMAKE_NEEDS': ' '.join(needed_modules).replace(' >= ', '>='),
}
package_files = {
  'halo-engine.pc': 'pkgconfig',
  'halo-engine-config.cmake': 'cmake/halo-engine',
  'halo-engine-config-version.cmake': 'cmake/halo-engine',
}
if rocksdb_dep.found()
  package_files += {'halo-engine-disk.pc': 'pkgconfig'}
endif
foreach name, folder : package_files
  configure_file(input: name + '.in', output: name, configuration: package_values,
    install_dir: library_dir / folder, install_tag: 'devel')
endforeach
