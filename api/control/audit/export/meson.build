# Audit export and signed heads.
export_sources = files('capability.cc', 'chain.cc', 'config.cc', 'delivery.cc', 'entry.cc',
  'forwarder.cc', 'signed_head.cc', 'signer.cc', 'splunk.cc')
