# The keys of each runner in halo.runners, with their defaults.

# The kind, and the program with its arguments. Both are required.
kind: ""
command: []
# The adapter's name in its reports. The default is the runner's key.
adapter: ""
# Further flags of `halo adapter run`, such as --parallel=4.
args: []
# An image with `halo` on its PATH, the command and its tools. The default is halo.image.
image: {}

# The token is a key of a Secret, or the token of the pod's service account for this audience.
token: {existingSecret: "", key: token, audience: ""}
# The server's URL. The default is the chart's Service, as SERVICE.NAMESPACE.svc.
url: ""
# The certificate of the authority that has signed the server's.
ca: {existingSecret: "", existingConfigMap: "", key: ca.crt}
# Allows a URL without TLS, so that whoever can read the cluster's traffic can read the token.
insecureHTTP: false
# Rules of the network policy for what the command calls, and for `url`.
egress: []

# One replica works, and the others stand by.
replicas: 1
# The time that a command has between SIGTERM and SIGKILL. The pod gets 30 seconds more.
# A runner that dies is replaced after this time and a minute.
gracePeriodSeconds: 15
# A service account of yours. By default the runner gets one of its own, whose token is not mounted.
serviceAccountName: ""
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
