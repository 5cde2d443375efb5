paths:
  /api/v1/gateway/budget/check:
    post:
      operationId: budgetCheck
      summary: Get the counters that apply to a caller, and optionally reserve an amount
      description: |-
        Gateways take a limit of 0 to mean that there is no limit. If a budget has a limit of 0, the
        answer therefore shows a limit of one billionth of a dollar that is already used up.

        `reservedUSD` and `reservedTokens` do not include the reservation that this check has made.

        The answer is 413 if the body is too large, and 422 if a member is too long. It is 503 if
        the server has no policy yet, cannot reach its database, or is overloaded.
      security: [{gateway: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                subject: {type: string, maxLength: 256}
                groups: {$ref: '#/components/schemas/BudgetGroups'}
                ring: {type: string, maxLength: 128}
                reserve:
                  description: The most that the call can cost.
                  type: object
                  properties:
                    usd: {type: number, minimum: 0}
                    tokens: {type: number, minimum: 0}
                    ttlSeconds: {type: integer, minimum: 1, maximum: 3600, default: 900}
      responses:
        '200':
          description: The counters in the order of the policy.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [budgets]
                properties:
                  budgets: {type: array, items: {$ref: '#/components/schemas/BudgetStatus'}}
                  reservation: {$ref: '#/components/schemas/BudgetReservation'}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/gateway/budget/usage:
    post:
      operationId: budgetUsage
      summary: Count a batch of usage once
      description: |-
        Halo counts a batch completely or not at all. It remembers the batch's id for an hour, and
        does not count a repeat within that time. After a 503 or a timeout, send the batch again
        with the same id.

        A record counts in the window that contains its time `at`. If `at` is missing or in the
        future, Halo uses the current time. Halo drops a record to which no budget applies.

        Halo ignores unknown members such as `model`. It refuses one that looks like a misnamed
        member, such as `cost` without `usd`, because the spending would go uncounted.

        The answer is 413 if the body is too large, and 422 if the batch exceeds another limit or
        has no id. It is 503 if the server has no policy yet, cannot reach its database, or is
        overloaded.
      security: [{gateway: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [batch]
              properties:
                batch: {type: string, minLength: 1, maxLength: 64}
                records:
                  type: array
                  maxItems: 5000
                  items:
                    type: object
                    properties:
                      subject: {type: string, maxLength: 256}
                      groups: {$ref: '#/components/schemas/BudgetGroups'}
                      ring: {type: string, maxLength: 128}
                      usd: {type: number, minimum: 0}
                      tokens: {type: number, minimum: 0}
                      at: {$ref: '#/components/schemas/Time'}
                      reservation: {type: string, maxLength: 64}
      responses:
        '200':
          description: The batch was counted, now or within the last hour.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [records, duplicate]
                properties:
                  records: {type: integer}
                  duplicate: {type: boolean}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/budgets:
    get:
      operationId: listBudgets
      summary: List the counters of all budgets
      description: |-
        The caller needs the read permission. The list leaves out users who have neither spent nor
        reserved anything. `use=full` selects the counters that have reached a limit, and `use=near`
        those that have only reached an `alertAt` threshold.

        Paging is slow, because the server reads all counters for each page. Use `key` to follow one
        counter, or send no parameters to get all counters at once.
      parameters:
        - {name: budget, in: query, schema: {type: string}}
        - {name: key, in: query, schema: {type: string}}
        - {name: use, in: query, schema: {type: string, enum: [full, near]}}
        - {name: q, in: query, schema: {type: string}}
        - {name: sort, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: cursor, in: query, schema: {type: string}}
      responses:
        '200':
          description: >-
            A page, sorted by `policy` (and then by key), by the share that is `used`, by `usd` or
            by `tokens`. A request with no other parameters than `budget` and `key` gets all
            counters, without `matched` and `totals`.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [budgets, at]
                properties:
                  budgets: {type: array, items: {$ref: '#/components/schemas/BudgetStatus'}}
                  at: {$ref: '#/components/schemas/Time'}
                  matched: {type: integer}
                  next: {type: string}
                  totals: {type: array, items: {$ref: '#/components/schemas/BudgetTotal'}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
  /api/v1/budgets/{name}/correct:
    post:
      operationId: correctBudget
      summary: Set what a counter has spent in its current window
      description: >-
        The caller is an admin. Later usage adds to the new amount, and open reservations stay open.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: It needs one of the two amounts. The other stays as it is.
              type: object
              additionalProperties: false
              required: [key, reason]
              properties:
                key: {type: string, minLength: 1, maxLength: 512}
                spentUSD: {type: number, minimum: 0}
                spentTokens: {type: number, minimum: 0}
                reason: {type: string, minLength: 1, maxLength: 500}
      responses:
        '200':
          description: The counter after the correction.
          content: {application/json: {schema: {$ref: '#/components/schemas/BudgetStatus'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '413': {$ref: '#/components/responses/Error'}
        '422': {$ref: '#/components/responses/Error'}
        '500': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
components:
  schemas:
    BudgetTotal:
      description: The counters of one budget, whatever `q` and `use` select.
      type: object
      additionalProperties: false
      required: [budget, counters, full, near]
      properties:
        budget: {type: string}
        counters: {type: integer}
        full: {type: integer, description: These have reached a limit.}
        near: {type: integer, description: These have reached an alert but no limit.}
        fullest: {$ref: '#/components/schemas/BudgetStatus'}
    BudgetGroups: {type: array, items: {type: string}}
    BudgetStatus:
      type: object
      additionalProperties: false
      required: [budget, scope, key, window, action, spentUSD, spentTokens, resetAt]
      properties:
        budget: {type: string}
        scope: {type: string, enum: [user, group, ring, org]}
        key: {type: string}
        window: {type: string, enum: [day, week, month, rolling]}
        period: {type: string}
        action: {type: string, enum: [warn, enforce]}
        limitUSD: {type: number}
        limitTokens: {type: integer}
        spentUSD: {type: number}
        spentTokens: {type: integer}
        alertAt: {type: array, items: {type: number}}
        resetAt: {$ref: '#/components/schemas/Time'}
        reservedUSD: {type: number, description: Present while reservations are open.}
        reservedTokens: {type: integer, description: Present while reservations are open.}
    BudgetReservation:
      type: object
      additionalProperties: false
      required: [granted]
      properties:
        granted: {type: boolean}
        id: {type: string}
        expiresAt: {$ref: '#/components/schemas/Time'}
        refusedBy:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [budget, key]
            properties:
              budget: {type: string}
              key: {type: string}
