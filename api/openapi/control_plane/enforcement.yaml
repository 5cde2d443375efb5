paths:
  /ofrep/v1/evaluate/flags:
    post:
      operationId: evaluateFlags
      summary: Evaluate every toggle and experiment for one user (OFREP)
      security: [{operator: []}, {gateway: []}, {apiKey: []}, {device: []}, {credential: []}, {session: []}]
      parameters:
        - {name: If-None-Match, in: header, schema: {type: string}}
      requestBody: {$ref: '#/components/requestBodies/EvaluationRequest'}
      responses:
        '200':
          description: The toggles, and then the experiments.
          headers:
            ETag: {required: true, schema: {type: string}}
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [flags]
                properties:
                  flags: {type: array, items: {$ref: '#/components/schemas/FlagEvaluation'}}
        '304': {description: The answer is still the one with this ETag.}
        '400': {$ref: '#/components/responses/EvaluationFailure'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
    options:
      operationId: preflightFlags
      summary: Tell a browser that a page of any origin may evaluate flags with a token
      security: []
      responses:
        '204': {description: The headers of CORS.}
        '400': {$ref: '#/components/responses/Error'}
  /ofrep/v1/evaluate/flags/{key}:
    post:
      operationId: evaluateFlag
      summary: Evaluate one toggle or experiment for one user (OFREP)
      security: [{operator: []}, {gateway: []}, {apiKey: []}, {device: []}, {credential: []}, {session: []}]
      parameters: [{$ref: '#/components/parameters/FlagKey'}]
      requestBody: {$ref: '#/components/requestBodies/EvaluationRequest'}
      responses:
        '200':
          description: The user's value.
          content: {application/json: {schema: {$ref: '#/components/schemas/FlagEvaluation'}}}
        '400': {$ref: '#/components/responses/EvaluationFailure'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/EvaluationFailure'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
    options:
      operationId: preflightFlag
      summary: Tell a browser that a page of any origin may evaluate a flag with a token
      security: []
      parameters: [{$ref: '#/components/parameters/FlagKey'}]
      responses:
        '204': {description: The headers of CORS.}
        '400': {$ref: '#/components/responses/Error'}
  /api/v1/gateway/check:
    get:
      operationId: checkRequest
      summary: Tell a proxy whether to pass a request on
      description: >-
        It takes every method and every path below this one, and ignores the query and the body.
        The user is the credential that Halo issued, in `Authorization`, or else `X-Halo-Subject`.
        Without `--gateway-trust-subject` only a credential counts.
      security: [{proxy: []}]
      parameters:
        - {name: X-Halo-Subject, in: header, schema: {type: string, maxLength: 256}}
        - {name: X-Halo-Groups, in: header, description: Names with commas between them., schema: {type: string}}
      responses:
        '200':
          description: The request may pass.
          headers:
            X-Halo-Subject: {required: true, schema: {type: string}}
            X-Halo-Ring: {required: true, schema: {type: string}}
            X-Halo-Variants:
              description: '`EXPERIMENT=VARIANT`, with commas between them.'
              required: true
              schema: {type: string}
        '401': {$ref: '#/components/responses/Error'}
        '403':
          description: The user is known, and is refused.
          headers:
            X-Halo-Denied:
              required: true
              schema: {type: string, enum: [inactive, revoked, posture, budget]}
          content:
            application/json:
              schema: {type: object, required: [error], properties: {error: {type: string}}}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    apiKey: {type: apiKey, in: header, name: X-API-Key, description: Any of the bearer tokens.}
    proxy:
      type: apiKey
      in: header
      name: X-Halo-Gateway-Token
      description: The token of --gateway-check-token-file, or else of --gateway-token-file.
  parameters:
    FlagKey:
      name: key
      in: path
      required: true
      description: The name of a toggle or an experiment. `experiment:NAME` is always the experiment.
      schema: {type: string}
  requestBodies:
    EvaluationRequest:
      required: true
      content:
        application/json:
          schema:
            type: object
            properties:
              context:
                type: object
                properties:
                  targetingKey: {type: string, maxLength: 256, description: The user.}
                  groups: {type: array, items: {type: string}}
  responses:
    EvaluationFailure:
      description: The request is wrong, or the flag is unknown.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [errorCode, errorDetails]
            properties:
              key: {type: string}
              errorCode:
                type: string
                enum: [PARSE_ERROR, TARGETING_KEY_MISSING, INVALID_CONTEXT, FLAG_NOT_FOUND]
              errorDetails: {type: string}
  schemas:
    FlagEvaluation:
      type: object
      additionalProperties: false
      required: [key, value, variant, reason, metadata]
      properties:
        key: {type: string}
        value:
          description: A user outside an experiment gets its control, or an empty string if it has none.
          oneOf: [{type: boolean}, {type: string}]
        variant: {type: string, description: It is empty for a user outside the experiment.}
        reason: {type: string, enum: [STATIC, TARGETING_MATCH, SPLIT]}
        metadata:
          type: object
          required: [ring]
          properties:
            ring: {type: string}
            killed: {type: boolean, description: Only a killed flag has it.}
