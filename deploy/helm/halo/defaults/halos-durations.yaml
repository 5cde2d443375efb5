# Durations of Halos' chart that Halo obeys: Halos' default, the range that Halo's server takes, and
# the key that the templates read instead. A duration with its default becomes no flag.
server.retention.fleetReports: {default: "0", least: 1h, own: halo.retention.fleetReports}
server.retention.requests: {default: "0", least: 1h, own: halo.retention.requests}
server.retention.devices: {default: "0", least: 1h, own: halo.retention.devices}
server.retention.audit: {default: "0", least: 720h, own: halo.retention.audit}
server.retention.interval: {default: 1h, least: 1s, most: 168h, own: halo.retention.interval}
server.session.ttl: {default: 12h, least: 5m, most: 168h}
server.session.idleTimeout: {default: 1h, least: 1m, takesZero: true}
server.serviceTokens.maxTTL: {default: 2160h, least: 1h, most: 8760h}
server.auditSigning.checkpointInterval: {default: 5m, least: 1s, most: 24h}
