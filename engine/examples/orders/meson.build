# It uses the installed library, or else subprojects/halo.wrap (docs/reference/library-build.md).
project('orders', 'cpp', default_options: ['cpp_std=c++20'])

records = custom_target(input: 'orders.fbs', output: 'orders_generated.h',
  command: [find_program('flatc'), '--cpp', '--gen-object-api', '--reflect-names',
            '-o', '@OUTDIR@', '@INPUT@'])

executable('orders', files('main.cc'), records,
  dependencies: [dependency('halo-engine'), dependency('boost', version: '>=1.81'),
                 dependency('flatbuffers')])
