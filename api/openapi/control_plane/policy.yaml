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
      description: >-
        The answer is what the policy assigns, and ignores kills. If you name no groups, Halo uses
        those of the user's newest device. It uses those of the SCIM directory if the user has no
        device, or if the server has `--scim-authoritative`.
      parameters:
        - {name: user, in: query, required: true, schema: {type: string, maxLength: 256}}
        - name: groups
          in: query
          description: Commas separate names, unless the value is an LDAP name. It may be repeated.
          schema: {type: string}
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
      parameters:
        - {name: user, in: query, description: Adds a preview., schema: {type: string}}
        - {name: ring, in: query, description: Replaces the assigned ring., schema: {type: string}}
        - name: groups
          in: query
          description: Commas separate names, unless the value is an LDAP name. It may be repeated.
          schema: {type: string}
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
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/toggles/{name}:
    get:
      operationId: getToggle
      summary: Get a toggle with its history
      description: >-
        The history consists of the toggle's audit entries, so anybody with the read permission sees
        the actors' IP addresses.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
        - {name: user, in: query, description: Adds a preview., schema: {type: string}}
        - {name: ring, in: query, description: Replaces the assigned ring., schema: {type: string}}
        - name: groups
          in: query
          description: Commas separate names, unless the value is an LDAP name. It may be repeated.
          schema: {type: string}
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
  # docs/control-plane/policy.md describes the sections of a gateway and of a profile.
  schemas:
    Policy:
      type: object
      additionalProperties: false
      required: [org, rings, profiles, experiments, issues, unenforced]
      properties:
        org: {type: string}
        gateway: {$ref: '#/components/schemas/PolicyGateway'}
        agents: {type: object, description: The section `agents` of halos.yaml.}
        rings: {type: array, items: {$ref: '#/components/schemas/PolicyRing'}}
        profiles: {$ref: '#/components/schemas/Texts'}
        experiments: {type: array, items: {$ref: '#/components/schemas/Experiment'}}
        issues: {type: array, items: {$ref: '#/components/schemas/PolicyIssue'}}
        unenforced:
          description: The sections that Halo carries and does not enforce.
          type: array
          items: {type: string}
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
        warnings:
          type: array
          description: Lists that have the user or a group only in another case. It needs `read`.
          items: {type: string}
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
        verdict: {$ref: '#/components/schemas/Verdict'}
        run: {$ref: '#/components/schemas/ExperimentRun'}
    ExperimentRun:
      type: object
      description: The latest run that the controller has recorded.
      additionalProperties: false
      required: [treatment, ended]
      properties:
        treatment: {type: string, description: A digest of what the variants get.}
        since: {type: string, format: date-time, description: 'Without it, all rows count.'}
        firstSeen:
          type: string
          format: date-time
          description: If it is set, maxDays counts from here instead of since.
        ended: {type: boolean}
    Verdict:
      type: object
      additionalProperties: false
      required: [experiment, verdict, reason, control, treatment, nControl, nTreatment, pValue,
                 effect, guardrails, evaluatedAt]
      properties:
        experiment: {type: string}
        verdict: {type: string, description: 'continue, promote, rollback or expired.'}
        reason: {type: string}
        control: {type: string}
        treatment: {type: string}
        nControl: {type: integer}
        nTreatment: {type: integer}
        pValue: {type: number, description: It is 1 if the primary metric was not tested.}
        effect: {type: number, description: It is 0 if the primary metric was not tested.}
        guardrails:
          type: array
          description: The list ends with the first guardrail that failed.
          items: {$ref: '#/components/schemas/GuardrailReport'}
        source: {type: string, description: 'gateway, cli or eval.'}
        evaluatedAt: {type: string, format: date-time}
        since: {type: string, format: date-time, description: Earlier rows did not count.}
        primary: {$ref: '#/components/schemas/PrimaryEstimate'}
    PrimaryEstimate:
      type: object
      description: >-
        Treatment minus control in the unit of the primary metric, with its confidence interval.
        It is there if both arms have two samples and not all samples are equal.
      additionalProperties: false
      required: [effect, lower, upper, confidence, controlMean, treatmentMean]
      properties:
        effect: {type: number}
        lower: {type: number}
        upper: {type: number}
        confidence: {type: number}
        controlMean: {type: number}
        treatmentMean: {type: number}
    GuardrailReport:
      type: object
      additionalProperties: false
      required: [metric, result]
      properties:
        metric: {type: string}
        source: {type: string}
        result: {$ref: '#/components/schemas/GuardrailResult'}
        absolute:
          type: boolean
          description: The control's mean is 0, so the result has differences and its limit is 0.
    GuardrailResult:
      type: object
      description: Positive is worse. Numbers are shares of the control's mean, unless that is 0.
      additionalProperties: false
      required: [status, regression, lower, upper, maxRegression]
      properties:
        status: {type: string, description: 'pass, fail or inconclusive.'}
        regression: {type: number}
        lower: {type: number}
        upper: {type: number}
        maxRegression: {type: number}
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
        state: {$ref: '#/components/schemas/RolloutState'}
        manualOnComplete:
          description: A person has these tasks when the rollout completes. The list leaves it out.
          type: array
          items: {type: string}
        stateError:
          type: string
          description: The stored state does not verify, so the controller leaves the rollout alone.
    RolloutState:
      type: object
      description: What the controller has recorded. It is there once it has a history.
      additionalProperties: false
      required: [rollout, step, enteredAt, lastAt, history]
      properties:
        rollout: {type: string}
        step: {type: integer, description: The index of the step; -1 is before the first.}
        stepName: {type: string}
        enteredAt: {type: string, format: date-time}
        halted: {type: string, description: rollback or pause.}
        haltSource: {type: string}
        haltReason: {type: string}
        done: {type: object, additionalProperties: {type: string}}
        last: {$ref: '#/components/schemas/RolloutDecision'}
        lastAt: {type: string, format: date-time}
        exposure: {$ref: '#/components/schemas/RolloutExposure'}
        history: {type: array, items: {$ref: '#/components/schemas/RolloutEvent'}}
    RolloutExposure:
      type: object
      description: What the live step gives traffic to, and since when.
      additionalProperties: false
      required: [treatment, bakeStart]
      properties:
        treatment: {type: string, description: 'A digest, or empty if the policy gives no traffic.'}
        since: {type: string, format: date-time, description: Earlier rows do not count.}
        bakeStart: {type: string, format: date-time, description: A kill moves it forward.}
        stoppedAt: {type: string, format: date-time, description: There has been no traffic since.}
    RolloutDecision:
      type: object
      description: The latest evaluation, for display. An imported one may have other members.
      properties:
        action: {type: string, description: 'none, hold, advance, complete, rollback or pause.'}
        reason: {type: string}
        gates: {type: array, items: {$ref: '#/components/schemas/GateResult'}}
        report: {$ref: '#/components/schemas/Verdict'}
    GateResult:
      type: object
      properties:
        name: {type: string}
        status: {type: string, description: 'pass, pending, unknown or fail.'}
        detail: {type: string}
    RolloutEvent:
      type: object
      additionalProperties: false
      required: [seq, at, event, index, prev, hash]
      properties:
        seq: {type: integer}
        at: {type: string, format: date-time}
        event: {type: string, description: 'enter, halt, action or resume.'}
        index: {type: integer}
        step: {type: string}
        detail: {type: string}
        key: {type: string}
        source: {type: string}
        reason: {type: string}
        prev: {type: string}
        hash: {type: string}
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
        minCacheReadRatio: {type: number}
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
        nonInferiorityMargin: {type: number}
        nonInferiorityAlpha: {type: number}
        maxCostOfPassRatio: {type: number}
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
        preview:
          type: object
          additionalProperties: false
          required: [subject, decisions]
          properties:
            subject: {$ref: '#/components/schemas/ToggleSubject'}
            decisions: {type: array, items: {$ref: '#/components/schemas/ToggleDecision'}}
    ToggleDetail:
      type: object
      additionalProperties: false
      required: [toggle, history]
      properties:
        toggle: {$ref: '#/components/schemas/Toggle'}
        version: {type: string, description: A proposal can name it in If-Match.}
        history: {type: array, items: {$ref: '#/components/schemas/AuditEntry'}}
        preview: {$ref: '#/components/schemas/TogglePreview'}
    Toggle:
      type: object
      additionalProperties: false
      required: [name, owner, stale, axis, default, rules, payload]
      properties:
        name: {type: string}
        file: {type: string, description: It is relative to the policy directory.}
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
