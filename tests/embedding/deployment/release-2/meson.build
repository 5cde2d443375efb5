orders_2_sources = custom_target(input: ['changes.patch', orders_1_sources],
  output: release_files, command: derive_release)
orders_2_records = custom_target(input: orders_2_sources[1], output: 'orders_generated.h',
  command: [flatc, '--cpp', '--gen-object-api', '-o', '@OUTDIR@', '@INPUT@'])
orders_2 = executable('orders-2', orders_2_sources[0], orders_2_records,
  override_options: unoptimised, dependencies: [flatbuffers_dep, on_disk_dep, third_party_dep])
