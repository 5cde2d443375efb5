# Halo: one static library per folder, arrows pointing down only (docs/internals/architecture.md):
# api -> projections -> schemas and engine -> engine/base.
project('halo', 'cpp',
  version: '0.8.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['cpp_std=c++20', 'warning_level=3', 'buildtype=debugoptimized',
                    'b_ndebug=false', 'b_pie=true', 'b_staticpic=false', 'unity=on',
                    'unity_size=1000'])

cpp = meson.get_compiler('cpp')
is_clang = cpp.get_id() == 'clang'
# The builds of `./dev run` and `./dev test`, which are tuned for the time they take to compile.
everyday_build = get_option('buildtype') == 'debugoptimized' and not meson.is_subproject()
# For code whose speed the everyday build does not need. g++ compiles -Og faster than -O0.
quick_to_compile = everyday_build and not is_clang ? ['optimization=g'] : []

project_args = ['-DBOOST_ASIO_SEPARATE_COMPILATION', '-DBOOST_ASIO_NO_DEPRECATED',
                '-DBOOST_BEAST_SEPARATE_COMPILATION']
if get_option('mutants')
  project_args += '-DHALO_MUTANTS=1'
endif
if everyday_build
  # Lines for traces of the stack; variables are what --debug is for. A fifth less to compile.
  project_args += '-g1'
  # From 1.4 on, meson turns on the checks of libstdc++, which the precompiled headers lack.
  project_args += '-U_GLIBCXX_ASSERTIONS'
endif
if get_option('buildtype') == 'release'
  project_args += ['-fstack-protector-strong', '-fstack-clash-protection', '-fno-plt']
  add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'cpp')
endif
if cpp.get_id() == 'gcc'
  # A unity build includes every source, so g++ mistakes their private types for those of a header.
  project_args += '-Wno-subobject-linkage'
  # g++ 12 sees overlaps in std::string's operator+ that are not there (fixed in 13).
  project_args += '-Wno-restrict'
  # g++ 13 and 14 report any function that takes a temporary and returns a reference.
  project_args += cpp.get_supported_arguments('-Wno-dangling-reference')
  if everyday_build or meson.is_subproject()
    # Below -O2 it reports std::optional and std::variant falsely.
    project_args += '-Wno-maybe-uninitialized'
  endif
  # g++ collects its garbage from 1 GiB on instead of 128 MiB, which saves a tenth of the time.
  project_args += '--param=ggc-min-heapsize=1048576'
endif
if is_clang
  # From version 18 on, clang names some templates otherwise than the g++ that built the libraries.
  project_args += cpp.get_supported_arguments('-fclang-abi-compat=17')
  # It reports what libstdc++ 12 calls inside std::stable_sort.
  project_args += '-Wno-deprecated-declarations'
  # From version 22 on, it reports the __COUNTER__ in Google Benchmark's macros.
  project_args += cpp.get_supported_arguments('-Wno-c2y-extensions')
endif
if get_option('fuzzer')
  # The checks of libstdc++ find a bad index that stays within allocated memory.
  project_args += ['-fsanitize=fuzzer-no-link', '-fno-sanitize-recover=all',
                   '-D_GLIBCXX_ASSERTIONS']
  # These shorten the build. The address sanitizer still checks each use of a pointer.
  project_args += ['-fno-sanitize=null,alignment,vptr,function,pointer-overflow,object-size',
                   '-fsanitize-address-outline-instrumentation', '-gline-tables-only',
                   '-fsanitize-address-use-after-return=never', '-mllvm=-fast-isel']
endif
add_project_arguments(project_args, language: 'cpp')

root_inc = include_directories('.')

threads_dep = dependency('threads')
absl_dep = [
  dependency('absl_status', include_type: 'system'),
  dependency('absl_statusor', include_type: 'system'),
  dependency('absl_str_format', include_type: 'system'),
  dependency('absl_flat_hash_map', include_type: 'system'),
  dependency('absl_flat_hash_set', include_type: 'system'),
  dependency('absl_time', include_type: 'system'),
]
xxhash_dep = dependency('libxxhash', include_type: 'system')
crypto_dep = dependency('libcrypto', include_type: 'system')
ssl_dep = dependency('libssl', include_type: 'system')
pq_dep = dependency('libpq', include_type: 'system')
pqxx_dep = dependency('libpqxx', include_type: 'system')
python = find_program('python3')
embed = files('tools/embed.py')

subdir('tools/precompiled')
subdir('migrations')
subdir('engine')
# The engine alone needs none of the libraries below (docs/reference/library-build.md).
if meson.is_subproject() or not get_option('server')
  subdir_done()
endif

flatbuffers_dep = dependency('flatbuffers', include_type: 'system')
boost_dep = dependency('boost', version: '>=1.81', include_type: 'system')
cli11_dep = dependency('CLI11', include_type: 'system')
spdlog_dep = dependency('spdlog', include_type: 'system')
prometheus_dep = dependency('prometheus-cpp-core', include_type: 'system')
re2_dep = dependency('re2', include_type: 'system')
icu_dep = dependency('icu-uc', include_type: 'system')
lz4_dep = dependency('liblz4', include_type: 'system')
zlib_dep = dependency('zlib', include_type: 'system')
curl_dep = dependency('libcurl', include_type: 'system')
# The server's allocator. Sanitizers bring their own.
allocator_dep = get_option('b_sanitize') == 'none' ? cpp.find_library('mimalloc') : []
flatc = find_program('flatc')

subdir('engine/base/json')
subdir('schemas')
subdir('projections')
subdir('tools/precompiled/api')
subdir('api')
subdir('deploy')
if get_option('fuzzer')
  subdir('tests/fuzz')
elif get_option('tests')
  subdir('tests')
  if get_option('benchmarks')
    subdir('bench')
    subdir('tests/bench')
  endif
endif
# The linter needs these of a build.
alias_target('generated-headers', generated_headers)
