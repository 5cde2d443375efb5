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
        default: {$ref: '#/components/responses/LoginError'}
  /auth/callback:
    get:
      operationId: finishLogin
      summary: Finish a login
      security: []
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
        - {name: error_description, in: query, schema: {type: string}}
      responses:
        '302':
          description: >-
            The browser has the cookie halo_session and goes to the console. If the provider refused
            the scope groups, the browser goes back there without it.
        '400': {$ref: '#/components/responses/LoginError'}
        '401': {$ref: '#/components/responses/LoginError'}
        '403': {$ref: '#/components/responses/LoginError'}
        '429': {$ref: '#/components/responses/LoginError'}
        default: {$ref: '#/components/responses/LoginError'}
    post:
      operationId: finishLoginWithForm
      summary: Take the answer of a provider that posts a form
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              properties:
                state: {type: string}
                code: {type: string}
                error: {type: string}
                error_description: {type: string}
      responses:
        '303':
          description: The browser repeats the answer with GET, and sends its cookies then.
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
        '401': {$ref: '#/components/responses/LoginError'}
        '403': {$ref: '#/components/responses/LoginError'}
        '429': {$ref: '#/components/responses/LoginError'}
        default: {$ref: '#/components/responses/LoginError'}
  /auth/cli/start:
    post:
      operationId: startCliLogin
      summary: Begin a login of the command line
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                host:
                  description: The machine's name. It is left out unless it looks like one.
                  type: string
      responses:
        '200':
          description: A person must now confirm the code on the console's page `#/cli`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/StartedCliLogin'}
        '400': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /auth/cli/poll:
    post:
      operationId: pollCliLogin
      summary: Ask whether a person has confirmed the login
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [secret]
              properties:
                secret: {type: string}
      responses:
        '200':
          description: The answers `confirmed` and `denied` come once.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CliLoginState'}
        '400': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cli-logins/lookup:
    post:
      operationId: lookUpCliLogin
      summary: Get who asks for a login with this code
      security: [{session: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CliLoginCode'}}}
      responses:
        '200':
          description: The login still waits.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CliLogin'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cli-logins/confirm:
    post:
      operationId: confirmCliLogin
      summary: Hand this session to the command that has the code
      security: [{session: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CliLoginCode'}}}
      responses:
        '204':
          description: The code is spent, and the command gets the session.
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '429': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cli-logins/deny:
    post:
      operationId: denyCliLogin
      summary: Refuse the command that has the code
      security: [{session: []}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CliLoginCode'}}}
      responses:
        '204':
          description: The code is spent.
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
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
  responses:
    LoginError:
      description: The login failed. A client that accepts text/html gets a page.
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error: {type: string}
        text/html:
          schema: {type: string}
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
        path:
          description: The link, relative to the URL at which the client calls the server.
          type: string
    StartedCliLogin:
      type: object
      required: [secret, code, expiresIn]
      properties:
        secret: {type: string}
        code: {type: string, description: It looks like BCDF-GHJK.}
        expiresIn: {type: integer, description: The seconds for which the code works.}
        baseURL:
          description: The console's URL, if a login at the identity provider must begin there.
          type: string
    CliLoginState:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [pending, confirmed, denied]}
        session: {type: string, description: The value for the cookie halo_session.}
        expiresIn: {type: integer, description: The seconds that the session has left.}
    CliLoginCode:
      type: object
      required: [code]
      properties:
        code: {type: string, description: 'Case, blanks and dashes do not count.'}
    CliLogin:
      type: object
      required: [host, address, sameAddress, startedAt, sessionEndsAt]
      properties:
        host: {type: string, description: The command gave this name itself.}
        address: {type: string}
        sameAddress: {type: boolean, description: Whether the caller has that address too.}
        startedAt: {type: string, format: date-time}
        sessionEndsAt: {type: string, format: date-time}
