paths:
  /api/v1/service-tokens:
    get:
      operationId: listServiceTokens
      summary: List the service tokens
      responses:
        '200':
          description: The tokens, oldest first, with those that are revoked or have expired.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ServiceTokens'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createServiceToken
      summary: Create a service token
      description: |-
        The caller is an admin, and no service token. `Idempotency-Key` is ignored, so a repeated
        request creates a second token.

        The command line and the Terraform provider of Halos can manage tokens, but Halo refuses
        their field `scope`. A token that was imported from Halos with a restriction that Halo does
        not support is `unusable`, and you must replace it.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewServiceToken'}
      responses:
        '201':
          description: The token, which is never shown again.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CreatedServiceToken'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/service-tokens/{id}/revoke:
    post:
      operationId: revokeServiceToken
      summary: Revoke a service token
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reason]
              properties:
                reason: {type: string, minLength: 1, maxLength: 1000}
      responses:
        '200':
          description: The token with its first revocation, which is in force on every replica.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ServiceToken'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    NewServiceToken:
      type: object
      additionalProperties: false
      required: [name, role]
      properties:
        name: {type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'}
        role: {type: string, enum: [viewer, operator, approver, auditor, admin, editor, adapter, flags]}
        tenant: {$ref: '#/components/schemas/Tenancy'}
        kinds:
          description: These and `tenant` confine a viewer, an editor or an adapter.
          type: array
          minItems: 1
          items: {type: string}
        adapter: {type: string, description: The role `adapter` needs the name under which it reports.}
        ttl:
          description: From `1h` to --service-token-max-ttl, which is the default. `30d` is 30 days.
          type: string
        owner: {type: string, maxLength: 256}
        description: {type: string, maxLength: 256}
    CreatedServiceToken:
      type: object
      additionalProperties: false
      required: [token, serviceToken]
      properties:
        token: {type: string, pattern: '^halo_sat_[0-9a-f]{80}$'}
        serviceToken: {$ref: '#/components/schemas/ServiceToken'}
    ServiceToken:
      type: object
      additionalProperties: false
      required: [id, principal, name, role, scope, createdBy, createdAt, expiresAt, expired, revoked]
      properties:
        id: {type: string}
        principal: {type: string, description: The audit names the token so.}
        name: {type: string}
        role: {type: string}
        tenant: {$ref: '#/components/schemas/Tenancy'}
        kinds: {$ref: '#/components/schemas/Texts'}
        adapter: {type: string}
        scope:
          description: It is empty, except for an imported token, which Halo then refuses.
          type: object
        description: {type: string}
        owner: {type: string}
        createdBy: {type: string}
        createdAt: {$ref: '#/components/schemas/Time'}
        expiresAt: {$ref: '#/components/schemas/Time'}
        expired: {type: boolean}
        revoked: {type: boolean}
        revokedBy: {type: string}
        revokedAt: {$ref: '#/components/schemas/Time'}
        revokeReason: {type: string}
    ServiceTokens:
      type: object
      additionalProperties: false
      required: [tokens]
      properties:
        tokens: {type: array, items: {$ref: '#/components/schemas/ServiceToken'}}
