# The rules of rollouts, which the controller, the routes and the command line share.
rollouts_sources = files('exposure.cc', 'gates.cc', 'moves.cc', 'rollout.cc', 'state.cc',
                         'timeline.cc')
