# Access requests and other proposals of people.
requests_sources = files('capability.cc', 'claim.cc', 'create.cc', 'decide.cc', 'items.cc',
  'lists.cc', 'propose.cc', 'review.cc', 'rules.cc', 'turns.cc', 'work.cc', 'writer.cc')
