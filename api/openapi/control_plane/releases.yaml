paths:
  /api/v1/releases:
    get:
      operationId: listReleases
      summary: List each ring's release and how many hosts run it
      description: |-
        These members of a row tell you when to act:

        - With `expiringSoon` or `expired`, publish the pointer again.
        - With `stale`, the last read from the registry failed, and `error` has the cause.
        - With `suspicious`, the pointer has disappeared, is for another organisation, has a lower
          `seq` than before, or names another release under the same `seq`. Halo keeps using the
          last good one. Find out why, and publish a pointer with a higher `seq`.
      responses:
        '200':
          description: One row for each ring. A registry that fails shows in the rows.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [rings, stale, registry]
                properties:
                  rings: {type: array, items: {$ref: '#/components/schemas/RingRelease'}}
                  stale: {type: boolean, description: At least one row is stale.}
                  registry: {type: string}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    RingRelease:
      type: object
      additionalProperties: false
      required: [ring, published, expired, expiringSoon, stale, suspicious, channels, convergence,
                 driftHosts]
      properties:
        ring: {type: string}
        published: {type: boolean, description: The server holds a verified pointer.}
        org: {type: string}
        digest: {type: string}
        seq: {type: integer, minimum: 0}
        issuedAt: {$ref: '#/components/schemas/Time'}
        expiresAt: {$ref: '#/components/schemas/Time'}
        expiresInSeconds: {type: integer, description: It is negative after the expiry.}
        expired: {type: boolean}
        expiringSoon: {type: boolean, description: The pointer expires within 48 hours.}
        stale: {type: boolean, description: The row shows an earlier result after an error.}
        suspicious: {type: boolean, description: A pointer was foreign or went backwards.}
        error: {type: string}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelRelease'}}
        convergence:
          type: object
          additionalProperties: false
          required: [total, onDigest, other, digests]
          properties:
            total: {type: integer}
            onDigest: {type: integer, description: These hosts run the release or a channel's.}
            other: {type: integer}
            digests: {type: object, additionalProperties: {type: integer}}
        driftHosts: {type: integer}
    ChannelRelease:
      type: object
      additionalProperties: false
      required: [channel, published, expired, stale, suspicious, devices]
      properties:
        channel: {type: string}
        published: {type: boolean}
        digest: {type: string}
        seq: {type: integer, minimum: 0}
        expiresAt: {$ref: '#/components/schemas/Time'}
        expired: {type: boolean}
        stale: {type: boolean}
        suspicious: {type: boolean}
        error: {type: string}
        devices: {type: integer}
