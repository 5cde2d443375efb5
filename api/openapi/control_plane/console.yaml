paths:
  /api/v1/changes:
    get:
      operationId: watchChanges
      summary: Follow which lists change
      description: |-
        The events say which lists have changed, and do not contain the new data. Read your lists
        once after you have connected, and again whenever an event names one of them. Pause for
        longer between those reads when they take longer. A caller is told only about the lists that
        they may read.

        - `live`, with the data `{}`, comes at the start, and after every 10 seconds without a
          change, as long as the database answers.
        - `change`, with data such as `{"lists":["fleet"]}`, comes after a write on any replica, but
          at most twice a second.
        - `end`, with data such as `{"reason":"session"}`, comes before the server closes the
          stream. The reason is `session` if the caller's login has ended or their roles have
          changed, `store` if the database is failing, or `shutdown`.

        The lists are `policy`, `kinds`, `resources`, `fleet`, `devices`, `me/devices`, `directory`,
        `releases`, `killswitch`, `effects`, `experiments`, `rollouts`, `freeze`, `recovery`,
        `requests`, `audit`, `audit/sinks`, `revocations` and `service-tokens`. Spending is not
        announced, so poll for it.

        An event that names the list `resources` can also have the member `resources`, with the ids
        of all changed resources that the caller may read. It is missing if they are more than 50,
        or if the replica no longer knows them all. Then read the whole list.

        The answer is 503 if the replica serves too many of these streams, and 429 if the caller has
        too many.
      responses:
        '200':
          description: The events `live`, `change` and `end`.
          content: {text/event-stream: {schema: {type: string}}}
        '401': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/summary:
    get:
      operationId: getSummary
      summary: Get the counts of the overview
      responses:
        '200':
          description: The member `requests` needs the permission approve.
          content: {application/json: {schema: {$ref: '#/components/schemas/Summary'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/backlog:
    get:
      operationId: getBacklog
      summary: List the runners, and the work on resources that has waited too long
      description: The caller is an admin. It asks the store about each lease that a runner may hold.
      responses:
        '200':
          description: The required adapters of each kind, and the overdue deletions.
          content: {application/json: {schema: {$ref: '#/components/schemas/Backlog'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/search:
    get:
      operationId: search
      summary: Find things by name
      parameters:
        - {name: q, in: query, schema: {type: string}}
      responses:
        '200':
          description: Up to five results of each type.
          content: {application/json: {schema: {$ref: '#/components/schemas/SearchResults'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/reach:
    get:
      operationId: getReach
      summary: Count the people behind rings, toggles and experiments
      description: >-
        It counts only users who have an active device. It ignores kills, so for something that is
        killed it says how many people an unkill would affect.
      responses:
        '200':
          description: Counts of enrolled users.
          content: {application/json: {schema: {$ref: '#/components/schemas/Reach'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/kinds:
    get:
      operationId: listKinds
      summary: List the kinds of resources
      parameters:
        - name: search
          in: query
          description: Count only the resources that match this search of the resource API.
          schema: {type: string}
      responses:
        '200':
          description: The configuration's kinds in its order, then the journal's by name.
          content: {application/json: {schema: {$ref: '#/components/schemas/KindList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/tenants:
    get:
      operationId: listTenants
      summary: List the tenants of the caller's grants and of the resources that it sees
      responses:
        '200':
          description: The first 1,000 tenants, in the order of their dimensions.
          content: {application/json: {schema: {$ref: '#/components/schemas/TenantList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/pending-resources:
    get:
      operationId: listPendingResources
      summary: List resources that are not reconciled
      description: |-
        `q` searches the name and the id. `sort` takes `name`, which is the default, `since`,
        `generation` or `updated_time`.

        Each row names the adapters that the resource is waiting for, and `adapter` selects by
        those. Each of them has one of these states:

        - `missing` means that the adapter has never reported on the resource.
        - `behind` means that its last report is about an older generation of the resource.
        - `working` means that it has seen the current generation, and is not done yet.
        - `failed` means that it is not done with the current generation, and reports `Health` as
          `False` with a reason other than `NotYet`.
      parameters:
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
        - {name: kind, in: query, schema: {type: string}}
        - {name: adapter, in: query, schema: {type: string}}
        - {name: failed, in: query, schema: {type: boolean}}
        - name: search
          in: query
          description: List only the resources that match this search of the resource API.
          schema: {type: string}
      responses:
        '200':
          description: One page.
          content: {application/json: {schema: {$ref: '#/components/schemas/PendingResourceList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users:
    get:
      operationId: listUsers
      summary: List users who have enrolled a device
      description: >-
        `q` searches the id and the ring. `sort` takes `id`, which is the default, `ring`, `devices`
        or `lastSeen`.
      parameters:
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
        - {name: ring, in: query, schema: {type: string}}
      responses:
        '200':
          description: One page.
          content: {application/json: {schema: {$ref: '#/components/schemas/UserList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{id}:
    get:
      operationId: getUser
      summary: Get what is known about a user
      description: >-
        It answers for any id, even one that Halo has never seen. Halo does not store sessions, so
        the part `sessions` comes from the audit log, and has up to 50 logins that are younger than
        `--session-ttl`.
      parameters:
        - {name: posture, in: query, schema: {type: boolean}}
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The parts that the caller may read.
          content: {application/json: {schema: {$ref: '#/components/schemas/UserDetail'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/experiments/{name}/history:
    get:
      operationId: getExperimentHistory
      summary: List the audit entries about an experiment
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The last 50, oldest first.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Summary:
      type: object
      additionalProperties: false
      required: [devices, hosts, kills, runningExperiments, replicas, commits]
      properties:
        devices: {$ref: '#/components/schemas/DeviceStates'}
        hosts: {$ref: '#/components/schemas/HostSummary'}
        kills: {$ref: '#/components/schemas/KillSummary'}
        runningExperiments: {type: integer, description: Killed ones do not count.}
        postureMaxAgeSeconds: {type: integer, description: A device with an older report is not compliant.}
        requests: {$ref: '#/components/schemas/RequestSummary'}
        freezes: {type: array, items: {$ref: '#/components/schemas/FreezeSummary'}}
        expiringTokens:
          description: >-
            Admins get the valid service tokens that end within two weeks, the soonest first.
            A token is left out if one of the same name and grant ends later.
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, name, expiresAt]
            properties:
              id: {type: string}
              name: {type: string}
              expiresAt: {type: string, format: date-time}
        lostHistory:
          description: It is there once the store has lost history. `denials` and `at` are of the last loss.
          type: object
          additionalProperties: false
          required: [open, writes, denials, at]
          properties:
            open: {type: boolean}
            writes: {type: integer}
            denials: {type: string}
            at: {$ref: '#/components/schemas/Time'}
        replicas: {type: integer}
        unreadyReplicas:
          description: The live replicas that have stopped a stream or are rebuilding one.
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name, missingStreams]
            properties:
              name: {type: string}
              host: {type: string, description: Only admins get it.}
              missingStreams: {$ref: '#/components/schemas/Texts'}
        commits: {$ref: '#/components/schemas/CommitLatency'}
    DeviceStates:
      type: object
      additionalProperties: false
      required: [active, unreported, expired, revoked]
      properties:
        active: {type: integer}
        unreported: {type: integer}
        expired: {type: integer}
        revoked: {type: integer}
    HostSummary:
      type: object
      additionalProperties: false
      required: [total, drift, silent, errors]
      properties:
        total: {type: integer}
        drift: {type: integer}
        silent: {type: integer}
        errors: {type: integer, description: Their last report has an error.}
    KillSummary:
      type: object
      additionalProperties: false
      required: [total]
      properties:
        total: {type: integer}
        lastAt: {$ref: '#/components/schemas/Time'}
    RequestSummary:
      type: object
      additionalProperties: false
      required: [pending]
      properties:
        pending: {type: integer}
        oldestAt: {$ref: '#/components/schemas/Time'}
    CommitLatency:
      type: object
      additionalProperties: false
      required: [hour, minutes]
      properties:
        hour: {$ref: '#/components/schemas/CommitPeriod'}
        minutes: {type: array, items: {$ref: '#/components/schemas/CommitPeriod'}}
    CommitPeriod:
      type: object
      additionalProperties: false
      required: [count]
      properties:
        count: {type: integer}
        p50Ms: {type: number}
        p99Ms: {type: number}
    SearchResults:
      type: object
      additionalProperties: false
      required: [results, complete]
      properties:
        complete: {type: boolean, description: No match was left out.}
        results: {type: array, items: {$ref: '#/components/schemas/SearchResult'}}
    SearchResult:
      type: object
      additionalProperties: false
      required: [type, id, name, detail]
      properties:
        type: {type: string, enum: [device, user, experiment, toggle, rollout, resource]}
        id: {type: string}
        name: {type: string}
        detail: {type: string}
        tenancy: {$ref: '#/components/schemas/Tenancy'}
    TenantList:
      type: object
      additionalProperties: false
      required: [tenants, complete]
      properties:
        tenants: {type: array, items: {$ref: '#/components/schemas/TenantSummary'}}
        complete: {type: boolean}
        maxBytes: {type: integer, description: The cap on each tenant's stored bytes. It is absent without one.}
    TenantSummary:
      type: object
      additionalProperties: false
      required: [tenancy, total]
      properties:
        tenancy: {$ref: '#/components/schemas/Tenancy'}
        total: {type: integer, description: The number of resources with exactly this tenancy.}
        storedBytes:
          type: integer
          description: >-
            The bytes of all resources with the same required dimensions. It is there if the caller
            reads all of them.
        hasTeam:
          type: boolean
          description: >-
            Whether an entry of `identity.teams` that names a tenant covers this one. It is there if the
            policy has such entries and the caller reads all tenants.
    Reach:
      type: object
      additionalProperties: false
      required: [people, rings, toggles, experiments]
      properties:
        people: {type: integer}
        rings: {type: object, additionalProperties: {$ref: '#/components/schemas/RingReach'}}
        toggles: {type: object, additionalProperties: {type: integer}}
        experiments: {type: object, additionalProperties: {$ref: '#/components/schemas/ExperimentReach'}}
    RingReach:
      type: object
      additionalProperties: false
      required: [people, profile, mcpPeople]
      properties:
        people: {type: integer}
        profile: {type: string}
        mcpPeople: {type: integer}
    ExperimentReach:
      type: object
      additionalProperties: false
      required: [people, treated, variants, hosts, killedHosts]
      properties:
        people: {type: integer}
        treated: {type: integer}
        variants: {type: object, additionalProperties: {type: integer}}
        hosts: {type: integer}
        killedHosts: {type: integer}
    KindList:
      type: object
      additionalProperties: false
      required: [kinds]
      properties:
        kinds: {type: array, items: {$ref: '#/components/schemas/KindSummary'}}
        differingKinds:
          type: array
          items: {type: string}
          description: The live replicas' configuration files differ in these kinds.
    KindSummary:
      type: object
      additionalProperties: false
      required: [kind, plural, path, total, reconciled, pending, failed, adapters]
      properties:
        kind: {type: string}
        plural: {type: string}
        parent: {type: string}
        references: {type: array, items: {$ref: '#/components/schemas/KindReference'}}
        source: {type: string, enum: [file, journal]}
        stock:
          type: boolean
          description: It is not in the journal, and has the name and the adapters of a stock kind.
        path: {type: string}
        total: {type: integer}
        reconciled: {type: integer}
        pending: {type: integer}
        failed: {type: integer}
        adapters: {type: array, items: {$ref: '#/components/schemas/AdapterSummary'}}
    AdapterSummary:
      type: object
      additionalProperties: false
      required: [name, condition, waiting, failed]
      properties:
        name: {type: string}
        condition: {type: string}
        waiting: {type: integer}
        failed: {type: integer}
    Backlog:
      type: object
      additionalProperties: false
      required: [adapters, overdueDeletions]
      properties:
        adapters: {type: array, items: {$ref: '#/components/schemas/AdapterBacklog'}}
        overdueDeletions:
          description: These have waited for twice their delay. The ten oldest are listed.
          type: object
          additionalProperties: false
          required: [total, items]
          properties:
            total: {type: integer}
            items: {type: array, items: {$ref: '#/components/schemas/OverdueDeletion'}}
    AdapterBacklog:
      type: object
      additionalProperties: false
      required: [kind, adapter, lease, runners, stuck, stuckWithoutRunner]
      properties:
        kind: {type: string}
        adapter: {type: string}
        lease: {type: string, description: The name that `halo adapter run` takes.}
        runners:
          description: Those that hold the lease with a service token of the adapter or as an admin.
          type: array
          items:
            type: object
            additionalProperties: false
            required: [tenancy]
            properties:
              tenancy: {$ref: '#/components/schemas/Tenancy'}
        stuck:
          type: integer
          description: Resources that have waited for longer than `--metrics-reconciliation-stuck-threshold`.
        stuckWithoutRunner: {type: integer, description: Those of them whose tenant has no runner.}
        oldest:
          type: object
          additionalProperties: false
          required: [id, name, since]
          properties:
            id: {type: string}
            name: {type: string}
            since: {$ref: '#/components/schemas/Time'}
    OverdueDeletion:
      type: object
      additionalProperties: false
      required: [id, kind, name, requestedAt, deleteAfter, due]
      properties:
        id: {type: string}
        kind: {type: string}
        name: {type: string}
        requestedAt: {$ref: '#/components/schemas/Time'}
        deleteAfter: {$ref: '#/components/schemas/Time'}
        due: {type: boolean, description: Whether `deleteAfter` has passed.}
        refusal: {type: string, description: Why the deletion is blocked.}
    PendingResourceList:
      type: object
      additionalProperties: false
      required: [items, matched]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/PendingResource'}}
        matched: {type: integer}
        next: {type: string}
    PendingResource:
      type: object
      additionalProperties: false
      required: [resource, since, waitsFor]
      properties:
        resource: {type: object}
        since: {$ref: '#/components/schemas/Time'}
        waitsFor: {type: array, items: {$ref: '#/components/schemas/AdapterWait'}}
    AdapterWait:
      type: object
      additionalProperties: false
      required: [adapter, state]
      properties:
        adapter: {type: string}
        state: {type: string, enum: [missing, behind, working, failed]}
        message: {type: string}
        unmaskedMessage:
          type: string
          description: >-
            If the header `X-Halo-Mask` has made the server mask `message`, this is its whole text.
        notYet:
          type: boolean
          description: The state is `working`, and the adapter has reported the reason `NotYet`.
        failedAt:
          type: string
          format: date-time
          description: The state is `failed`, and has been since this time.
    UserList:
      type: object
      additionalProperties: false
      required: [users, matched]
      properties:
        users: {type: array, items: {$ref: '#/components/schemas/UserRow'}}
        matched: {type: integer}
        next: {type: string}
    UserRow:
      type: object
      additionalProperties: false
      required: [id, ring, devices, lastSeen]
      properties:
        id: {type: string}
        ring: {type: string}
        devices: {type: integer}
        lastSeen: {$ref: '#/components/schemas/Time'}
    UserDetail:
      type: object
      additionalProperties: false
      required: [id, ring, groups, devices, posture]
      properties:
        id: {type: string}
        ring: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        devices: {type: array, items: {$ref: '#/components/schemas/OwnDevice'}}
        posture: {$ref: '#/components/schemas/Posture'}
        directory:
          description: It is there if the SCIM directory has the user.
          type: object
          additionalProperties: false
          required: [active, groups]
          properties:
            active: {type: boolean}
            groups: {$ref: '#/components/schemas/Texts'}
        requests: {type: array, items: {$ref: '#/components/schemas/AccessRequest'}}
        sessions: {$ref: '#/components/schemas/UserSessions'}
        revocations: {type: array, items: {$ref: '#/components/schemas/Revocation'}}
    UserSessions:
      type: object
      additionalProperties: false
      required: [logins]
      properties:
        revokedAt: {$ref: '#/components/schemas/Time'}
        revokedBy: {type: string}
        known:
          type: boolean
          description: Halo has a login, a device, a request or a directory entry with this id.
        logins: {type: array, items: {$ref: '#/components/schemas/UserLogin'}}
        error: {type: string}
    UserLogin:
      type: object
      additionalProperties: false
      required: [at, expiresAt, ip]
      properties:
        at: {$ref: '#/components/schemas/Time'}
        expiresAt: {$ref: '#/components/schemas/Time'}
        ip: {type: string}
