paths:
  /api/v1/me:
    get:
      operationId: getMe
      summary: Get what the caller is and has
      responses:
        '200':
          description: Roles, ring, profile and launchers.
          content: {application/json: {schema: {$ref: '#/components/schemas/Me'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/catalog:
    get:
      operationId: getCatalog
      summary: List what the caller may request
      responses:
        '200':
          description: Items by kind and name.
          content: {application/json: {schema: {$ref: '#/components/schemas/Catalog'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Me:
      type: object
      additionalProperties: false
      required: [id, org, groups, roles, grants, admin, permissions, ring, variants, selfService, launchers, requestable, optInRings, features]
      properties:
        id: {type: string}
        org: {type: string}
        kind: {type: string, enum: [service-account], description: Only a service token has it.}
        groups: {$ref: '#/components/schemas/Texts'}
        roles: {$ref: '#/components/schemas/Texts'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}
        tenantDimensions:
          description: It is there if the server has tenants.
          type: array
          items: {$ref: '#/components/schemas/TenantDimension'}
        admin: {type: boolean}
        permissions: {$ref: '#/components/schemas/Texts'}
        ring: {type: string}
        release: {type: string}
        variants: {type: array, items: {$ref: '#/components/schemas/Assignment'}}
        profile: {$ref: '#/components/schemas/OwnProfile'}
        selfService: {type: boolean}
        launchers: {$ref: '#/components/schemas/Texts'}
        launchersNeedSetup:
          type: boolean
          description: The policy offers a launcher whose settings the portal file lacks.
        launcherSetup: {type: array, items: {$ref: '#/components/schemas/LauncherSetup'}}
        requestable: {$ref: '#/components/schemas/Texts'}
        optInRings: {$ref: '#/components/schemas/Texts'}
        supportURL: {type: string}
        devInsecure: {type: boolean}
        features: {$ref: '#/components/schemas/ServerFeatures'}
    Grant:
      description: Without `tenant` it has all tenants, and without `kinds` all kinds.
      type: object
      additionalProperties: false
      required: [role]
      properties:
        role: {type: string, description: An issuer's token has `client` or `system`.}
        tenant: {$ref: '#/components/schemas/Tenancy'}
        kinds: {$ref: '#/components/schemas/Texts'}
        adapter: {type: string}
    Tenancy:
      description: The value of each dimension of a tenant.
      type: object
      additionalProperties: {type: string}
    TenantDimension:
      type: object
      additionalProperties: false
      required: [key, required]
      properties:
        key: {type: string}
        required: {type: boolean}
        header: {type: string}
    ServerFeatures:
      description: From `resources` on, each says whether the capability is configured or has data.
      type: object
      additionalProperties: false
      required: [policy, killSwitch, proposals, resources, kills, devices, experiments, toggles,
                 rollouts, releases, budgets, requests, effects, directory, credentials, auditExport]
      properties:
        policy: {type: boolean}
        killSwitch: {type: boolean}
        proposals: {type: boolean}
        resources: {type: boolean}
        kills: {type: boolean}
        devices: {type: boolean}
        experiments: {type: boolean}
        toggles: {type: boolean}
        rollouts: {type: boolean}
        releases: {type: boolean}
        budgets: {type: boolean}
        requests: {type: boolean}
        effects: {type: boolean}
        directory: {type: boolean}
        credentials: {type: boolean}
        auditExport: {type: boolean}
    LauncherSetup:
      type: object
      additionalProperties: false
      required: [launcher, missing]
      properties:
        launcher: {type: string}
        missing: {type: string}
    OwnProfile:
      type: object
      additionalProperties: false
      required: [name, harnesses, models, defaultModel, mcpServers, harnessModels, harnessDefault]
      properties:
        name: {type: string}
        harnesses: {type: object, additionalProperties: {type: string}}
        models: {$ref: '#/components/schemas/Texts'}
        defaultModel: {type: string}
        mcpServers: {$ref: '#/components/schemas/Texts'}
        sandbox: {type: string}
        harnessModels: {type: object, additionalProperties: {$ref: '#/components/schemas/Texts'}}
        harnessDefault: {type: object, additionalProperties: {type: string}}
    Catalog:
      type: object
      additionalProperties: false
      required: [harnesses, launchers, items]
      properties:
        harnesses: {type: array, items: {$ref: '#/components/schemas/CatalogHarness'}}
        launchers: {$ref: '#/components/schemas/Texts'}
        items: {type: array, items: {$ref: '#/components/schemas/CatalogItem'}}
    CatalogHarness:
      type: object
      additionalProperties: false
      required: [name, version]
      properties:
        name: {type: string}
        version: {type: string}
    CatalogItem:
      type: object
      additionalProperties: false
      required: [kind, item]
      properties:
        kind: {type: string, enum: [harness, mcp-server, model, ring-opt-in]}
        item: {type: string}
        desc: {type: string}
        needsTicket: {type: boolean, description: An approval rule asks this caller for a ticket.}
