# The least that runs: no volume, no policy, no Secret.
policy:
  gitSync: {repo: ""}
server:
  persistence: {enabled: false}
  fleetToken: {existingSecret: ""}
  sessionKey: {existingSecret: ""}
