paths:
  /api/v1/requests:
    get:
      operationId: listRequests
      summary: List the caller's access requests, or everyone's for an approver
      parameters:
        - name: status
          in: query
          schema: {type: string, enum: [pending, approved, denied, withdrawn, decided]}
        - {name: user, in: query, schema: {type: string}}
        - name: q
          in: query
          description: A part of the id, user, kind, item, justification, decider or note.
          schema: {type: string, maxLength: 256}
        - {name: limit, in: query, schema: {type: integer, minimum: 0}}
        - {name: offset, in: query, schema: {type: integer, minimum: 0}}
      responses:
        '200':
          description: The requests, newest first.
          headers:
            X-Total-Count:
              required: true
              description: The number of matches before `limit` and `offset` apply.
              schema: {type: integer}
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/AccessRequest'}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createRequest
      summary: Ask for access
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewAccessRequest'}}}
      responses:
        '201':
          description: The request is pending.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/requests/{id}/approve:
    post:
      operationId: approveRequest
      summary: Approve a request and open its pull request
      description: |-
        A client should handle these statuses:

        - 409 means that the request is already decided, or that somebody is deciding it now. Read
          the request again. It can also mean that the SCIM directory does not admit the requester.
          Then deny the request.
        - 500 means that Halo could not store the decision. If the pull request is already open, the
          message names it. Repeat the call.
        - 502 means that Halo could not open the pull request, so the request is still pending. Fix
          the cause that the message names, or deny the request.
        - 503 means that the database is unavailable, or that too many calls are waiting for this
          replica's clone. Repeat the call later.
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/RequestDecision'}}}
      responses:
        '200':
          description: The request is approved.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRequest'}}}
        '202':
          description: The approval is recorded, and the request waits for more.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '502': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/requests/{id}/deny:
    post:
      operationId: denyRequest
      summary: Deny a request
      description: >-
        After 409, the request is already decided or somebody is deciding it now, so read it again.
        After 500 or 503, repeat the call.
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/RequestDecision'}}}
      responses:
        '200':
          description: The request is denied.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/requests/{id}/withdraw:
    post:
      operationId: withdrawRequest
      summary: Withdraw a pending request of the caller's own
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/RequestDecision'}}}
      responses:
        '200':
          description: The request is withdrawn.
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/experiments/{name}/status:
    post:
      operationId: setExperimentStatus
      summary: Propose another status for an experiment
      description: >-
        The answer is 409 during a freeze that blocks the change, or while another replica is
        proposing the same change. It is 501 if the portal file has no `policyRepoDir`, and 502 if
        Halo could not open the pull request.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - name: If-Match
          in: header
          description: The present `status`, in double quotes. Another status gives 412.
          schema: {type: string}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/StatusProposal'}}}
      responses:
        '200':
          description: The pull request is open.
          content: {application/json: {schema: {$ref: '#/components/schemas/OpenedPullRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '502': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/toggles/{name}/propose:
    post:
      operationId: proposeToggle
      summary: Propose a change to a toggle
      description: >-
        The answer is 422 if the proposal changes nothing, or if it would add an error to the
        policy, for example by removing the last entry of a list. It is 409 while another replica is
        proposing the same change, 501 if the portal file has no `policyRepoDir`, and 502 if Halo
        could not open the pull request.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - name: If-Match
          in: header
          description: The `version` of the toggle, in double quotes. Another version gives 412.
          schema: {type: string}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ToggleProposal'}}}
      responses:
        '200':
          description: The pull request is open.
          content: {application/json: {schema: {$ref: '#/components/schemas/OpenedPullRequest'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '501': {$ref: '#/components/responses/Error'}
        '502': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/effects:
    get:
      operationId: listEffects
      summary: List the pull requests and notifications of the last 30 days
      responses:
        '200':
          description: The effects, newest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/EffectList'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    NewAccessRequest:
      type: object
      required: [kind, item, justification]
      properties:
        kind: {type: string, enum: [mcp-server, model, ring-opt-in, harness]}
        item: {type: string}
        justification: {type: string, minLength: 1, maxLength: 1000}
        ticket: {type: string, maxLength: 64, description: An approval rule may require it.}
    AccessRequest:
      type: object
      required: [id, user, kind, item, justification, status, createdAt]
      properties:
        id: {type: string}
        user: {type: string}
        kind: {type: string}
        item: {type: string}
        justification: {type: string}
        ring: {type: string}
        status: {type: string, enum: [pending, approved, denied, withdrawn]}
        createdAt: {$ref: '#/components/schemas/Time'}
        decidedAt: {$ref: '#/components/schemas/Time'}
        decidedBy: {type: string}
        prURL: {type: string}
        note: {type: string}
        ticket: {type: string}
        target:
          type: object
          description: The requester's ring and units at the time of the request.
          properties:
            rings: {$ref: '#/components/schemas/Texts'}
            units: {$ref: '#/components/schemas/Texts'}
        approvals: {type: array, items: {$ref: '#/components/schemas/Approval'}}
        quorum: {$ref: '#/components/schemas/Quorum'}
    RequestDecision:
      type: object
      properties:
        note: {type: string, maxLength: 1000, description: The requester sees it.}
    StatusProposal:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [running, paused, concluded]}
    ToggleProposal:
      type: object
      required: [reason]
      properties:
        reason: {type: string, minLength: 1, maxLength: 500}
        default: {type: boolean}
        expires: {type: string, format: date}
        rule: {type: string, description: The name or index of the rule for percent and lists.}
        percent: {type: number, minimum: 0, maximum: 100}
        addRings: {$ref: '#/components/schemas/Texts'}
        removeRings: {$ref: '#/components/schemas/Texts'}
        addGroups: {$ref: '#/components/schemas/Texts'}
        removeGroups: {$ref: '#/components/schemas/Texts'}
        addUsers: {$ref: '#/components/schemas/Texts'}
        removeUsers: {$ref: '#/components/schemas/Texts'}
    OpenedPullRequest:
      type: object
      required: [prURL]
      properties:
        prURL: {type: string}
        alreadyOpen: {type: boolean, description: An equal proposal had opened it before.}
    EffectList:
      type: object
      required: [effects]
      properties:
        effects: {type: array, items: {$ref: '#/components/schemas/Effect'}}
    Effect:
      type: object
      required: [id, kind, target, state, attempts, createdAt]
      properties:
        id: {type: string}
        kind:
          type: string
          description: People ask for the first three, and the server for the others.
          enum: [request.approve, experiment.status, toggle.propose,
                 experiment.pr, experiment.notify, rollout.pr, rollout.notify,
                 request.notify, budget.notify]
        target: {type: string, description: The id of the request or the name of the document.}
        state: {type: string, enum: [pending, done, abandoned]}
        attempts: {type: integer}
        verdict: {type: string, description: The verdict that was acted on or the event that is told.}
        channel: {type: string, enum: [slack, webhook]}
        policyDigest: {type: string, description: The policy that the controller decided on.}
        lastError: {type: string}
        url: {type: string}
        createdAt: {$ref: '#/components/schemas/Time'}
        doneAt: {$ref: '#/components/schemas/Time'}
