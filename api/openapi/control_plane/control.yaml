paths:
  /api/v1/experiments/{name}/kill:
    post:
      operationId: killExperiment
      summary: Kill an experiment
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/KillRequest'}}}
      responses:
        '200':
          description: The state after the request.
          content: {application/json: {schema: {$ref: '#/components/schemas/ExperimentKillResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/experiments/{name}/unkill:
    post:
      operationId: unkillExperiment
      summary: Lift the kill of an experiment
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/KillIfMatch'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/KillRequest'}}}
      responses:
        '200':
          description: The state after the request.
          content: {application/json: {schema: {$ref: '#/components/schemas/ExperimentKillResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/toggles/{name}/kill:
    post:
      operationId: killToggle
      summary: Kill a toggle
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/KillRequest'}}}
      responses:
        '200':
          description: The state after the request.
          content: {application/json: {schema: {$ref: '#/components/schemas/ToggleKillResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/toggles/{name}/unkill:
    post:
      operationId: unkillToggle
      summary: Lift the kill of a toggle
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/KillIfMatch'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/KillRequest'}}}
      responses:
        '200':
          description: The state after the request.
          content: {application/json: {schema: {$ref: '#/components/schemas/ToggleKillResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/killswitch:
    get:
      operationId: listKills
      summary: List the kills with their authors and reasons
      description: >-
        This list is for people, and is not signed. It names a toggle as `toggle:NAME`.
      responses:
        '200':
          description: The kills, by name.
          content: {application/json: {schema: {$ref: '#/components/schemas/KillList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/gateway/killswitch:
    get:
      operationId: getGatewayKillList
      summary: Get the signed kill list as a gateway
      description: >-
        The answer is 404 if the server has no `--killswitch-key-file`.
      security: [{gateway: []}]
      responses:
        '200':
          description: The current list.
          content: {application/json: {schema: {$ref: '#/components/schemas/SignedKillList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/gateway/killswitch/watch:
    get:
      operationId: watchGatewayKillList
      summary: Watch the signed kill list as a gateway
      description: >-
        The server sends one event at once, one after each change, and one after every 30 seconds
        without a change. Each has the whole list. Connect again when the stream ends, and also if
        it has been silent for a minute. The answer is 503 if the replica serves too many watches.
      security: [{gateway: []}]
      responses:
        '200':
          description: Events named killswitch, each with a SignedKillList.
          content: {text/event-stream: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/fleet/killswitch:
    get:
      operationId: getDeviceKillList
      summary: Get the signed kill list as a device
      description: >-
        The answer is 404 if the server has no `--killswitch-key-file`.
      security: [{device: []}]
      responses:
        '200':
          description: The current list.
          content: {application/json: {schema: {$ref: '#/components/schemas/SignedKillList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/fleet/killswitch/watch:
    get:
      operationId: watchDeviceKillList
      summary: Watch the signed kill list as a device
      description: >-
        It works like the gateways' watch. The answer is 429 if the device has too many watches.
      security: [{device: []}]
      responses:
        '200':
          description: Events named killswitch, each with a SignedKillList.
          content: {text/event-stream: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /enroll/killswitch.pub:
    get:
      operationId: getKillKey
      summary: Get the key that verifies the kill list
      security: []
      responses:
        '200':
          description: An Ed25519 or P-256 public key.
          content: {application/x-pem-file: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/Error'}
  /api/v1/audit:
    get:
      operationId: listAudit
      summary: List audit entries
      description: >-
        To read the whole log, start with `since=0`, and then send each answer's `next` as `since`.
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 100}}
        - {name: since, in: query, schema: {type: string}, description: A seq or an RFC 3339 time.}
        - {name: until, in: query, schema: {type: string}, description: A seq or an RFC 3339 time.}
        - name: actor
          in: query
          schema: {type: string}
          description: >-
            An id, its part before the @, a service token's name or a user's display name, in any
            letter case.
        - {name: action, in: query, schema: {type: string}}
        - {name: target, in: query, schema: {type: string}}
        - name: verb
          in: query
          schema: {type: string}
          description: The whole action, or one of the words between its dots.
        - name: about
          in: query
          schema: {type: string}
          description: >-
            The target, its part after the last slash, or the detail name. A device is also found by
            its host name, and by the first 8 or more characters of its id.
      responses:
        '200':
          description: The oldest entries after `since`, or else the newest; ascending.
          content: {application/json: {schema: {$ref: '#/components/schemas/AuditPage'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/streams:
    get:
      operationId: listStreams
      summary: List the journal's streams
      responses:
        '200':
          description: Where the store and this replica are in each stream.
          content: {application/json: {schema: {$ref: '#/components/schemas/StreamList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/streams/{name}/records:
    get:
      operationId: listRecords
      summary: List the records of a stream
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: from, in: query, schema: {type: integer, minimum: 1}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: show_secrets, in: query, schema: {type: boolean, default: false}}
        - name: below_floor
          in: query
          schema: {type: boolean, default: false}
          description: Lets `from` lie below the floor, where compaction has left gaps.
      responses:
        '200':
          description: Decoded records, oldest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/RecordPage'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/watch:
    get:
      operationId: watchRecords
      summary: Watch the records of some streams
      parameters:
        - {name: streams, in: query, schema: {type: string}, description: Names separated by commas.}
        - {name: cursor, in: query, schema: {type: string}}
        - {name: kind, in: query, schema: {type: string}, description: A kind or its plural.}
        - name: search
          in: query
          schema: {type: string, maxLength: 4096}
          description: A search, as on lists of resources.
        - {name: Last-Event-ID, in: header, schema: {type: string}}
      responses:
        '200':
          description: >-
            One event for each record; its id is a cursor. With `kind` or `search`, only those of
            resources that match before or after the transaction, and `left` marks one that leaves.
          content: {text/event-stream: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
components:
  parameters:
    KillIfMatch:
      name: If-Match
      in: header
      description: The `at` of the kill to lift, in double quotes. The answer is 412 unless that kill is in force.
      schema: {type: string}
  schemas:
    KillRequest:
      type: object
      properties:
        reason: {type: string, maxLength: 500, description: A kill requires one.}
    ExperimentKillResult:
      type: object
      additionalProperties: false
      required: [experiment, killed, changed]
      properties:
        experiment: {type: string}
        killed: {type: boolean}
        changed: {type: boolean}
    ToggleKillResult:
      type: object
      additionalProperties: false
      required: [toggle, killed, changed]
      properties:
        toggle: {type: string}
        killed: {type: boolean}
        changed: {type: boolean}
    KillList:
      type: object
      additionalProperties: false
      required: [version, killed]
      properties:
        version: {type: integer}
        killed: {type: array, items: {$ref: '#/components/schemas/KillListEntry'}}
    KillListEntry:
      type: object
      additionalProperties: false
      required: [experiment, killed, by, at]
      properties:
        experiment: {type: string}
        killed: {type: boolean}
        by: {type: string}
        reason: {type: string}
        at: {$ref: '#/components/schemas/Time'}
    SignedKillList:
      description: |-
        Both values are in standard base64. Compare two lists by `issuedAt` and not by `version`,
        because restoring a backup can lower `version`. The time comes from the database's clock. If
        that clock is set back, lists from different replicas can have times in the wrong order
        until it has caught up.

        A server with a P-256 key adds `alg`. To verify its lists with `openssl pkeyutl`, add
        `-digest sha256`. Halos' programs verify such a list in release 0.8.1, but not in 0.4.0.
      type: object
      additionalProperties: false
      required: [payload, signature]
      properties:
        payload:
          type: string
          description: Base64 of JSON with version, experiments, toggles (unless empty) and issuedAt.
        signature:
          type: string
          description: Base64 of the signature of `halo-killswitch-v1`, a line feed and the decoded payload.
        alg:
          type: string
          enum: [ecdsa-p256-sha256]
          description: The signature is ECDSA with SHA-256, in DER. Without this member it is Ed25519.
    AuditPage:
      type: object
      additionalProperties: false
      required: [entries, next, total, verified, head]
      properties:
        entries: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
        next: {type: integer}
        first: {type: integer, description: The oldest entry that is kept. Absent until retention has cut the log.}
        total: {type: integer}
        verified: {type: boolean}
        verifyError: {type: string}
        head: {type: string}
    AuditEntry:
      type: object
      additionalProperties: false
      required: [seq, time, actor, action, prev, hash]
      properties:
        seq: {type: integer}
        time: {$ref: '#/components/schemas/Time'}
        actor: {type: string}
        action: {type: string}
        target: {type: string}
        ip: {type: string}
        requestId: {type: string}
        details: {type: object, additionalProperties: {type: string}}
        redacted: {type: boolean, description: Halos has edited this entry to erase a person.}
        prev: {type: string}
        hash: {type: string}
    StreamList:
      type: object
      additionalProperties: false
      required: [tx, epoch, streams]
      properties:
        tx: {type: integer}
        epoch: {type: integer}
        streams: {type: array, items: {$ref: '#/components/schemas/Stream'}}
    Stream:
      type: object
      additionalProperties: false
      required: [name, keyed, head, digest, floor, records]
      properties:
        name: {type: string}
        keyed: {type: boolean}
        head: {type: integer}
        digest: {type: string}
        floor: {type: integer}
        records: {type: integer, description: How many records the store has of it.}
        tx: {type: integer, description: The transaction of the record at the head.}
        at: {$ref: '#/components/schemas/Time'}
        position: {type: integer}
        state_digest: {type: string}
        fold_version: {type: integer}
    RecordPage:
      type: object
      additionalProperties: false
      required: [stream, records, floor, head]
      properties:
        stream: {type: string}
        records: {type: array, items: {$ref: '#/components/schemas/JournalRecord'}}
        floor: {type: integer}
        head: {type: integer}
        next: {type: integer}
    JournalRecord:
      type: object
      additionalProperties: false
      required: [stream, position, tx, at, flags, checksum, digest, record]
      properties:
        stream: {type: string}
        position: {type: integer}
        tx: {type: integer}
        at: {$ref: '#/components/schemas/Time'}
        key: {type: string}
        previous: {type: integer}
        flags: {type: integer}
        checksum: {type: string}
        digest: {type: string}
        record: {type: object}
