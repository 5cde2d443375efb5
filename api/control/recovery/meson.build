# The recovery from lost history.
recovery_sources = files('audit_facts.cc', 'capability.cc', 'comparison.cc', 'plan.cc',
  'plan_resource.cc', 'records.cc', 'recoverer.cc', 'redo.cc', 'redo_kind.cc', 'redo_resource.cc',
  'orders.cc', 'restore_hold.cc', 'revoked_devices.cc', 'routes.cc')
