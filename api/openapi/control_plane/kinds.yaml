paths:
  /api/v1/kinds/{kind}:
    get:
      operationId: getKind
      summary: Show a kind with its schema
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string}}
      responses:
        '200':
          description: The definition, which a PUT takes as it is.
          content: {application/json: {schema: {$ref: '#/components/schemas/KindDefinition'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: putKind
      summary: Add or replace a kind in the journal
      description: >-
        It needs an admin. Every replica obeys from its next request on. The audit action is
        `kind.create` or `kind.update`.
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/KindIfMatch'}
        - name: dryRun
          in: query
          description: With `All` or `true`, nothing is written.
          schema: {type: string, enum: [All, 'true', 'false']}
        - name: adopt
          in: query
          description: Lets the definition replace a kind of the configuration file.
          schema: {type: boolean}
        - name: confirm
          in: query
          description: The types of the effects that you accept, with commas between them, or `All`.
          schema: {type: string}
        - name: skipUnsupported
          in: query
          description: Leaves out the validation rules that Halo cannot run.
          schema: {type: boolean}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/KindDefinition'}}}
      responses:
        '200':
          description: The kind was there.
          content: {application/json: {schema: {$ref: '#/components/schemas/KindResult'}}}
        '201':
          description: The kind is new.
          content: {application/json: {schema: {$ref: '#/components/schemas/KindResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteKind
      summary: Delete a kind that has no resources
      description: No other kind may name it. The audit action is `kind.delete`.
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/KindIfMatch'}
        - name: dryRun
          in: query
          description: With `All` or `true`, nothing is written.
          schema: {type: string, enum: [All, 'true', 'false']}
      responses:
        '200':
          description: The journal no longer has the kind.
          content: {application/json: {schema: {$ref: '#/components/schemas/KindResult'}}}
        '400': {$ref: '#/components/responses/Error'}
        '401': {$ref: '#/components/responses/Error'}
        '403': {$ref: '#/components/responses/Error'}
        '404': {$ref: '#/components/responses/Error'}
        '409': {$ref: '#/components/responses/Error'}
        '412': {$ref: '#/components/responses/Error'}
        '503': {$ref: '#/components/responses/Error'}
        default: {$ref: '#/components/responses/Error'}
components:
  parameters:
    KindIfMatch:
      name: If-Match
      in: header
      description: >-
        The kind's `status.updatedAt` in double quotes, or `"none"` for a kind that is not in the
        journal. The answer is 412 if the kind has changed since.
      schema: {type: string}
  schemas:
    KindDefinition:
      type: object
      additionalProperties: false
      required: [kind, plural]
      properties:
        kind: {type: string}
        plural: {type: string}
        parent_kind: {type: string}
        on_parent_delete: {type: string, enum: [restrict, cascade]}
        required_adapters: {type: array, items: {type: string}}
        references: {type: array, items: {$ref: '#/components/schemas/KindReference'}}
        conditions: {type: array, items: {type: object, additionalProperties: true}}
        name_min_len: {type: integer}
        name_max_len: {type: integer}
        verified_reports: {type: boolean, description: A server with tenants verifies all reports.}
        deletion_delay: {type: string, description: "A DELETE waits this long, such as `1h`."}
        spec_schema_name: {type: string, description: Errors call the schema by this name.}
        require_spec_schema: {type: boolean}
        schema_rules:
          type: boolean
          description: Unless it is false, defaults, list types and validation rules apply.
        schema: {type: object, additionalProperties: true, description: The schema of `spec`.}
        status: {$ref: '#/components/schemas/KindStatus'}
    KindReference:
      type: object
      additionalProperties: false
      required: [ref_type, target_kind]
      properties:
        ref_type: {type: string}
        target_kind: {type: string}
        min: {type: integer}
        max: {type: integer}
    KindStatus:
      type: object
      description: A PUT ignores it.
      additionalProperties: false
      required: [source, skippedRules]
      properties:
        source: {type: string, enum: [file, journal]}
        skippedRules: {type: array, items: {type: string}}
        updatedBy: {type: string}
        updatedAt: {type: string, format: date-time}
    KindResult:
      type: object
      additionalProperties: false
      required: [kind, result, skippedRules]
      properties:
        kind: {type: string}
        result: {type: string, enum: [created, adopted, changed, unchanged, deleted]}
        skippedRules: {type: array, items: {type: string}}
        warnings:
          type: array
          description: Each names a validation rule that is probably a mistake.
          items: {type: string}
        refused: {$ref: '#/components/schemas/RefusedResources'}
        effects:
          type: array
          description: The dry run of a PUT says what else the change would do to stored resources.
          items: {$ref: '#/components/schemas/KindEffect'}
    KindEffect:
      type: object
      additionalProperties: false
      required: [type, resources, message]
      properties:
        type: {type: string, description: "A name for programs, such as `default-changed` or `removed`."}
        resources: {type: integer, description: "How many are affected, without the unchecked ones."}
        field: {type: string, description: "The path in the spec, where `*` stands for any item or key."}
        message: {type: string}
        needsConfirmation: {type: boolean, description: The PUT gets 409 unless `confirm` names the type.}
    RefusedResources:
      type: object
      description: The dry run of a PUT lists the active resources whose specs the schema would refuse.
      additionalProperties: false
      required: [total, unchecked, items]
      properties:
        total: {type: integer}
        unchecked: {type: integer, description: The request's time ran out before these.}
        items: {type: array, description: The first 100., items: {$ref: '#/components/schemas/RefusedResource'}}
    RefusedResource:
      type: object
      additionalProperties: false
      required: [id, name, tenancy, errors]
      properties:
        id: {type: string}
        name: {type: string}
        tenancy: {type: object, additionalProperties: {type: string}}
        errors: {type: array, items: {type: string}}
