# Precompiled headers that all targets share. Meson's own `cpp_pch` is built once per target,
# which saves nothing where a target is one unit. A target names one of them and does not pass it
# on. Only the everyday build uses them, so every source still includes what it needs.
pch_dep = declare_dependency()
test_pch_dep = declare_dependency()
has_pch = everyday_build and not get_option('b_staticpic')
if not has_pch
  subdir_done()
endif

sanitizer = get_option('b_sanitize') == 'none' ? [] : ['-fsanitize=' + get_option('b_sanitize')]
# A sanitizer needs lines to name inlined functions, which its suppressions match.
test_lines = sanitizer == [] ? ['-g0'] : []
# A compiler takes a precompiled header only where these match.
pch_flags = ['-pthread', '-DNOMINMAX', '-DBOOST_ALL_NO_LIB', '-Wno-error=invalid-pch']
if is_clang
  # Without the times of this clone's files, ccache can serve other clones.
  pch_command = [cpp.cmd_array(), '-Xclang', '-fno-pch-timestamp', '-fpch-instantiate-templates',
                 '-O' + get_option('optimization')]
  strings_lib = static_library('strings', files('strings.cc'), include_directories: root_inc,
    override_options: ['optimization=2'])
else
  strings_lib = []
  # On x86, newer versions of g++ set the -m flags at -O2 only, and the targets differ in level.
  pch_flags += cpp.get_supported_arguments('-fpch-deps', '-munroll-only-small-loops',
                                           '-mvzeroupper')
  pch_command = [cpp.cmd_array(), '-O2']
endif
pch_command += [get_option('cpp_args'), project_args, pch_flags, sanitizer, '-std=c++20', '-fPIE',
                '-D_FILE_OFFSET_BITS=64', '-I.', '-I@SOURCE_ROOT@', '-MD', '-MF', '@DEPFILE@',
                '-Wpedantic', '-x', 'c++-header', '-c', '@INPUT@', '-o', '@OUTPUT@']

precompiled = {}
foreach name, extra : {'product': [], 'tests': test_lines + ['-DGTEST_HAS_PTHREAD=1']}
  header = configure_file(input: 'entry.h.in', output: name + '_entry.h',
    configuration: {'NAME': name})
  compiled = custom_target(input: header, output: name + '_entry.h.gch', depfile: name + '.d',
    command: pch_command + extra)
  precompiled += {name: declare_dependency(sources: compiled,
    compile_args: pch_flags + extra + ['-include', 'tools/precompiled' / name + '_entry.h'])}
endforeach
pch_dep = precompiled['product']
test_pch_dep = declare_dependency(link_with: strings_lib, dependencies: precompiled['tests'])
