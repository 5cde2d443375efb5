paths:
  /api/v1/revocations:
    get:
      operationId: listRevocations
      summary: List the live revocations of credentials
      responses:
        '200':
          description: Those of jtis, then those of subjects, each in the order of their bytes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Revocations'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: revokeCredentials
      summary: Revoke one credential, or all credentials of a subject
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewRevocation'}
      responses:
        '200':
          description: The revocation, which is in force on every replica.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Revocation'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/gateway/directory:
    get:
      operationId: getGatewayDirectory
      summary: Look a user up, or list revoked credentials, for a gateway
      description: |-
        With `subject`, the answer is `{"active":true,"groups":[...]}`, or `{"active":false}` for an
        inactive or unknown user. It does not depend on `--scim-authoritative`. A server without
        SCIM answers 404.

        With `revocations=1`, which needs no SCIM, the answer has the form `{"jtis": {JTI: expires},
        "subjects": {SUBJECT: revokedBefore}}`, with times in seconds since 1970. Subjects are in
        lower case. While the database is unreachable, the answer is 503.
      security: [{gateway: []}]
      parameters:
        - {name: revocations, in: query, schema: {type: string, enum: ['1']}}
        - {name: subject, in: query, schema: {type: string}}
      responses:
        '200':
          description: The user's state, or the live revocations.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GatewayDirectory'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/token/exchange:
    post:
      operationId: exchangeToken
      summary: Exchange a CI token for a credential, or delegate to an agent
      description: |-
        The form follows RFC 8693. A CI job sends its OIDC token as `subject_token`, with the
        `subject_token_type` `urn:ietf:params:oauth:token-type:jwt`.

        A request with `actor_id` is a delegation, and only a delegation takes these parameters:

        - `actor_id` is the agent's name in the policy's `agents.actors`.
        - `actor_harness` and `actor_session` are the agent's coding tool and an id for this run, in
          the characters `A-Za-z0-9._:-`. Halo verifies neither.
        - `scope` has words of the form `model:ALIAS`, which restrict the credential to those
          models. It cannot drop one of the root's groups, because an agent could then escape that
          group's budget.
        - `expires_in` is the lifetime in seconds. It defaults to the longest allowed.

        The `subject_token` of a delegation is the parent credential. It can also be the value of
        the cookie `halo_session`, with the type `urn:halos:params:oauth:token-type:session`. Halo
        refuses a delegation if the parent is revoked, if the root has logged out, or if the agent
        is already in the chain.

        A refusal has one of these statuses and values of `error`:

        - 400 with `invalid_request`, `unsupported_grant_type` or `invalid_target` means that a
          parameter is wrong. `invalid_target` also answers the parameter `resource`, with which
          Halos' `halo mcp token` asks for a token for an MCP server. Halo issues no such tokens.
        - 400 with `invalid_grant` means that the token or the parent is invalid, used up or
          revoked, that the policy does not allow the exchange, or that the credential would be too
          large.
        - 400 with `invalid_scope` means that `scope` or `expires_in` asks for more than is allowed.
        - 404 with `unsupported_grant_type` means that the server has no `--workload-key-file`, or
          that the policy lacks the section `agents` or `workloads`.
        - 429 with `slow_down` means that the caller's address has too many failed attempts.
        - 500 with `server_error` means that Halo cannot write to its audit log, so it issues
          nothing.
        - 503 with `temporarily_unavailable` means that the policy, the token's issuer or the
          database is unavailable.

        `error_description` gives the details. If it is only `subject_token rejected`, the server's
        log has the cause.
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema: {$ref: '#/components/schemas/TokenExchange'}
      responses:
        '200':
          description: The credential.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IssuedCredential'}
        '400': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/OAuthError'}
        '429': {$ref: '#/components/responses/OAuthError'}
        default: {$ref: '#/components/responses/OAuthError'}
  /oauth/token:
    post:
      operationId: exchangeOAuthToken
      summary: Do the same as /api/v1/token/exchange
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema: {$ref: '#/components/schemas/TokenExchange'}
      responses:
        '200':
          description: The credential.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IssuedCredential'}
        '400': {$ref: '#/components/responses/OAuthError'}
        '404': {$ref: '#/components/responses/OAuthError'}
        '429': {$ref: '#/components/responses/OAuthError'}
        default: {$ref: '#/components/responses/OAuthError'}
  /api/v1/agents/egress:
    post:
      operationId: decideEgress
      summary: Ask whether the caller may call a remote agent
      description: |-
        A proxy sends the caller's credential as the bearer token, and a body such as `{"agent":
        "billing", "skill": "quote"}`. With `url` instead of `agent`, Halo looks for the remote
        agent whose `cardURL`, the address of its card, has the same origin.

        Halo allows the call if the policy's `agents.remote` has an entry for the remote agent, and
        that entry's `skills`, `rings` and `units` permit it. The root's profile and units can
        narrow that list. The current policy must also still allow the caller's chain.
      security: [{credential: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/EgressQuestion'}
      responses:
        '200':
          description: The decision, which may be a refusal.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EgressDecision'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    credential: {type: http, scheme: bearer, description: The credential of a workload or an agent.}
  responses:
    OAuthError:
      description: No credential was issued (RFC 6749, 5.2).
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error: {type: string}
              error_description: {type: string}
  schemas:
    TokenExchange:
      type: object
      required: [grant_type, subject_token, subject_token_type]
      properties:
        grant_type: {type: string, enum: ['urn:ietf:params:oauth:grant-type:token-exchange']}
        subject_token: {type: string}
        subject_token_type: {type: string}
        requested_token_type: {type: string}
        audience: {type: string, enum: [halos-gateway]}
        actor_id: {type: string, description: The agent to delegate to.}
        actor_harness: {type: string, maxLength: 64}
        actor_session: {type: string, maxLength: 256}
        scope: {type: string}
        expires_in: {type: integer, minimum: 1}
    IssuedCredential:
      type: object
      required: [access_token, issued_token_type, token_type, expires_in, subject]
      properties:
        access_token: {type: string}
        issued_token_type: {type: string, enum: ['urn:ietf:params:oauth:token-type:jwt']}
        token_type: {type: string, enum: [Bearer]}
        expires_in: {type: integer}
        subject: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        rule: {type: string}
        ring: {type: string}
        gateway_url: {type: string}
        actors: {$ref: '#/components/schemas/Texts'}
        models: {$ref: '#/components/schemas/Texts'}
    EgressQuestion:
      description: It has `agent` or `url`. If it has both, both must match.
      type: object
      properties:
        agent: {type: string}
        url: {type: string}
        skill: {type: string}
    EgressDecision:
      type: object
      required: [allow, reason]
      properties:
        allow: {type: boolean}
        agent: {type: string}
        digest: {type: string}
        reason: {type: string}
        ring: {type: string}
        unit: {type: string}
    NewRevocation:
      description: It has exactly one of `jti` and `subject`.
      type: object
      required: [reason]
      properties:
        jti: {type: string, maxLength: 128}
        subject:
          description: The id of a person, `agent:NAME` or `workload:SUBJECT`.
          type: string
          maxLength: 256
        reason: {type: string, minLength: 1, maxLength: 1000}
    Revocation:
      description: It has either `jti`, or `subject` and `revokedBefore`.
      type: object
      required: [expires, by, reason, at]
      properties:
        jti: {type: string}
        subject: {type: string}
        revokedBefore: {$ref: '#/components/schemas/Time'}
        expires: {$ref: '#/components/schemas/Time'}
        by: {type: string}
        reason: {type: string}
        at: {$ref: '#/components/schemas/Time'}
    Revocations:
      type: object
      required: [revocations]
      properties:
        revocations: {type: array, items: {$ref: '#/components/schemas/Revocation'}}
    GatewayDirectory:
      description: A lookup has `active`, and `groups` if it is true. Revocations have the others.
      type: object
      properties:
        active: {type: boolean}
        groups: {$ref: '#/components/schemas/Texts'}
        jtis:
          description: When each revocation lapses, in seconds since 1970.
          type: object
          additionalProperties: {type: integer}
        subjects:
          description: The last second whose credentials are revoked.
          type: object
          additionalProperties: {type: integer}
