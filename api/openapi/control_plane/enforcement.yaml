paths:
  /ofrep/v1/evaluate/flags:
    post:
      operationId: evaluateFlags
      summary: Evaluate every toggle and experiment for one user (OFREP)
      description: |-
        The route follows OpenFeature's remote evaluation protocol. It allows CORS requests from any
        origin, but such requests cannot use cookies. Send the credential in `Authorization: Bearer`
        or in `X-API-Key`.

        - An operator's token and the token of `--gateway-token-file` may ask about any user.
        - So may a service token, unless it is confined to a tenant or to kinds, or has the role
          `editor` or `adapter`.
        - A device's token, a workload's or agent's credential, and a session cookie may ask only
          about their own user, with that user's groups. They can leave `targetingKey` out. They
          stop working when the user is deactivated or revoked.

        Only `--max-body` limits the list of groups. With `--scim-authoritative`, Halo uses the
        groups of the SCIM directory instead of those in the request. Without that flag, it only
        drops the groups that SCIM has taken from the user.

        For a toggle, `value` and `reason` are as follows:

        - If a rule matches the user, the value is what the rule says. The reason is
          `TARGETING_MATCH`, or `SPLIT` if the rule has a `percent`.
        - If no rule matches, the value is the toggle's `default`, and the reason is `STATIC`.
        - If the toggle is killed, the value is `false`, and the reason is `STATIC`.

        For an experiment that is running and includes the user's ring, the value is the name of the
        user's variant, and the reason is `SPLIT`. For any other experiment, the value is the name
        of the control variant, the reason is `STATIC`, and `variant` is empty. A killed experiment
        also gives its control variant, with the reason `STATIC`.

        A killed flag has `killed` in its metadata. It does not get the reason `DISABLED`, because
        OpenFeature's providers for Go and Ruby would then return the default from your code.
      security: [{operator: []}, {gateway: []}, {apiKey: []}, {device: []}, {credential: []}, {session: []}]
      parameters:
        - {name: If-None-Match, in: header, schema: {type: string}}
      requestBody: {$ref: '#/components/requestBodies/EvaluationRequest'}
      responses:
        '200':
          description: The toggles, and then the experiments.
          headers:
            ETag: {required: true, schema: {type: string}}
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [flags]
                properties:
                  flags: {type: array, items: {$ref: '#/components/schemas/FlagEvaluation'}}
        '304': {description: The answer is still the one with this ETag.}
        '400': {$ref: '#/components/responses/EvaluationFailure'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
    options:
      operationId: preflightFlags
      summary: Tell a browser that a page of any origin may evaluate flags with a token
      security: []
      responses:
        '204': {description: The headers of CORS.}
        '400': {$ref: '#/components/responses/Error'}
  /ofrep/v1/evaluate/flags/{key}:
    post:
      operationId: evaluateFlag
      summary: Evaluate one toggle or experiment for one user (OFREP)
      description: >-
        The credentials and the answers are those of `POST /ofrep/v1/evaluate/flags`. If a toggle
        and an experiment have the same name, that name as a key means the toggle.
      security: [{operator: []}, {gateway: []}, {apiKey: []}, {device: []}, {credential: []}, {session: []}]
      parameters: [{$ref: '#/components/parameters/FlagKey'}]
      requestBody: {$ref: '#/components/requestBodies/EvaluationRequest'}
      responses:
        '200':
          description: The user's value.
          content: {application/json: {schema: {$ref: '#/components/schemas/FlagEvaluation'}}}
        '400': {$ref: '#/components/responses/EvaluationFailure'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/EvaluationFailure'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
    options:
      operationId: preflightFlag
      summary: Tell a browser that a page of any origin may evaluate a flag with a token
      security: []
      parameters: [{$ref: '#/components/parameters/FlagKey'}]
      responses:
        '204': {description: The headers of CORS.}
        '400': {$ref: '#/components/responses/Error'}
  /api/v1/gateway/check:
    get:
      operationId: checkRequest
      summary: Tell a proxy whether to pass a request on
      description: |-
        It takes every method and every path below this one. It ignores the query and the body,
        although the server's size limits still apply.

        The proxy passes on the client's credential in `Authorization: Bearer`. If Halo has issued
        that credential, it alone decides, so a revoked or expired one is refused whatever
        `X-Halo-Subject` says. It can be a device's token, a workload's or agent's credential, or a
        service token. A service token passes only if it has a role that people can have, and is not
        confined to a tenant or to kinds.

        If there is no bearer token that Halo recognises, `X-Halo-Subject` names the user whom the
        proxy has logged in. Halo ignores that header and `X-Halo-Groups` unless the server has
        `--gateway-trust-subject`.

        The groups of such a user come from the SCIM directory if the server has
        `--scim-authoritative`, and otherwise from `X-Halo-Groups`. That header can be repeated, and
        Halo splits each line at its commas, as it splits a login's groups claim.

        A missing header must not let a user escape a restriction. If `X-Halo-Groups` is missing or
        empty, Halo therefore enforces the budgets and device checks of the groups that it knows
        from the directory and from the user's devices. It does the same for the policy's LDAP names
        that occur in an ambiguous line such as `CN=a,DC=x,CN=b,DC=x`. These groups never lift a
        restriction, and never change `X-Halo-Ring` or `X-Halo-Variants`. To tell Halo that a user
        has no groups at all, send a name that the policy does not use, such as `none`.

        In a 200, the names in `X-Halo-Variants` are percent-encoded. A killed experiment appears
        with its control variant, or is left out if it has no control.

        In a 403, the body explains the refusal, and `X-Halo-Denied` has its cause:

        - `inactive` means that the user is deactivated or deleted in the directory, is unknown to
          it under `--scim-authoritative`, or is being erased.
        - `revoked` means that the device, the credential, the service token or the person is
          revoked.
        - `posture` means that the user's ring has `posture: enforce`, and the user is not
          compliant. Workloads and service tokens are exempt.
        - `budget` means that one of the user's budgets has `action: enforce` and is used up. The
          check itself counts no spending.

        The other statuses have these causes:

        - 401 means that the request names no user, or that a token is wrong or has expired.
        - 404 means that the server has no gateway token.
        - 429 means that the proxy has sent too many wrong gateway tokens.
        - 503 means that the database is unreachable, that the policy has not loaded, or that Halo
          must check the user's devices and cannot.
      security: [{proxy: []}]
      parameters:
        - {name: X-Halo-Subject, in: header, schema: {type: string, maxLength: 256}}
        - {name: X-Halo-Groups, in: header, description: Names with commas between them., schema: {type: string}}
      responses:
        '200':
          description: The request may pass.
          headers:
            X-Halo-Subject: {required: true, schema: {type: string}}
            X-Halo-Ring: {required: true, schema: {type: string}}
            X-Halo-Variants:
              description: '`EXPERIMENT=VARIANT`, with commas between them.'
              required: true
              schema: {type: string}
        '401': {$ref: '#/components/responses/Error'}
        '403':
          description: The user is known, and is refused.
          headers:
            X-Halo-Denied:
              required: true
              schema: {type: string, enum: [inactive, revoked, posture, budget]}
          content:
            application/json:
              schema: {type: object, required: [error], properties: {error: {type: string}}}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    apiKey: {type: apiKey, in: header, name: X-API-Key, description: Any of the bearer tokens.}
    proxy:
      type: apiKey
      in: header
      name: X-Halo-Gateway-Token
      description: The token of --gateway-check-token-file, or else of --gateway-token-file.
  parameters:
    FlagKey:
      name: key
      in: path
      required: true
      description: The name of a toggle or an experiment. `experiment:NAME` is always the experiment.
      schema: {type: string}
  requestBodies:
    EvaluationRequest:
      required: true
      content:
        application/json:
          schema:
            type: object
            properties:
              context:
                type: object
                properties:
                  targetingKey: {type: string, maxLength: 256, description: The user.}
                  groups: {type: array, items: {type: string}}
  responses:
    EvaluationFailure:
      description: The request is wrong, or the flag is unknown.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [errorCode, errorDetails]
            properties:
              key: {type: string}
              errorCode:
                type: string
                enum: [PARSE_ERROR, TARGETING_KEY_MISSING, INVALID_CONTEXT, FLAG_NOT_FOUND]
              errorDetails: {type: string}
  schemas:
    FlagEvaluation:
      type: object
      additionalProperties: false
      required: [key, value, variant, reason, metadata]
      properties:
        key: {type: string}
        value:
          description: A user outside an experiment gets its control, or an empty string if it has none.
          oneOf: [{type: boolean}, {type: string}]
        variant: {type: string, description: It is empty for a user outside the experiment.}
        reason: {type: string, enum: [STATIC, TARGETING_MATCH, SPLIT]}
        metadata:
          type: object
          required: [ring]
          properties:
            ring: {type: string}
            killed: {type: boolean, description: Only a killed flag has it.}
