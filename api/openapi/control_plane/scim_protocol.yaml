# These routes follow RFC 7644. A server without SCIM answers 404 to all of them.
paths:
  /scim/v2/Users:
    get:
      operationId: listScimUsers
      summary: List or search users
      description: |-
        The list is sorted by name. While the database is unreachable, reads of users and groups
        return the replica's last known state with the header `X-Halo-Stale`.

        Filters follow the grammar of RFC 7644, section 3.4.2.2. Halo also accepts ids without
        quotes, and Entra ID's form `emails[type eq "work"].value eq "a@example.com"`.

        Halo uses an index for `eq` on ids, names, email addresses and memberships. Any other filter
        scans all users or groups, and gets 400 `tooMany` if that exceeds the request's timeout.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimFilter'}
        - {$ref: '#/components/parameters/ScimStartIndex'}
        - {$ref: '#/components/parameters/ScimCount'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      responses:
        '200': {$ref: '#/components/responses/ScimUsers'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    post:
      operationId: createScimUser
      summary: Provision a user
      description: >-
        Halo stores the attributes of the schema `ScimUser`, and discards all others, including
        passwords. A `userName` must be unique, ignoring case. There is no bulk route.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimUser'}
      responses:
        '201': {$ref: '#/components/responses/ScimUser'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/Users/{id}:
    get:
      operationId: getScimUser
      summary: Get a user
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      responses:
        '200': {$ref: '#/components/responses/ScimUser'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    put:
      operationId: replaceScimUser
      summary: Replace a user
      description: >-
        It replaces all attributes, except that `active` keeps its value if the request leaves it
        out. A deactivation works as it does in a PATCH.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimUser'}
      responses:
        '200': {$ref: '#/components/responses/ScimUser'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    patch:
      operationId: patchScimUser
      summary: Change a user
      description: |-
        Halo ignores operations on unknown paths, and null members inside a value. A `replace` with
        a null value removes an optional attribute, and Halo ignores other operations with a null
        value. A path can be `emails[FILTER].value`, and in a `remove` also `emails[FILTER]`.

        RFC 7644, section 3.5.2, says that a failed PATCH changes nothing. Halo departs from that
        rule, so that a typo cannot leave somebody with access. If a request deactivates a user and
        has an error in another attribute, it gets 400 or 409, but the user is deactivated.

        If Halo cannot write to its audit log, a deactivation fails with 500 and the provider has to
        retry, but the user's sessions and devices are revoked.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimPatch'}
      responses:
        '200': {$ref: '#/components/responses/ScimUser'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    delete:
      operationId: deleteScimUser
      summary: Delete a user
      description: >-
        Deleting a user who is in too many large groups fails with 413, but revokes the user's
        sessions and devices. Remove the user from some groups, and try again.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
      responses:
        '204': {$ref: '#/components/responses/ScimDone'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/Groups:
    get:
      operationId: listScimGroups
      summary: List or search groups
      description: >-
        The order and the filters are those of the list of users.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimFilter'}
        - {$ref: '#/components/parameters/ScimStartIndex'}
        - {$ref: '#/components/parameters/ScimCount'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      responses:
        '200': {$ref: '#/components/responses/ScimGroups'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    post:
      operationId: createScimGroup
      summary: Provision a group
      description: |-
        Halo stores the attributes of the schema `ScimGroup`, and discards all others. A
        `displayName` must be unique, ignoring case. Only users can be members. If a request names a
        group or a deleted user as a member, Halo skips that member and applies the rest.

        If a name in the policy is one group's `displayName` and another group's `externalId`, Halo
        reads it as the `externalId` if it looks like a UUID, and otherwise as the name.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimGroup'}
      responses:
        '201': {$ref: '#/components/responses/ScimGroup'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/Groups/{id}:
    get:
      operationId: getScimGroup
      summary: Get a group
      description: >-
        To read a large group cheaply, add `excludedAttributes=members`.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      responses:
        '200': {$ref: '#/components/responses/ScimGroup'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    put:
      operationId: replaceScimGroup
      summary: Replace a group
      description: |-
        It replaces all attributes. A group can have any number of members.

        If a group has ever had more than 20,000 members, Halo splits a large change into several
        transactions, and applies the removals first. Readers can see the intermediate states. If
        one transaction fails, the earlier ones stay committed, and the provider's retry completes
        the change.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimGroup'}
      responses:
        '200': {$ref: '#/components/responses/ScimGroup'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    patch:
      operationId: patchScimGroup
      summary: Change a group; the answer for over 1,000 members is 204
      description: |-
        Unknown paths and null values count as in the PATCH of a user, and a large change is split
        as in a PUT. In a `remove`, a path can be `members[value eq "ID"]`. That filter can join
        several `value eq` comparisons with `or`, and Halo refuses any other filter on `members`.

        If a request removes members and also renames the group to a name that is taken, it gets
        409, but the members are removed. This departs from RFC 7644, so that a typo cannot leave
        somebody with access.
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
        - {$ref: '#/components/parameters/ScimAttributes'}
        - {$ref: '#/components/parameters/ScimExcludedAttributes'}
      requestBody: {$ref: '#/components/requestBodies/ScimPatch'}
      responses:
        '200': {$ref: '#/components/responses/ScimGroup'}
        '204': {$ref: '#/components/responses/ScimDone'}
        '400': {$ref: '#/components/responses/ScimError'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '409': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
    delete:
      operationId: deleteScimGroup
      summary: Delete a group
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
        - {$ref: '#/components/parameters/ScimIfMatch'}
      responses:
        '204': {$ref: '#/components/responses/ScimDone'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '412': {$ref: '#/components/responses/ScimError'}
        '413': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/ServiceProviderConfig:
    get:
      operationId: getScimConfig
      summary: Get the features and limits of this server
      security: [{scim: []}]
      responses:
        '200': {$ref: '#/components/responses/ScimDescription'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/ResourceTypes:
    get:
      operationId: listScimResourceTypes
      summary: List the types of resources
      security: [{scim: []}]
      responses:
        '200': {$ref: '#/components/responses/ScimDescription'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/ResourceTypes/{id}:
    get:
      operationId: getScimResourceType
      summary: Get the type User or Group
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
      responses:
        '200': {$ref: '#/components/responses/ScimDescription'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/Schemas:
    get:
      operationId: listScimSchemas
      summary: List the schemas of users and groups
      security: [{scim: []}]
      responses:
        '200': {$ref: '#/components/responses/ScimDescription'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
  /scim/v2/Schemas/{id}:
    get:
      operationId: getScimSchema
      summary: Get a schema by its URN
      security: [{scim: []}]
      parameters:
        - {$ref: '#/components/parameters/ScimId'}
      responses:
        '200': {$ref: '#/components/responses/ScimDescription'}
        '401': {$ref: '#/components/responses/ScimError'}
        '404': {$ref: '#/components/responses/ScimError'}
        '429': {$ref: '#/components/responses/ScimError'}
        default: {$ref: '#/components/responses/ScimError'}
components:
  securitySchemes:
    scim: {type: http, scheme: bearer, description: A token of --scim-token-sha256-file.}
  parameters:
    ScimId: {name: id, in: path, required: true, schema: {type: string}}
    ScimIfMatch: {name: If-Match, in: header, schema: {type: string}}
    ScimFilter: {name: filter, in: query, schema: {type: string}}
    ScimStartIndex: {name: startIndex, in: query, schema: {type: integer, default: 1}}
    ScimCount: {name: count, in: query, schema: {type: integer, default: 100}}
    ScimAttributes: {name: attributes, in: query, schema: {type: string}}
    ScimExcludedAttributes: {name: excludedAttributes, in: query, schema: {type: string}}
  requestBodies:
    ScimUser:
      required: true
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimUser'}}}
    ScimGroup:
      required: true
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimGroup'}}}
    ScimPatch:
      required: true
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimPatch'}}}
  responses:
    ScimDone: {description: The change is made.}
    ScimUser:
      description: The user.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimUser'}}}
    ScimGroup:
      description: The group.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimGroup'}}}
    ScimUsers:
      description: A page of users, sorted by name.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimUsers'}}}
    ScimGroups:
      description: A page of groups, sorted by name.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimGroups'}}}
    ScimDescription:
      description: A document of RFC 7643, 5 to 7, or a list of them.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimDescription'}}}
    ScimError:
      description: The request was refused or failed.
      content: {application/scim+json: {schema: {$ref: '#/components/schemas/ScimError'}}}
  schemas:
    ScimUser:
      type: object
      description: A request needs userName. An answer has id, schemas and what was selected.
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        id: {type: string}
        externalId: {type: string}
        userName: {type: string}
        displayName: {type: string}
        name:
          type: object
          properties:
            formatted: {type: string}
            givenName: {type: string}
            familyName: {type: string}
        emails:
          type: array
          items:
            type: object
            properties:
              value: {type: string}
              type: {type: string}
              primary: {type: boolean}
        active: {type: boolean}
        groups: {$ref: '#/components/schemas/ScimReferences'}
        meta: {$ref: '#/components/schemas/ScimMeta'}
    ScimGroup:
      type: object
      description: A request needs displayName. An answer has id, schemas and what was selected.
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        id: {type: string}
        externalId: {type: string}
        displayName: {type: string}
        members: {$ref: '#/components/schemas/ScimReferences'}
        meta: {$ref: '#/components/schemas/ScimMeta'}
    ScimReferences:
      type: array
      items:
        type: object
        description: An answer also has the resource's URL as `$ref`.
        additionalProperties: true
        properties:
          value: {type: string}
          display: {type: string}
    ScimMeta:
      type: object
      properties:
        resourceType: {type: string}
        created: {$ref: '#/components/schemas/Time'}
        lastModified: {$ref: '#/components/schemas/Time'}
        location: {type: string}
        version: {type: string}
    ScimUsers:
      type: object
      required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        totalResults: {type: integer}
        startIndex: {type: integer}
        itemsPerPage: {type: integer}
        Resources: {type: array, items: {$ref: '#/components/schemas/ScimUser'}}
    ScimGroups:
      type: object
      required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        totalResults: {type: integer}
        startIndex: {type: integer}
        itemsPerPage: {type: integer}
        Resources: {type: array, items: {$ref: '#/components/schemas/ScimGroup'}}
    ScimPatch:
      type: object
      required: [Operations]
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        Operations:
          type: array
          minItems: 1
          maxItems: 1000
          items:
            type: object
            required: [op]
            properties:
              op: {type: string, description: 'It is add, replace or remove, in any case.'}
              path: {type: string}
              value: {description: Its type is that of the attribute.}
    ScimDescription:
      type: object
      required: [schemas]
      additionalProperties: true
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
    ScimError:
      type: object
      required: [schemas, status, detail]
      properties:
        schemas: {$ref: '#/components/schemas/Texts'}
        status: {type: string}
        scimType: {type: string}
        detail: {type: string}
