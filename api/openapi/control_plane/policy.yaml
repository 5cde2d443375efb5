paths:
  /api/v1/policy:
    get:
      operationId: getPolicy
      summary: Get the policy in force, with secrets masked
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Policy'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/harnesses:
    get:
      operationId: listHarnesses
      summary: List what each harness can enforce
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema: {type: object, additionalProperties: {$ref: '#/components/schemas/Texts'}}
        '401': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/whoami:
    get:
      operationId: getAssignment
      summary: Get a user's ring and variants; other users need the read permission
      parameters:
        - {name: user, in: query, required: true, schema: {type: string, maxLength: 256}}
        - {name: groups, in: query, description: A comma-separated list., schema: {type: string}}
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Whoami'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/experiments:
    get:
      operationId: listExperiments
      summary: List the experiments
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/Experiment'}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/experiments/{name}:
    get:
      operationId: getExperiment
      summary: Get an experiment
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Experiment'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/rollouts:
    get:
      operationId: listRollouts
      summary: List the rollouts with their timelines
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/RolloutView'}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/rollouts/{name}:
    get:
      operationId: getRollout
      summary: Get a rollout with its timeline
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RolloutView'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/toggles:
    get:
      operationId: listToggles
      summary: List the toggles with their kill state
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ToggleList'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/toggles/{name}:
    get:
      operationId: getToggle
      summary: Get a toggle with its history
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: user, in: query, description: Adds a preview., schema: {type: string}}
        - {name: ring, in: query, description: Replaces the assigned ring., schema: {type: string}}
        - {name: groups, in: query, description: A comma-separated list., schema: {type: string}}
      responses:
        '200':
          description: With X-Policy-Stale, the answer is from the last good policy.
          headers: {X-Policy-Stale: {required: false, schema: {type: string, enum: ['1']}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ToggleDetail'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '410': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
components:
  # A policy with errors is still served, so its own words and numbers have no bounds here.
  # docs/policy.md describes the sections of a gateway and of a profile.
  schemas:
    Policy:
      type: object
      additionalProperties: false
      required: [org, rings, profiles, experiments, issues]
      properties:
        org: {type: string}
        gateway: {$ref: '#/components/schemas/PolicyGateway'}
        rings: {type: array, items: {$ref: '#/components/schemas/PolicyRing'}}
        profiles: {$ref: '#/components/schemas/Texts'}
        experiments: {type: array, items: {$ref: '#/components/schemas/Experiment'}}
        issues: {type: array, items: {$ref: '#/components/schemas/PolicyIssue'}}
    PolicyIssue:
      type: object
      additionalProperties: false
      required: [severity, path, message]
      properties:
        severity: {type: string, enum: [error, warning]}
        path: {type: string}
        message: {type: string}
    PolicyGateway:
      type: object
      additionalProperties: false
      required: [name, auth, models, upstreams]
      properties:
        apiVersion: {type: string}
        kind: {type: string}
        name: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
        baseURL: {type: string}
        protocols: {type: object, additionalProperties: {type: string}}
        auth: {type: object}
        models: {type: object, additionalProperties: {$ref: '#/components/schemas/ModelRoute'}}
        upstreams: {type: object, additionalProperties: {type: object}}
        engine: {type: string}
        pricing: {type: object, additionalProperties: {type: object}}
        budgets: {type: array, items: {type: object}}
        dlp: {type: object}
    PolicyRing:
      type: object
      additionalProperties: false
      required: [name, order, profile, membership]
      properties:
        name: {type: string}
        order: {type: integer}
        profile: {type: string}
        release: {type: string}
        membership: {$ref: '#/components/schemas/RingMembership'}
        resolved: {$ref: '#/components/schemas/PolicyProfile'}
        error: {type: string}
    RingMembership:
      type: object
      additionalProperties: false
      properties:
        users: {$ref: '#/components/schemas/Texts'}
        groups: {$ref: '#/components/schemas/Texts'}
        percent: {type: number}
        default: {type: boolean}
        optIn: {type: boolean}
    PolicyProfile:
      type: object
      additionalProperties: false
      required: [name, harnesses, models, permissions, mcp, hooks, telemetry, egress]
      properties:
        apiVersion: {type: string}
        kind: {type: string}
        name: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
        extends: {type: string}
        harnesses: {type: object, additionalProperties: {type: object}}
        models: {type: object}
        permissions: {type: object}
        mcp: {type: object}
        hooks: {type: object}
        telemetry: {type: object}
        egress: {type: object}
        sandbox: {type: object}
        extensions: {type: object}
        agents: {type: object}
        login: {type: string}
        instructions: {type: string}
        env: {type: object, additionalProperties: {type: string}}
    ModelRoute:
      type: object
      additionalProperties: false
      properties:
        upstream: {type: string}
        model: {type: string}
        targets: {type: array, items: {$ref: '#/components/schemas/ModelTarget'}}
    ModelTarget:
      type: object
      additionalProperties: false
      required: [upstream, model]
      properties:
        upstream: {type: string}
        model: {type: string}
        weight: {type: number}
        priority: {type: integer}
        timeoutSeconds: {type: integer}
    Whoami:
      type: object
      additionalProperties: false
      required: [user, groups, ring, assignments]
      properties:
        user: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        ring: {type: string}
        profile: {type: string}
        release: {type: string}
        assignments: {type: array, items: {$ref: '#/components/schemas/Assignment'}}
    Assignment:
      type: object
      additionalProperties: false
      required: [experiment, status]
      properties:
        experiment: {type: string}
        status: {type: string}
        variant: {type: string}
        control: {type: boolean}
    Experiment:
      type: object
      additionalProperties: false
      required: [name, type, axis, status, rings, variants, metrics, stopping]
      properties:
        name: {type: string}
        type: {type: string}
        axis: {type: string}
        status: {type: string}
        rings: {$ref: '#/components/schemas/Texts'}
        variants: {type: array, items: {$ref: '#/components/schemas/Variant'}}
        sampleRate: {type: number}
        metrics: {$ref: '#/components/schemas/ExperimentMetrics'}
        stopping: {$ref: '#/components/schemas/StoppingRule'}
    Variant:
      type: object
      additionalProperties: false
      required: [name, weight]
      properties:
        name: {type: string}
        weight: {type: number}
        routes: {type: object, additionalProperties: {$ref: '#/components/schemas/ModelRoute'}}
        profile: {type: string}
        control: {type: boolean}
    ExperimentMetrics:
      type: object
      additionalProperties: false
      required: [primary]
      properties:
        primary: {$ref: '#/components/schemas/MetricGoal'}
        guardrails: {type: array, items: {$ref: '#/components/schemas/MetricGoal'}}
    MetricGoal:
      type: object
      additionalProperties: false
      required: [metric, direction]
      properties:
        metric: {type: string}
        direction: {type: string}
        maxRegression: {type: number}
    StoppingRule:
      type: object
      additionalProperties: false
      required: [method]
      properties:
        method: {type: string}
        alpha: {type: number}
        minSamples: {type: integer}
        maxDays: {type: integer}
        maxSpendUSD: {type: number}
    RolloutView:
      type: object
      additionalProperties: false
      required: [rollout, timeline]
      properties:
        rollout: {$ref: '#/components/schemas/Rollout'}
        timeline: {$ref: '#/components/schemas/Timeline'}
    Rollout:
      type: object
      additionalProperties: false
      required: [name, axis, change, baseline, steps]
      properties:
        apiVersion: {type: string}
        kind: {type: string}
        name: {type: string}
        labels: {type: object, additionalProperties: {type: string}}
        axis: {type: string}
        status: {type: string}
        step: {type: string}
        experiment: {type: string}
        change: {$ref: '#/components/schemas/RolloutChange'}
        baseline: {$ref: '#/components/schemas/RolloutChange'}
        steps: {type: array, items: {$ref: '#/components/schemas/RolloutStep'}}
    RolloutChange:
      type: object
      additionalProperties: false
      properties:
        release: {type: string}
        version: {type: string}
        alias: {type: string}
    RolloutStep:
      type: object
      additionalProperties: false
      required: [name, strategy, gates]
      properties:
        name: {type: string}
        strategy: {type: string}
        ring: {type: string}
        percent: {type: number}
        bake: {type: string}
        minSamples: {type: integer}
        gates: {$ref: '#/components/schemas/RolloutGates'}
        onFailure: {type: string}
    RolloutGates:
      type: object
      additionalProperties: false
      properties:
        guardrails: {type: array, items: {$ref: '#/components/schemas/MetricGoal'}}
        scorecard: {$ref: '#/components/schemas/Scorecard'}
        approval: {type: boolean}
    Scorecard:
      type: object
      additionalProperties: false
      required: [file, variant]
      properties:
        file: {type: string}
        variant: {type: string}
        minPass1: {type: number}
        maxRegression: {type: number}
    Timeline:
      type: object
      additionalProperties: false
      required: [rollout, axis, status, experiment, change, steps, minDuration]
      properties:
        rollout: {type: string}
        axis: {type: string}
        status: {type: string}
        experiment: {type: string}
        change: {type: string}
        steps: {type: array, items: {$ref: '#/components/schemas/TimelineStep'}}
        minDuration: {type: string}
    TimelineStep:
      type: object
      additionalProperties: false
      required: [index, name, strategy, ring, percent, exposure, gates, onFailure, earliestStart]
      properties:
        index: {type: integer}
        name: {type: string}
        strategy: {type: string}
        ring: {type: string}
        percent: {type: number}
        exposure: {type: string}
        bake: {type: string}
        minSamples: {type: integer}
        gates: {$ref: '#/components/schemas/Texts'}
        onFailure: {type: string}
        earliestStart: {type: string}
        live: {type: boolean}
    ToggleList:
      type: object
      additionalProperties: false
      required: [toggles, killEnabled]
      properties:
        toggles: {type: array, items: {$ref: '#/components/schemas/Toggle'}}
        killEnabled: {type: boolean}
    ToggleDetail:
      type: object
      additionalProperties: false
      required: [toggle, history]
      properties:
        toggle: {$ref: '#/components/schemas/Toggle'}
        history: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
        preview: {$ref: '#/components/schemas/TogglePreview'}
    Toggle:
      type: object
      additionalProperties: false
      required: [name, owner, stale, axis, default, rules, payload]
      properties:
        name: {type: string}
        description: {type: string}
        owner: {type: string}
        expires: {type: string}
        stale: {type: boolean}
        axis: {type: string}
        default: {type: boolean}
        rules: {type: array, items: {$ref: '#/components/schemas/ToggleRule'}}
        payload: {$ref: '#/components/schemas/TogglePayload'}
        kill: {$ref: '#/components/schemas/ToggleKill'}
    ToggleRule:
      type: object
      additionalProperties: false
      properties:
        name: {type: string}
        rings: {$ref: '#/components/schemas/Texts'}
        groups: {$ref: '#/components/schemas/Texts'}
        users: {$ref: '#/components/schemas/Texts'}
        percent: {type: number}
        effect: {type: string}
    TogglePayload:
      type: object
      additionalProperties: false
      properties:
        harnesses: {type: object, additionalProperties: {$ref: '#/components/schemas/TogglePatch'}}
        routes: {type: object, additionalProperties: {type: string}}
    TogglePatch:
      type: object
      additionalProperties: false
      properties:
        mcpServers: {$ref: '#/components/schemas/Texts'}
        hooks: {$ref: '#/components/schemas/Texts'}
        env: {$ref: '#/components/schemas/Texts'}
        overrides: {$ref: '#/components/schemas/Texts'}
    ToggleKill:
      type: object
      additionalProperties: false
      required: [by, at]
      properties:
        by: {type: string}
        reason: {type: string}
        at: {$ref: '#/components/schemas/Time'}
    TogglePreview:
      type: object
      additionalProperties: false
      required: [subject, decision]
      properties:
        subject: {$ref: '#/components/schemas/ToggleSubject'}
        decision: {$ref: '#/components/schemas/ToggleDecision'}
    ToggleSubject:
      type: object
      additionalProperties: false
      required: [id, groups]
      properties:
        id: {type: string}
        groups: {$ref: '#/components/schemas/Texts'}
        ring: {type: string}
    ToggleDecision:
      type: object
      additionalProperties: false
      required: [name, 'on', rule, why, trace]
      properties:
        name: {type: string}
        'on': {type: boolean}
        rule: {type: integer}
        killed: {type: boolean}
        why: {type: string}
        trace: {$ref: '#/components/schemas/Texts'}
