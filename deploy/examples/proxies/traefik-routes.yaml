# Traefik asks Halo before it passes a request on (docs/reference/reverse-proxies.md).
# Set the addresses under `services`. To log people in, start Halo with --gateway-trust-subject,
# and remove one of these two marks from the lines that begin with it. "#sso " asks a login service
# for the user and her groups. "#login " reads users.htpasswd.
http:
  routers:
    application:
      entryPoints: [web]
      rule: PathPrefix(`/`)
      service: application
      # The order matters.
      middlewares:
        - halo-prepare
        #login - login
        #sso - sso
        - halo-check
        - halo-finish
    # A CORS preflight has no credential, so it passes without a check and without a user. Remove
    # this router if no page of another origin calls you.
    preflight:
      entryPoints: [web]
      rule: >-
        Method(`OPTIONS`) && HeaderRegexp(`Origin`, `.`) &&
        HeaderRegexp(`Access-Control-Request-Method`, `.`) && !HeaderRegexp(`Upgrade`, `.`)
      service: application
      middlewares: [halo-no-body, halo-anonymous, halo-finish]
    # forwardAuth takes one address, and answers 500 if it cannot connect. So it calls this router,
    # which spreads the checks over the replicas and turns their failures into 503.
    halo:
      entryPoints: [halo]
      rule: Path(`/api/v1/gateway/check`)
      service: halo
      middlewares: [halo-unavailable, halo-retry]

  middlewares:
    # An empty value removes the client's header.
    halo-prepare:
      headers:
        customRequestHeaders:
          X-Halo-Subject: ""
          X-Halo-Groups: ""
          X-Halo-Gateway-Token: '{{ env "HALO_GATEWAY_TOKEN" }}'
    #login login:
    #login   basicAuth:
    #login     usersFile: users.htpasswd
    #login     headerField: X-Halo-Subject
    #login     removeHeader: true
    #sso sso:
    #sso   forwardAuth:
    #sso     address: http://127.0.0.1:4180/oauth2/auth
    #sso     trustForwardHeader: false
    #sso     maxResponseBodySize: 65536
    #sso     authRequestHeaders: [Authorization, Cookie]
    #sso     authResponseHeaders: [X-Halo-Subject, X-Halo-Groups]
    halo-check:
      forwardAuth:
        address: http://127.0.0.1:8001/api/v1/gateway/check
        trustForwardHeader: false
        maxResponseBodySize: 65536
        authRequestHeaders: [Authorization, X-Halo-Gateway-Token, X-Halo-Subject, X-Halo-Groups]
        # Traefik removes the request's headers that match, and then copies Halo's. That removes
        # the token, and spellings such as X_Halo_Subject, which some applications read as the same.
        authResponseHeadersRegex: (?i)^x[^a-z0-9]halo[^a-z0-9]
    # Only forwardAuth removes headers by a pattern, so it asks a route that always answers 200.
    halo-anonymous:
      forwardAuth:
        address: http://127.0.0.1:8001/ping
        trustForwardHeader: false
        maxResponseBodySize: 65536
        authResponseHeadersRegex: (?i)^x[^a-z0-9]halo[^a-z0-9]
    # 0 would mean no limit.
    halo-no-body:
      buffering: {maxRequestBodyBytes: 1}
    halo-finish:
      headers:
        customRequestHeaders:
          Authorization: ""
          Forwarded: ""
          X-Halo-Cursor: ""
    halo-unavailable:
      errors:
        status: ["404-599"]
        statusRewrites:
          "404-599": 503
        service: noop@internal
    halo-retry:
      retry:
        attempts: 2

  services:
    application:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:3000
    halo:
      loadBalancer:
        serversTransport: halo
        # A retry alone can meet the same dead replica again.
        healthCheck: {path: /readyz/reads, interval: 2s, timeout: 2s}
        # Name each replica.
        servers:
          - url: http://127.0.0.1:8080

  serversTransports:
    halo:
      forwardingTimeouts:
        dialTimeout: 2s
        responseHeaderTimeout: 10s
