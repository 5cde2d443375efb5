# The audit's search, and its checks.
subdir('export')
audit_sources = files('audit.cc', 'audit_monitor.cc', 'audit_names.cc', 'audit_page.cc',
  'capability.cc', 'expected_head.cc')
