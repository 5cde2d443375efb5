paths:
  /auth/methods:
    get:
      operationId: getLoginMethods
      summary: Get the ways to log in
      security: []
      responses:
        '200':
          description: The ways, and whether the cookie is a live session.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LoginMethods'}
        default: {$ref: '#/components/responses/Error'}
  /auth/login:
    get:
      operationId: logIn
      summary: Begin a login at the identity provider
      security: []
      responses:
        '302':
          description: The browser goes to the provider.
        default: {$ref: '#/components/responses/Error'}
  /auth/callback:
    get:
      operationId: finishLogin
      summary: Finish a login
      security: []
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
      responses:
        '302':
          description: The cookie halo_session is set.
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /auth/token:
    post:
      operationId: logInWithToken
      summary: Log in with an operator's token
      security: []
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TokenLogin'}}}
      responses:
        '204':
          description: The cookie halo_session is set.
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/login-links:
    post:
      operationId: makeLoginLink
      summary: Make a link that logs the operator in
      security: [{operator: []}]
      responses:
        '200':
          description: The link works once, for an hour, on the server's machine.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LoginLink'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /auth/link:
    get:
      operationId: followLoginLink
      summary: Log in with a link
      security: []
      parameters:
        - {name: code, in: query, schema: {type: string}}
      responses:
        '302':
          description: The cookie halo_session is set.
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /auth/logout:
    post:
      operationId: logOut
      summary: End all sessions of the cookie's user
      security: []
      responses:
        '204':
          description: The cookie is cleared.
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{id}/revoke-sessions:
    post:
      operationId: revokeSessions
      summary: End all sessions of a user
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        '204':
          description: Every replica refuses them from now on.
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    LoginMethods:
      type: object
      required: [oidc, token, loggedIn]
      properties:
        oidc: {type: boolean}
        token: {type: boolean}
        loggedIn: {type: boolean}
    TokenLogin:
      type: object
      required: [token]
      properties:
        token: {type: string}
    LoginLink:
      type: object
      required: [path]
      properties:
        path: {type: string}
