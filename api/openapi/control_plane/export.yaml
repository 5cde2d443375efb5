paths:
  /api/v1/audit/sinks:
    get:
      operationId: listAuditSinks
      summary: Show how far each audit sink has come, and the newest signed head
      description: Needs the permission `audit`. Every replica gives the same answer.
      responses:
        '200':
          description: The sinks in the order of `--audit-config`; none without that flag.
          content: {application/json: {schema: {$ref: '#/components/schemas/AuditSinkList'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    AuditSinkList:
      type: object
      required: [sinks, total, signing]
      properties:
        sinks: {type: array, items: {$ref: '#/components/schemas/AuditSink'}}
        total: {type: integer, description: The number of entries in the audit log.}
        signing: {type: boolean, description: Whether this replica has a signing key.}
        signedHead: {$ref: '#/components/schemas/SignedHead'}
    AuditSink:
      type: object
      required: [name, type, format, cursor, lag]
      properties:
        name: {type: string}
        type: {type: string, enum: [webhook, splunk-hec, syslog]}
        format: {type: string, enum: [native, ocsf]}
        cursor:
          type: object
          description: The last entry that was delivered; 0 and an empty hash before the first.
          required: [seq, hash]
          properties:
            seq: {type: integer}
            hash: {type: string}
        lag: {type: integer, description: The number of entries that wait.}
        lastSuccess: {$ref: '#/components/schemas/Time'}
        lastError: {type: string, description: Why the sink fails; absent once it works again.}
        failingSince: {$ref: '#/components/schemas/Time'}
    SignedHead:
      type: object
      description: The newest `audit.checkpoint`. It signs the hash `head` of entry `seq`.
      required: [log, since, seq, head, time, alg, keyId, sig]
      properties:
        log: {type: string}
        since: {type: integer}
        seq: {type: integer}
        head: {type: string}
        time: {$ref: '#/components/schemas/Time'}
        alg: {type: string}
        keyId: {type: string}
        sig: {type: string}
