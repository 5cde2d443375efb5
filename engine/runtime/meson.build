# Wires one replica together.
engine_sources += files('checkpoint_monitor.cc', 'metrics.cc', 'own_store.cc', 'runtime.cc',
  'state_comparer.cc', 'vouching.cc')
