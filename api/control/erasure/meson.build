# Erasure of a person: the routes for two admins, and the work that follows.
erasure_sources = files('capability.cc', 'eraser.cc', 'job.cc', 'mentions.cc', 'order.cc',
  'removal.cc', 'subject.cc')
