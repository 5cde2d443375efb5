paths:
  /api/v1/store:
    get:
      operationId: getStore
      summary: Show the store's id
      responses:
        '200':
          description: The store that this replica serves.
          content: {application/json: {schema: {$ref: '#/components/schemas/StoreId'}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/recovery/save:
    post:
      operationId: saveState
      summary: Get this replica's state before a restore
      description: >-
        The caller is an admin, and no service token. With an operator's token it also works while
        the store is away; the log then has the call in the place of the audit.
      responses:
        '200':
          description: A snapshot for `--recover-from`. It has all tenants, and nothing is masked.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    StoreId:
      type: object
      required: [id]
      properties:
        id: {type: string, description: It is empty until the store has an id.}
