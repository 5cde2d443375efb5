# Kills, the kill list, and its signed form.
kills_sources = files('capability.cc', 'kill.cc', 'kill_push.cc', 'kill_room.cc', 'kill_signer.cc',
  'signed_routes.cc')
