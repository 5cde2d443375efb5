# The probes, the metrics and the console's files.
paths:
  /healthz:
    get:
      operationId: getHealth
      summary: Check that the process runs
      security: []
      responses:
        '200': {$ref: '#/components/responses/Probe'}
  /readyz:
    get:
      operationId: getReadiness
      summary: Check that the server can take requests
      security: []
      responses:
        '200': {$ref: '#/components/responses/Probe'}
        '503': {$ref: '#/components/responses/Probe'}
  /readyz/reads:
    get:
      operationId: getReadReadiness
      summary: Check that reads and the checks of proxies work, even if writes do not
      security: []
      responses:
        '200': {$ref: '#/components/responses/Probe'}
        '503': {$ref: '#/components/responses/Probe'}
  /metrics:
    get:
      operationId: getMetrics
      summary: Get the metrics, unless only another listener serves them
      description: >-
        On the API's port, only a caller with the permission `read` gets the series that name a
        tenant.
      security: []
      responses:
        '200':
          description: The metrics in Prometheus' text format.
          content: {text/plain: {schema: {type: string}}}
  /:
    get:
      operationId: getConsole
      summary: Get the console's page
      security: []
      responses:
        '200': {$ref: '#/components/responses/ConsoleFile'}
        '304': {description: The file has the tag in If-None-Match.}
  /console/{file}:
    get:
      operationId: getConsoleFile
      summary: Get a file of the console
      security: []
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        '200': {$ref: '#/components/responses/ConsoleFile'}
        '304': {description: The file has the tag in If-None-Match.}
  /console/{folder}/{file}:
    get:
      operationId: getConsoleFolderFile
      summary: Get a file in one of the console's folders
      security: []
      parameters:
        - {name: folder, in: path, required: true, schema: {type: string}}
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        '200': {$ref: '#/components/responses/ConsoleFile'}
        '304': {description: The file has the tag in If-None-Match.}
components:
  responses:
    Probe:
      description: The state of the server.
      content:
        application/json:
          schema:
            type: object
            required: [status]
            properties:
              status: {type: string}
              reason: {type: string}
              error: {type: string}
              policy:
                type: object
                properties:
                  digest: {type: string}
                  stale: {type: boolean}
              store: {type: object, additionalProperties: {type: string}}
    ConsoleFile:
      description: The file.
      content:
        text/html: {schema: {type: string}}
        text/javascript: {schema: {type: string}}
        text/css: {schema: {type: string}}
        image/svg+xml: {schema: {type: string}}
        image/png: {schema: {type: string, format: binary}}
