paths:
  /api/v1/launch/{launcher}:
    post:
      operationId: launch
      summary: Get a managed environment, or a token to enroll a laptop
      description: >-
        `Idempotency-Key` is ignored, because Halo stores only a token's hash and could not repeat
        the answer.
      parameters:
        - {name: launcher, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The members depend on the launcher.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Launch'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/me/enrollments:
    post:
      operationId: createEnrollmentToken
      summary: Get a token to enroll a machine that does not download halod
      description: >-
        The caller is a user who is logged in. `Idempotency-Key` is ignored, because Halo stores
        only the token's hash and could not repeat the answer.
      responses:
        '200':
          description: The token works once.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EnrollmentToken'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/enroll:
    post:
      operationId: enroll
      summary: Turn a single-use token into a device
      description: |-
        The token comes from `POST /api/v1/me/enrollments`. `Idempotency-Key` is ignored, because
        Halo stores only the hash of the device's token and could not repeat the answer.

        With the device's token, an agent then calls three routes:

        - `GET /api/v1/fleet/ring` returns the user's id, groups and ring.
        - `GET /api/v1/fleet/killswitch` returns the signed kill list.
        - `POST /api/v1/fleet/report` stores a report.
      security: []
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Enrollment'}}}
      responses:
        '200':
          description: The agent's configuration, with the device's token.
          content:
            text/yaml:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/fleet/ring:
    get:
      operationId: getRing
      summary: Get the calling device's ring
      security: [{device: []}]
      responses:
        '200':
          description: The ring under the current policy.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeviceRing'}
        '401': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/fleet/report:
    post:
      operationId: report
      summary: Report a host's state
      description: >-
        With a device's token, Halo takes the user and the device from the token. It shortens the
        fields that it only displays, such as `lastError` and `drift`, and refuses a report in which
        another field is too long.
      security: [{device: []}, {fleet: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewHostReport'}}}
      responses:
        '204':
          description: The report is stored.
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/fleet:
    get:
      operationId: getFleet
      summary: List the newest report of each host
      description: |-
        `q` searches the host name, the user, the ring and the device's id. `sort` takes `hostname`,
        which is the default, `user`, `ring`, `digest`, `drift` or `lastSeen`. `silent` selects the
        machines that have not reported for 24 hours.

        Without any parameter, the answer has all rows at once. With any, it leaves out revoked and
        expired devices. The totals ignore the filters.
      parameters:
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
        - {name: ring, in: query, schema: {type: string}}
        - {name: harness, in: query, schema: {type: string}}
        - {name: version, in: query, schema: {type: string}}
        - {name: drift, in: query, schema: {type: boolean}}
        - {name: silent, in: query, schema: {type: boolean}}
        - {name: error, in: query, schema: {type: boolean}}
      responses:
        '200':
          description: Hosts by name, and sums by ring.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Fleet'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/devices:
    get:
      operationId: listDevices
      summary: List devices
      description: |-
        `q` searches the id, the user and the host name. `sort` takes `createdAt`, which is the
        default, `user`, `lastSeen` or `expiresAt`. Without a filter or a parameter for paging, the
        answer has all rows at once.

        A device's `lastSeen` can be up to ten minutes behind.
      parameters:
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
        - {name: state, in: query, schema: {type: string, enum: [active, unreported, expired, revoked]}}
        - {name: hostname, in: query, description: Adds the host name of each last report., schema: {type: boolean}}
      responses:
        '200':
          description: Devices, oldest first.
          headers:
            X-Halo-Matched: {required: true, description: The number of matching devices., schema: {type: string}}
            X-Halo-Next: {required: false, description: The cursor of the next page., schema: {type: string}}
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/Device'}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/devices/{id}:
    get:
      operationId: getDevice
      summary: Get a device and its last 50 reports
      parameters:
        - {name: posture, in: query, description: Adds each live device's verdict., schema: {type: boolean}}
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The newest report comes first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeviceDetail'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/devices/{id}/revoke:
    post:
      operationId: revokeDevice
      summary: Revoke a device
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {reason: {type: string, maxLength: 500}}}
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '204':
          description: Every replica refuses the device from now on.
        '422': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/me/devices:
    get:
      operationId: listOwnDevices
      summary: List the caller's devices
      parameters:
        - {name: posture, in: query, description: Adds each live device's verdict., schema: {type: boolean}}
      responses:
        '200':
          description: The devices, and the verdict that a gateway would get.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OwnDevices'}
        '401': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/me/devices/{id}/revoke:
    post:
      operationId: revokeOwnDevice
      summary: Revoke one of the caller's devices
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {reason: {type: string, maxLength: 500}}}
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '204':
          description: Every replica refuses the device from now on.
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/gateway/dlp/events:
    post:
      operationId: reportDlpEvents
      summary: Audit the findings of a gateway's data-loss prevention
      security: [{gateway: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DlpBatch'}}}
      responses:
        '200':
          description: Each event has an audit entry.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DlpReceipt'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/gateway/posture:
    get:
      operationId: getPosture
      summary: Check a user's devices
      security: [{gateway: []}]
      parameters:
        - {name: subject, in: query, schema: {type: string}}
      responses:
        '200':
          description: The verdict.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Posture'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/capabilities:
    get:
      operationId: getCapabilities
      summary: Get what the caller may do
      responses:
        '200':
          description: Roles and permissions.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Capabilities'}
        '401': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Launch:
      type: object
      properties:
        token: {type: string}
        expiresAt: {$ref: '#/components/schemas/Time'}
        ttlSeconds: {type: integer}
        bash: {type: string}
        powershell: {type: string}
        filename: {type: string}
        snippet: {type: string}
        url: {type: string}
    EnrollmentToken:
      type: object
      required: [token, expiresAt, ttlSeconds]
      properties:
        token: {type: string}
        expiresAt: {$ref: '#/components/schemas/Time'}
        ttlSeconds: {type: integer}
    Enrollment:
      type: object
      required: [token]
      properties:
        token: {type: string}
        os: {type: string}
        withoutAgent: {type: boolean, description: The server needs no registry and no download of halod.}
    DeviceRing:
      type: object
      required: [ring, subject, groups]
      properties:
        ring: {type: string}
        subject: {type: string}
        groups: {type: array, nullable: true, items: {type: string}}
    HarnessVersions:
      type: object
      properties:
        want: {type: string}
        installed: {type: string}
    NewHostReport:
      type: object
      required: [hostname]
      properties:
        time: {$ref: '#/components/schemas/Time'}
        hostname: {type: string}
        user: {type: string}
        ring: {type: string}
        digest: {type: string}
        harnesses: {type: object, additionalProperties: {$ref: '#/components/schemas/HarnessVersions'}}
        drift: {$ref: '#/components/schemas/Texts'}
        lastError: {type: string}
        errorCode: {type: string}
        experiment: {type: string}
        variant: {type: string}
        killed: {type: boolean}
    HostReport:
      type: object
      required: [time, hostname, user, ring, digest, harnesses, drift, lastSeen]
      properties:
        time: {$ref: '#/components/schemas/Time'}
        hostname: {type: string}
        user: {type: string}
        device: {type: string}
        ring: {type: string}
        digest: {type: string}
        harnesses: {type: object, additionalProperties: {$ref: '#/components/schemas/HarnessVersions'}}
        drift: {$ref: '#/components/schemas/Texts'}
        lastSeen: {$ref: '#/components/schemas/Time'}
        lastError: {type: string}
        errorCode: {type: string}
        experiment: {type: string}
        variant: {type: string}
        killed: {type: boolean}
    HostCounts: {type: object, additionalProperties: {type: integer}}
    FleetRing:
      type: object
      required: [ring, hosts, percent, driftHosts, digests, versions]
      properties:
        ring: {type: string}
        hosts: {type: integer}
        percent: {type: number}
        driftHosts: {type: integer}
        digests: {$ref: '#/components/schemas/HostCounts'}
        versions: {type: object, additionalProperties: {$ref: '#/components/schemas/HostCounts'}}
    Fleet:
      type: object
      required: [hosts, rings, total, driftHosts]
      properties:
        hosts: {type: array, items: {$ref: '#/components/schemas/HostReport'}}
        rings: {type: array, items: {$ref: '#/components/schemas/FleetRing'}}
        total: {type: integer}
        matched: {type: integer}
        next: {type: string}
        driftHosts: {type: integer}
    Device:
      type: object
      required: [id, userID, createdAt, lastSeen, expiresAt, revoked]
      properties:
        id: {type: string}
        userID: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        createdAt: {$ref: '#/components/schemas/Time'}
        lastSeen: {$ref: '#/components/schemas/Time'}
        lastAuth: {$ref: '#/components/schemas/Time'}
        expiresAt: {$ref: '#/components/schemas/Time'}
        revoked: {type: boolean}
        hostname: {type: string}
    DeviceDetail:
      type: object
      required: [device, history]
      properties:
        posture: {$ref: '#/components/schemas/Posture'}
        device: {$ref: '#/components/schemas/Device'}
        last: {$ref: '#/components/schemas/HostReport'}
        history: {type: array, items: {$ref: '#/components/schemas/HostReport'}}
    OwnDevice:
      type: object
      required: [device, expired]
      properties:
        device: {$ref: '#/components/schemas/Device'}
        last: {$ref: '#/components/schemas/HostReport'}
        expired: {type: boolean}
        posture: {$ref: '#/components/schemas/Posture'}
    OwnDevices:
      type: object
      required: [devices, posture]
      properties:
        devices: {type: array, items: {$ref: '#/components/schemas/OwnDevice'}}
        posture: {$ref: '#/components/schemas/Posture'}
    Posture:
      type: object
      required: [compliant]
      properties:
        compliant: {type: boolean}
        reason: {type: string}
    DlpEvent:
      type: object
      required: [kind, detector, action, direction]
      properties:
        at: {$ref: '#/components/schemas/Time'}
        gateway: {type: string}
        subject: {type: string}
        chain: {type: string}
        ring: {type: string}
        unit: {type: string}
        protocol: {type: string}
        harness: {type: string}
        direction: {type: string, enum: [request, response]}
        action: {type: string, enum: [monitor, redact, block]}
        kind: {type: string, enum: [secret, injection]}
        detector: {type: string}
        hash: {type: string}
        location: {type: string}
        score: {type: integer}
        signals: {$ref: '#/components/schemas/Texts'}
        toolData: {type: boolean}
    DlpBatch:
      type: object
      required: [batch]
      properties:
        batch: {type: string}
        events: {type: array, items: {$ref: '#/components/schemas/DlpEvent'}}
    DlpReceipt:
      type: object
      required: [events, duplicate]
      properties:
        events: {type: integer}
        duplicate: {type: boolean}
    Capabilities:
      type: object
      required: [killSwitch, roles, permissions]
      properties:
        killSwitch: {type: boolean}
        roles: {$ref: '#/components/schemas/Texts'}
        permissions: {$ref: '#/components/schemas/Texts'}
