paths:
  /api/v1/undo:
    post:
      operationId: undo
      summary: Take back what one actor did to resources in a span of time
      description: >-
        An admin, an editor or an issuer's token may call this, but a system caller may not. The undo
        covers the resources that the caller may change, in all the caller's tenants unless a header
        names one. The answer is 410 if compaction has removed a version that it needs.
        To undo no more than a dry run has shown, send the dry run's `until`, and send the ids of
        its conflicts as `except`. After a 503, a part of the undo may be done. Repeat the request
        with the same `until` to finish it. Do not send the same undo to two replicas at once,
        because each would report the other's changes as conflicts.
      parameters:
        - name: dryRun
          in: query
          description: With `All` or `true`, the answer is the plan and nothing is written.
          schema: {type: string, enum: [All, 'true', 'false']}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [actor, since]
              additionalProperties: false
              properties:
                actor: {type: string, description: The name that histories and the audit show.}
                since: {$ref: '#/components/schemas/UndoPoint'}
                until: {$ref: '#/components/schemas/UndoPoint'}
                except:
                  type: array
                  items: {type: string}
                  description: The ids of resources that are to stay, such as a dry run's conflicts.
                reason:
                  type: string
                  description: At most 1,000 bytes. A real undo needs it, here or in `X-Halo-Reason`.
      responses:
        '200':
          description: What was changed, and what stays.
          content: {application/json: {schema: {$ref: '#/components/schemas/UndoPlan'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    UndoPoint:
      description: A transaction or an RFC 3339 time, which is inside the span.
      anyOf: [{type: integer, minimum: 0}, {type: string}]
    UndoPlan:
      type: object
      required: [until, changes, conflicts]
      properties:
        until:
          type: integer
          description: The span's last transaction. Send it after a dry run to undo no more than was shown.
        changes: {type: array, items: {$ref: '#/components/schemas/UndoChange'}}
        conflicts: {type: array, items: {$ref: '#/components/schemas/UndoConflict'}}
    UndoChange:
      type: object
      required: [id, kind, name, href, tenancy, action]
      properties:
        id: {type: string}
        kind: {type: string}
        name: {type: string}
        href: {type: string}
        tenancy: {type: object, additionalProperties: {type: string}}
        action: {type: string, enum: [revert, restore, delete]}
        deletion: {type: string, enum: [scheduled, cancelled], description: What becomes of a delayed deletion.}
        from:
          type: object
          additionalProperties: true
          description: The resource before a revert. It is left out once the answer has 8 MiB.
        to: {type: object, additionalProperties: true, description: The state that a revert brings back.}
    UndoConflict:
      type: object
      required: [id, kind, name, href, tenancy, why]
      properties:
        id: {type: string}
        kind: {type: string}
        name: {type: string}
        href: {type: string}
        tenancy: {type: object, additionalProperties: {type: string}}
        why: {type: string, description: Why the resource stays as it is.}
