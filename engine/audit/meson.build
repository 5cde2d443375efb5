# The hash chain of the audit.
engine_sources += files('audit_chain.cc', 'audit_cover.cc', 'audit_text.cc')
