# Freezes and quorums of approvals.
governance_sources = files('advance.cc', 'capability.cc', 'freeze.cc', 'quorum.cc')
