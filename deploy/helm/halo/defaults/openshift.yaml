# What `halo.platform: openshift` changes. restricted-v2 assigns ids from the namespace's range.
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
networkPolicy:
  dnsNamespaceSelector: {kubernetes.io/metadata.name: openshift-dns}
  # The Service has port 53, and its pods have 5353.
  dnsPorts: [53, 5353]
