paths:
  /api/v1/recovery:
    get:
      operationId: getRecovery
      summary: List the losses of history and the lost writes
      parameters:
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
      responses:
        '200':
          description: The losses, and for an admin one page of the writes, oldest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/Recovery'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/recovery/apply:
    post:
      operationId: applyLostWrites
      summary: Make lost writes again
      description: The caller is an admin, and no service token. An empty list closes the losses.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LostWriteChoice'}}}
      responses:
        '200':
          description: What was applied. A write with a conflict stays in the list.
          content: {application/json: {schema: {$ref: '#/components/schemas/AppliedWrites'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/recovery/confirm:
    post:
      operationId: confirmRestore
      summary: Serve a restored store for which no replica vouches
      description: While the store is held, only an operator's token is accepted.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason: {type: string, maxLength: 1000}
      responses:
        '200':
          description: The store is not held any more.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [confirmed]
                properties:
                  confirmed: {type: boolean, description: It is false if no restore was waiting.}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/recovery/dismiss:
    post:
      operationId: dismissLostWrites
      summary: Give lost writes up
      description: It needs a reason. An empty list closes the losses.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LostWriteChoice'}}}
      responses:
        '200':
          description: The writes have left the list.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [dismissed, remaining]
                properties:
                  dismissed: {type: integer}
                  remaining: {type: integer}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Recovery:
      type: object
      additionalProperties: false
      required: [open, recovering, total, losses]
      properties:
        open: {type: boolean, description: A loss or a write waits for a person.}
        recovering: {type: boolean, description: This replica may lack lost denials.}
        held: {type: boolean, description: A restore waits for an admin's confirmation.}
        total: {type: integer}
        losses: {type: array, items: {$ref: '#/components/schemas/Loss'}}
        writes: {type: array, items: {$ref: '#/components/schemas/LostWrite'}}
        matched: {type: integer}
        next: {type: string}
    Loss:
      type: object
      additionalProperties: false
      required: [id, open, recordedAt, denials, streams]
      properties:
        id: {type: string}
        open: {type: boolean}
        recordedAt: {$ref: '#/components/schemas/Time'}
        denials: {type: string, enum: [reapplied, waived, foreign, unknown]}
        streams: {type: array, items: {type: string}}
        commonTx: {type: integer}
        commonTime: {$ref: '#/components/schemas/Time'}
        lostTx: {type: integer}
        lostTime: {$ref: '#/components/schemas/Time'}
    LostWrite:
      type: object
      additionalProperties: false
      required: [id, action, target, denial, by, reason, applicable]
      properties:
        id: {type: string}
        action: {type: string}
        target: {type: string}
        denial: {type: boolean}
        by: {type: string}
        reason: {type: string}
        at: {$ref: '#/components/schemas/Time'}
        applicable: {type: boolean}
        advice: {type: string, description: What a person does if it is not applicable.}
        uncertain:
          type: boolean
          description: Halo cannot prove that anybody made this removal. Only its id applies it.
        foreign:
          type: boolean
          description: The write may be of another store. Only its id applies it.
    LostWriteChoice:
      type: object
      additionalProperties: false
      properties:
        ids: {type: array, maxItems: 1000, items: {type: string}}
        all: {type: boolean}
        reason: {type: string, maxLength: 1000}
    AppliedWrites:
      type: object
      additionalProperties: false
      required: [applied, conflicts, remaining, more]
      properties:
        applied: {type: array, items: {type: string}}
        conflicts:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, action, target, error]
            properties:
              id: {type: string}
              action: {type: string}
              target: {type: string}
              error: {type: string}
        remaining: {type: integer}
        uncertain: {type: integer, description: The writes that `all` left out as uncertain.}
        foreign: {type: integer, description: The writes of another store that `all` left out.}
        more: {type: boolean, description: The time ran out. Send the request again.}
