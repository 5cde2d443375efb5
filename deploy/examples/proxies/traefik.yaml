# Traefik's install configuration for traefik-routes.yaml (docs/reference/reverse-proxies.md).
# Run it in this folder with the token of --gateway-check-token-file:
#   HALO_GATEWAY_TOKEN=$(cat gateway-token) traefik --configFile traefik.yaml
global:
  checkNewVersion: false
  sendAnonymousUsage: false
entryPoints:
  web:
    address: 127.0.0.1:8000
  # Only Traefik itself calls this one, so keep it on loopback.
  halo:
    address: 127.0.0.1:8001
# The middleware halo-anonymous calls this.
ping:
  entryPoint: halo
providers:
  file:
    filename: traefik-routes.yaml
