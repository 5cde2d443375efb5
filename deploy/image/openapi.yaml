# The image's /app/openapi/openapi.yaml. HyperFleet's default configuration names that file, and its
# kinds name these schemas. Each accepts any object. To check specs, mount a document of your own
# and name it in server.openapi_schema_path.
openapi: 3.0.3
info:
  title: Permissive spec schemas
  version: 1.0.0
paths: {}
components:
  schemas:
    ClusterSpec: {type: object}
    NodePoolSpec: {type: object}
    ChannelSpec: {type: object}
    VersionSpec: {type: object}
    WifConfigSpec: {type: object}
