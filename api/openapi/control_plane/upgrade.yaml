paths:
  /api/v1/upgrade:
    get:
      operationId: getUpgrade
      summary: Show whether the upgrade is finished, and what it waits for
      description: The caller is an admin.
      responses:
        '200':
          description: The upgrade to the release of the replica that answers.
          content: {application/json: {schema: {$ref: '#/components/schemas/Upgrade'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/upgrade/finish:
    post:
      operationId: finishUpgrade
      summary: Make the store refuse older releases for good
      description: >-
        The caller is an admin, and no service token. The answer is 409 while the upgrade waits for
        something. Repeat the request after a 503.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                reason: {type: string, description: The audit keeps it. It may have 1000 bytes.}
      responses:
        '200':
          description: The upgrade is finished.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [finished, changed, version, finishedLevel]
                properties:
                  finished: {type: boolean}
                  changed: {type: boolean, description: This request has recorded it.}
                  version: {type: string}
                  finishedLevel: {type: integer}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Upgrade:
      type: object
      additionalProperties: false
      required: [finished, version, featureLevel, finishedLevel, replicas, waitsFor]
      properties:
        finished: {type: boolean}
        version: {type: string}
        featureLevel: {type: integer}
        finishedLevel: {type: integer, description: It is 0 before any finished upgrade.}
        replicas:
          description: The replicas that were heard within the last minute.
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name, version, host, featureLevel, live, lastHeartbeat, silentMs]
            properties:
              name: {type: string}
              version: {type: string}
              host: {type: string, description: It is empty if the replica has not told it.}
              featureLevel: {type: integer}
              live: {type: boolean, description: It was heard within the last three seconds.}
              lastHeartbeat: {$ref: '#/components/schemas/Time'}
              silentMs: {type: integer}
        waitsFor:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [kind, message]
            properties:
              kind: {type: string, enum: [migration, replica, store]}
              message: {type: string}
