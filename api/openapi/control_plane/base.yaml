# The files of this folder are merged into one document.
openapi: 3.0.3
info:
  title: Halo control plane
  description: |-
    Policy, devices, releases, the kill list and the audit. The manual's
    docs/reference/permissions.md says who may call each route, and docs/reference/limits.md has the
    limits on sizes and counts.

    A writing request may carry `X-Halo-Reason`, percent-encoded UTF-8 of at most 1,000 bytes, for
    its audit entry. It gets 400 for the parameter `dryRun` unless its operation lists that.

    The lists that take `q`, `sort`, `limit` and `cursor` share their meaning:

    - `q` has words that a row must all contain, in upper or lower case.
    - `sort` names the field to sort by. A leading `-` sorts in descending order.
    - `limit` is the number of rows in a page, and is 100 by default.
    - `cursor` is the `next` value of the previous page. Concurrent changes do not make you skip or
      repeat other rows.
  license: {name: Apache-2.0, url: 'https://www.apache.org/licenses/LICENSE-2.0'}
servers: [{url: /}]
security: [{operator: []}, {session: []}]
paths:
  /api/v1/openapi.json:
    get:
      operationId: getOpenApiJson
      summary: Get this document as JSON
      security: []
      responses:
        '200':
          description: The document.
          content: {application/json: {schema: {type: object}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/openapi.yaml:
    get:
      operationId: getOpenApiYaml
      summary: Get this document as YAML
      security: []
      responses:
        '200':
          description: The document.
          content: {application/yaml: {schema: {type: object}}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    operator: {type: http, scheme: bearer, description: A token of --admin-token-file or a service token.}
    session: {type: apiKey, in: cookie, name: halo_session}
    device: {type: http, scheme: bearer, description: The token that enrollment gave a device.}
    fleet: {type: http, scheme: bearer, description: The token of --fleet-token-file.}
    gateway: {type: http, scheme: bearer, description: The token of --gateway-token-file.}
  responses:
    Error:
      description: The request was refused or failed.
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error: {type: string}
              outcome:
                description: Whether a change that failed was made.
                type: string
                enum: [none, unknown, done]
  schemas:
    Texts: {type: array, items: {type: string}}
    Time: {type: string, format: date-time}
