paths:
  /api/v1/freeze:
    get:
      operationId: getFreeze
      summary: Get the incident freeze and the freezes of each ring
      responses:
        '200':
          description: The freezes that hold now.
          content: {application/json: {schema: {$ref: '#/components/schemas/Freezes'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: setFreeze
      summary: Set or lift the incident freeze
      description: >-
        The caller is an admin. The freeze applies on every replica as soon as the call returns, but
        a pull request that Halo is already pushing may still be opened. While the audit log is
        unavailable, you can set the freeze but cannot lift it.
      parameters:
        - name: If-Match
          in: header
          description: The `since` of the freeze to lift, in double quotes. Another freeze gives 412.
          schema: {type: string}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FreezeRequest'}}}
      responses:
        '200':
          description: The state after the request.
          content: {application/json: {schema: {$ref: '#/components/schemas/FreezeResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/rollouts/{name}/approvals:
    get:
      operationId: getRolloutApprovals
      summary: Get the approvals of a rollout's next step
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The approvals, and what they add up to.
          content: {application/json: {schema: {$ref: '#/components/schemas/RolloutApprovals'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/rollouts/{name}/approve:
    post:
      operationId: approveRollout
      summary: Approve a rollout's next step
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - name: If-Match
          in: header
          description: The `key` of the step, in double quotes. Another key gives 412.
          schema: {type: string}
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/NewRolloutApproval'}}}
      responses:
        '200':
          description: The approval is recorded.
          content: {application/json: {schema: {$ref: '#/components/schemas/RolloutApprovals'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    FreezeRequest:
      type: object
      required: [frozen, reason]
      properties:
        frozen: {type: boolean}
        reason: {type: string, minLength: 1, maxLength: 500}
    FreezeResult:
      type: object
      additionalProperties: false
      required: [frozen, changed]
      properties:
        frozen: {type: boolean}
        changed: {type: boolean}
    Freezes:
      type: object
      additionalProperties: false
      required: [incident, rings]
      properties:
        incident:
          type: object
          nullable: true
          required: [name, reason, incident]
          properties:
            name: {type: string}
            reason: {type: string}
            incident: {type: boolean}
            by: {type: string}
            since: {$ref: '#/components/schemas/Time'}
        rings: {type: object, additionalProperties: {$ref: '#/components/schemas/FreezeStatus'}}
    FreezeStatus:
      type: object
      additionalProperties: false
      required: [frozen]
      properties:
        frozen: {type: boolean}
        active: {type: array, items: {$ref: '#/components/schemas/ActiveFreeze'}}
        nextOpen: {$ref: '#/components/schemas/Time'}
    ActiveFreeze:
      type: object
      additionalProperties: false
      required: [name, reason]
      properties:
        name: {type: string}
        reason: {type: string}
        until: {$ref: '#/components/schemas/Time'}
        incident: {type: boolean}
        by: {type: string}
        since: {$ref: '#/components/schemas/Time'}
    FreezeSummary:
      type: object
      description: The incident freeze, or a window's current or next occurrence.
      additionalProperties: false
      required: [name, reason]
      properties:
        name: {type: string}
        reason: {type: string}
        from: {type: string, format: date-time, description: Only a future occurrence has it.}
        until: {$ref: '#/components/schemas/Time'}
        rings: {type: array, items: {type: string}, description: No entry means all rings.}
    NewRolloutApproval:
      type: object
      properties:
        ticket: {type: string, maxLength: 64}
        key: {type: string, description: The call fails with 409 if the rollout has another key.}
    RolloutApprovals:
      type: object
      additionalProperties: false
      required: [rollout, step, key, target, approvals, freeze]
      properties:
        rollout: {type: string}
        step: {type: string, description: The live step. It is empty before the first.}
        key: {type: string, description: It names the change that the approvals are for.}
        target:
          type: object
          properties:
            rings: {$ref: '#/components/schemas/Texts'}
            units: {$ref: '#/components/schemas/Texts'}
        approvals: {type: array, items: {$ref: '#/components/schemas/Approval'}}
        quorum: {$ref: '#/components/schemas/Quorum'}
        freeze: {$ref: '#/components/schemas/FreezeStatus'}
    Approval:
      type: object
      additionalProperties: false
      required: [by, groups, at]
      properties:
        by: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        at: {$ref: '#/components/schemas/Time'}
        ticket: {type: string}
        key: {type: string}
    Quorum:
      type: object
      description: It is present if an approval rule covers the change.
      additionalProperties: false
      required: [rules, met, summary]
      properties:
        rules: {type: array, items: {$ref: '#/components/schemas/QuorumRule'}}
        met: {type: boolean}
        summary: {type: string}
        ticket: {type: string}
        ignored: {$ref: '#/components/schemas/Texts'}
    QuorumRule:
      type: object
      additionalProperties: false
      required: [rule, need, have, groups, distinctGroups, approvers, ticketOK, met]
      properties:
        rule: {type: string}
        need: {type: integer}
        have: {type: integer}
        groups: {$ref: '#/components/schemas/Texts'}
        distinctGroups: {type: boolean}
        approvers: {$ref: '#/components/schemas/Texts'}
        ticket: {type: string, description: The pattern that the ticket must match.}
        ticketOK: {type: boolean}
        met: {type: boolean}
