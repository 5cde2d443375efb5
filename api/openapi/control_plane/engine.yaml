paths:
  /api/v1/replicas:
    get:
      operationId: listReplicas
      summary: List the replicas, with this one's latencies
      responses:
        '200':
          description: The replicas that sent a heartbeat within a minute of this one's last.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaList'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/transactions/{tx}:
    get:
      operationId: getTransaction
      summary: Get the records of one transaction
      parameters:
        - {name: tx, in: path, required: true, schema: {type: integer, minimum: 1}}
      responses:
        '200':
          description: Decoded records with secrets masked. The stream `audit` has the audit entries.
          content: {application/json: {schema: {$ref: '#/components/schemas/Transaction'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/routes:
    get:
      operationId: listRoutes
      summary: List this replica's routes, and the roles that each admits
      description: The caller is an admin. The probes and `/metrics` are not listed.
      responses:
        '200':
          description: The routes, ordered by path. Those of a feature that is off are public or absent.
          content: {application/json: {schema: {$ref: '#/components/schemas/RouteList'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    RouteList:
      type: object
      required: [routes]
      properties:
        routes:
          type: array
          items:
            type: object
            required: [method, path, access, roles, admitsConfined, needsPerson]
            properties:
              method: {type: string, description: A star stands for every method.}
              path: {type: string}
              access: {type: string, description: 'The class of access, such as `public` or `edit`.'}
              roles:
                type: array
                items: {type: string}
                description: It is empty if the route is public or takes only a machine's credential.
              admitsConfined:
                type: boolean
                description: Whether a role also counts if it is confined to a tenant or to kinds.
              needsPerson: {type: boolean, description: Whether every service token gets 403.}
    ReplicaList:
      type: object
      additionalProperties: false
      required: [backend, ageMs, differingStreams, replicas, commits, catchUps]
      properties:
        backend: {type: string}
        ageMs: {type: integer, description: The time since this replica's last acknowledged heartbeat.}
        differingStreams:
          type: integer
          description: Streams that another replica has folded to a different state.
        replicas: {type: array, items: {$ref: '#/components/schemas/Replica'}}
        commits: {$ref: '#/components/schemas/CommitLatency'}
        catchUps: {$ref: '#/components/schemas/CommitLatency'}
    Replica:
      type: object
      additionalProperties: false
      required: [name, self, live, lastHeartbeat, silentMs, missingStreams, lag]
      properties:
        name: {type: string}
        self: {type: boolean, description: It gave this answer.}
        live: {type: boolean, description: It was silent for at most 3 seconds.}
        unready: {type: boolean, description: It is live and lacks a stream that its release has.}
        version: {type: string}
        startedAt: {$ref: '#/components/schemas/Time'}
        lastHeartbeat: {$ref: '#/components/schemas/Time'}
        silentMs: {type: integer}
        host: {type: string}
        leases:
          type: array
          items: {type: string}
          description: Absent without a host, and empty unless the replica is live.
        missingStreams:
          type: array
          items: {type: string}
          description: Streams that it does not know, has stopped or is rebuilding.
        lag: {type: integer, description: Records that another replica had applied and it had not.}
    Transaction:
      type: object
      additionalProperties: false
      required: [tx, newest, streams, compactedStreams]
      properties:
        tx: {type: integer}
        newest: {type: integer, description: The journal's last transaction.}
        streams: {type: array, items: {$ref: '#/components/schemas/TransactionStream'}}
        compactedStreams:
          type: array
          items: {type: string}
          description: Streams that may have lost records of it to compaction or retention.
    TransactionStream:
      type: object
      additionalProperties: false
      required: [name, records]
      properties:
        name: {type: string}
        records: {type: array, items: {$ref: '#/components/schemas/JournalRecord'}}
        next: {type: integer, description: The position of its first record that is left out.}
