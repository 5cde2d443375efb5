paths:
  /api/v1/leases/{name}:
    put:
      operationId: putLease
      summary: Take or renew a lease
      description: >-
        It needs the right to report. Each tenant and adapter has its own names. The answer is 409 if
        the lease is held or the term has ended, and 422 for a 65th name.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string, pattern: '^[a-z0-9.-]{1,63}$'}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LeaseRequest'}}}
      responses:
        '200':
          description: The caller holds the lease.
          content: {application/json: {schema: {$ref: '#/components/schemas/Lease'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: releaseLease
      summary: Release a lease
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: token, in: query, required: true, schema: {type: string}}
      responses:
        '204': {description: The token's term has ended now or earlier.}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    LeaseRequest:
      type: object
      additionalProperties: false
      required: [holder, ttl]
      properties:
        holder: {type: string, description: A random text of at most 255 bytes that only this process knows.}
        ttl: {type: string, description: From `1s` to `1h`. A term keeps the one that it was taken with.}
        token: {type: string, description: Renews this term and never begins another.}
    Lease:
      type: object
      additionalProperties: false
      required: [name, holder, token, ttl, expiresAt]
      properties:
        name: {type: string}
        holder: {type: string}
        token: {type: string, description: A number of up to 46 digits that rises with each term.}
        ttl: {type: string}
        expiresAt: {type: string, format: date-time}
