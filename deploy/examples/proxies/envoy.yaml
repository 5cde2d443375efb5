# Envoy asks Halo before it passes a request to an application (docs/reference/reverse-proxies.md).
# This recipe is untried: no test runs Envoy. Set the three addresses and the token, and check the
# file with `envoy --mode validate -c envoy.yaml`. If Envoy checks your identity provider's tokens,
# start Halo with --gateway-trust-subject, and remove "#login " from the lines that begin with it.
static_resources:
  listeners:
    - name: web
      address:
        socket_address: {address: 127.0.0.1, port_value: 8000}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: web
                use_remote_address: true
                normalize_path: true
                upgrade_configs:
                  - upgrade_type: websocket
                # A stream may be silent for a day. The default is 5 minutes.
                stream_idle_timeout: 86400s
                route_config:
                  virtual_hosts:
                    - name: application
                      domains: ["*"]
                      request_headers_to_remove: [authorization, x-halo-groups, forwarded, x-real-ip, x-forwarded-host]
                      # Envoy would append to the client's own list.
                      request_headers_to_add:
                        - header: {key: x-forwarded-for, value: "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"}
                          append_action: OVERWRITE_IF_EXISTS_OR_ADD
                      routes:
                        # A CORS preflight has no credential, so it passes without a check and
                        # without a user. Remove this route if no page of another origin calls you.
                        - match:
                            prefix: /
                            headers:
                              - {name: ":method", string_match: {exact: OPTIONS}}
                              - {name: origin, present_match: true}
                              - {name: access-control-request-method, present_match: true}
                              - {name: upgrade, present_match: true, invert_match: true}
                          route: {cluster: application}
                          typed_per_filter_config:
                            envoy.filters.http.ext_authz:
                              "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthzPerRoute
                              disabled: true
                        # The default timeout ends an answer after 15 seconds.
                        - match: {prefix: /}
                          route: {cluster: application, timeout: 0s}
                # The order matters.
                http_filters:
                  # This removes the client's X-Halo-* headers, and spellings such as
                  # X_Halo_Subject, which some applications read as the same.
                  - name: envoy.filters.http.lua
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                      default_source_code:
                        inline_string: |
                          function envoy_on_request(handle)
                            local names = {}
                            for name in pairs(handle:headers()) do
                              if string.find(string.lower(name), "^x%Whalo%W") then
                                table.insert(names, name)
                              end
                            end
                            for _, name in ipairs(names) do
                              handle:headers():remove(name)
                            end
                            if handle:headers():get("access-control-request-method") then
                              local body = handle:body()
                              if body and body:length() > 0 then
                                handle:respond({[":status"] = "413"}, "a preflight has no body")
                              end
                            end
                          end
                  #login - name: envoy.filters.http.jwt_authn
                  #login   typed_config:
                  #login     "@type": type.googleapis.com/envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication
                  #login     bypass_cors_preflight: true
                  #login     providers:
                  #login       company:
                  #login         issuer: https://login.example.com
                  #login         audiences: [application]
                  #login         local_jwks: {filename: /etc/envoy/jwks.json}
                  #login         payload_in_metadata: claims
                  #login         claim_to_headers:
                  #login           - {header_name: x-halo-subject, claim_name: email}
                  #login     rules:
                  #login       - match: {prefix: /}
                  #login         requires: {provider_name: company}
                  #login # claim_to_headers does not write a list as names with commas.
                  #login - name: groups
                  #login   typed_config:
                  #login     "@type": type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                  #login     default_source_code:
                  #login       inline_string: |
                  #login         function envoy_on_request(handle)
                  #login           local jwt = handle:streamInfo():dynamicMetadata():get("envoy.filters.http.jwt_authn")
                  #login           local groups = jwt and jwt.claims and jwt.claims.groups
                  #login           if type(groups) == "table" then
                  #login             groups = table.concat(groups, ",")
                  #login           end
                  #login           if groups then
                  #login             handle:headers():replace("x-halo-groups", groups)
                  #login           end
                  #login         end
                  - name: envoy.filters.http.ext_authz
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      transport_api_version: V3
                      failure_mode_allow: false
                      # The default is 403, also if Halo answers 503.
                      status_on_error: {code: ServiceUnavailable}
                      # Envoy always sends Authorization.
                      allowed_headers:
                        patterns:
                          - exact: x-halo-subject
                          - exact: x-halo-groups
                      http_service:
                        server_uri: {uri: "http://halo", cluster: halo, timeout: 10s}
                        # Envoy appends the client's path and query.
                        path_prefix: /api/v1/gateway/check
                        authorization_request:
                          headers_to_add:
                            - {key: x-halo-gateway-token, value: GATEWAY_TOKEN}
                        authorization_response:
                          allowed_upstream_headers:
                            patterns:
                              - exact: x-halo-subject
                              - exact: x-halo-ring
                              - exact: x-halo-variants
                          allowed_client_headers:
                            patterns:
                              - exact: x-halo-denied
                              - exact: content-type
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router

  clusters:
    - name: application
      type: STRICT_DNS
      load_assignment:
        cluster_name: application
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address: {address: 127.0.0.1, port_value: 3000}
    # Name Halo's replicas themselves. The client chooses the end of the check's path, and a proxy
    # in between could resolve that to another route which answers 200.
    - name: halo
      type: STRICT_DNS
      connect_timeout: 2s
      health_checks:
        - http_health_check: {path: /readyz/reads}
          interval: 2s
          timeout: 2s
          unhealthy_threshold: 1
          healthy_threshold: 1
      load_assignment:
        cluster_name: halo
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address: {address: 127.0.0.1, port_value: 8080}
