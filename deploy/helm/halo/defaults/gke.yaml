# What `halo.platform: gke` changes. Cloud DNS and NodeLocal DNSCache answer on the node.
networkPolicy:
  dnsCIDRs: [169.254.169.254/32, 169.254.20.10/32]
