# Two precompiled headers that all targets share. Meson's own `cpp_pch` is built once per target,
# which saves nothing where a target is one unit. A target names one of the two and does not pass it
# on. Only the everyday build uses them, so every source still includes what it needs.
precompiled = {'product': declare_dependency(), 'tests': declare_dependency()}
if everyday_build and cpp.get_id() == 'gcc'
  sanitizer = get_option('b_sanitize') == 'none' ? [] : ['-fsanitize=' + get_option('b_sanitize')]
  # A sanitizer needs lines to name inlined functions, which its suppressions match.
  test_lines = sanitizer == [] ? ['-g0'] : []
  # On x86, newer versions of g++ set these at -O2 only, and the targets differ in their level.
  levelled = cpp.get_supported_arguments('-munroll-only-small-loops', '-mvzeroupper')
  foreach name, extra : {'product': [], 'tests': test_lines + ['-DGTEST_HAS_PTHREAD=1']}
    # g++ takes a precompiled header only where these match; otherwise it warns and reads the text.
    flags = ['-pthread', '-DNOMINMAX', '-DBOOST_ALL_NO_LIB', '-fpch-deps'] + levelled + extra
    header = configure_file(input: 'entry.h.in', output: name + '_entry.h',
      configuration: {'NAME': name})
    compiled = custom_target(name + '_entry.h.gch',
      input: header, output: name + '_entry.h.gch', depfile: name + '.d',
      command: [cpp.cmd_array(), get_option('cpp_args'), project_args, flags, sanitizer,
                '-std=c++20', '-O2', '-fPIE',
                '-D_FILE_OFFSET_BITS=64', '-I@SOURCE_ROOT@', '-MD', '-MF', '@DEPFILE@',
                '-Wpedantic', '-x', 'c++-header', '-c', '@INPUT@', '-o', '@OUTPUT@'])
    precompiled += {name: declare_dependency(sources: compiled,
      compile_args: flags + ['-Wno-error=invalid-pch', '-include',
                             'tools/precompiled' / name + '_entry.h'])}
  endforeach
endif
pch_dep = precompiled['product']
test_pch_dep = precompiled['tests']
