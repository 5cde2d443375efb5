#include "api/http/scim_error.h"

#include "api/common/json.h"

namespace api {

Response ScimError(int status, std::string_view detail, std::string_view type) {
  Response response{status, kScimContentType, {}, ""};
  JsonWriter json(response.body);
  json.BeginObject().Key("schemas").Raw(R"(["urn:ietf:params:scim:api:messages:2.0:Error"])");
  json.Key("status").String(std::to_string(status));
  WriteIfSet("scimType", type, json);
  json.Key("detail").String(detail).EndObject();
  return response;
}

Response AppendScimDetail(Response error, std::string_view text) {
  const JsonObject body = ParseJson(error.body).value.value_or(JsonObject()).as_object();
  const std::string detail = std::string(TextIn(body, "detail")).append("; ").append(text);
  error.body = ScimError(error.status, detail, TextIn(body, "scimType")).body;
  return error;
}

Response AsScimError(Response error) {
  if (error.content_type == kScimContentType) {
    return error;
  }
  const JsonValue body = ParseJson(error.body).value.value_or(JsonObject());
  Response response = ScimError(error.status,
                                error.status == 503 ? "directory busy or unavailable; retry"
                                                    : TextIn(body.as_object(), "error"),
                                error.status == 400 ? "invalidValue" : "");
  response.headers = std::move(error.headers);
  return response;
}

}  // namespace api
