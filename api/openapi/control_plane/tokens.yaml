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
      summary: List revoked credentials for a gateway
      description: Without `revocations=1` the answer is 404, because this version has no SCIM.
      security: [{gateway: []}]
      parameters:
        - {name: revocations, in: query, schema: {type: string, enum: ['1']}}
        - {name: subject, in: query, schema: {type: string}}
      responses:
        '200':
          description: The live revocations.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GatewayRevocations'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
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
    GatewayRevocations:
      type: object
      required: [jtis, subjects]
      properties:
        jtis:
          description: When each revocation lapses, in seconds since 1970.
          type: object
          additionalProperties: {type: integer}
        subjects:
          description: The last second whose credentials are revoked.
          type: object
          additionalProperties: {type: integer}
