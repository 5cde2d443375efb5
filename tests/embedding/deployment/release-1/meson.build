orders_1_sources = custom_target(input: ['changes.patch', example_sources],
  output: release_files, command: derive_release)
orders_1_records = custom_target(input: orders_1_sources[1], output: 'orders_generated.h',
  command: [flatc, '--cpp', '--gen-object-api', '-o', '@OUTDIR@', '@INPUT@'])
orders_1 = executable('orders-1', orders_1_sources[0], orders_1_records,
  override_options: unoptimised, dependencies: [flatbuffers_dep, on_disk_dep, third_party_dep])
