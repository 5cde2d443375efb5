paths:
  /api/v1/users/erase:
    post:
      operationId: requestErasure
      summary: Ask for the erasure of a person, or preview it
      description: >-
        The caller is an admin, and neither a service token nor the person. Nothing is erased until
        another admin confirms. A new session key cancels the erasures that wait for their
        confirmation. `Idempotency-Key` is ignored.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ErasureOrder'}
      responses:
        '200':
          description: The result of a dry run.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ErasureReport'}
        '202':
          description: The erasure waits an hour for another admin.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PendingErasure'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/erase/{id}:
    get:
      operationId: getPendingErasure
      summary: Show an erasure that waits for a second admin
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The erasure, with its user, aliases and reason.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PendingErasure'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/erase/{id}/confirm:
    post:
      operationId: confirmErasure
      summary: Confirm and run an erasure
      description: >-
        The caller is another admin than the one who asked, and sends the same user, aliases and
        reason. It cannot be undone.
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ErasureOrder'}
      responses:
        '200':
          description: The erasure is finished. Other replicas replace their snapshots in seconds.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ErasureReport'}
        '202':
          description: The person is locked out, and the rest goes on by itself.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ErasureReport'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    ErasureOrder:
      type: object
      additionalProperties: false
      required: [user, reason]
      properties:
        user: {type: string, minLength: 3, maxLength: 256}
        aliases:
          description: Former addresses, and the user names and hostnames in fleet reports.
          type: array
          maxItems: 16
          items: {type: string, minLength: 3, maxLength: 256}
        reason:
          description: The audit keeps it, so it must not name the person.
          type: string
          minLength: 1
          maxLength: 1000
        dryRun: {type: boolean}
    PendingErasure:
      type: object
      additionalProperties: false
      required: [id, requestedBy, expiresAt, confirm]
      properties:
        id: {type: string}
        requestedBy: {type: string}
        expiresAt: {$ref: '#/components/schemas/Time'}
        confirm: {type: string, description: The method and path for the second admin.}
        user: {type: string}
        aliases: {type: array, items: {type: string}}
        reason: {type: string}
    ErasureReport:
      type: object
      additionalProperties: false
      properties:
        id: {type: string}
        dryRun: {type: boolean}
        unfinished: {type: string, description: Why the answer is 202.}
        erased:
          description: How many records went from each place.
          type: object
          additionalProperties: {type: integer}
        retained:
          description: Where the person is still named.
          type: object
          additionalProperties: {$ref: '#/components/schemas/RetainedPlace'}
        warnings:
          description: What the erasure costs everybody else.
          type: array
          items: {type: string}
    RetainedPlace:
      type: object
      additionalProperties: false
      required: [why]
      properties:
        count: {type: integer, description: It is absent where Halo cannot count.}
        why: {type: string}
