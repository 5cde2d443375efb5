// The example tokens and keys of RFC 7515 (Jones, Bradley, Sakimura) and RFC 8037 (Liusvaara).

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/identity/token.h"
#include "tests/api/identity/verifies.h"
#include "tests/support/status_matchers.h"

namespace api {
namespace {

// RFC 7515, A.1.
constexpr char kHs256Key[] =
    R"({"kty":"oct","k":"AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcg)"
    R"(UuTwjAzZr1Z9CAow"})";
constexpr char kHs256Token[] =
    "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQo"
    "gImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ.dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOE"
    "jXk";

// RFC 7515, A.2.
constexpr char kRs256Key[] =
    R"({"kty":"RSA","n":"ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4)"
    R"(qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OM)"
    R"(g0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3)"
    R"(qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4F)"
    R"(RWyuXpoQ","e":"AQAB"})";
constexpr char kRs256Token[] =
    "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGx"
    "lLmNvbS9pc19yb290Ijp0cnVlfQ.cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5R"
    "Zmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrn"
    "byTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHW"
    "EsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0ig"
    "cN_IoypGlUPQGe77Rw";

// RFC 7515, A.3.
constexpr char kEs256Key[] =
    R"({"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu)"
    R"(9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"})";
constexpr char kEs256Token[] =
    "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGx"
    "lLmNvbS9pc19yb290Ijp0cnVlfQ.DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8I"
    "SlSApmWQxfKTUJqPP3-Kg6NU1Q";

// RFC 7515, A.4.
constexpr char kEs512Key[] =
    R"({"kty":"EC","crv":"P-521","x":"AekpBQ8ST8a8VcfVOTNl353vSrDCLLJXmPk06wTjxrrjcBpXp5EOnYG_N)"
    R"(jFZ6OvLFV1jSfS9tsz4qUxcWceqwQGk","y":"ADSmRA43Z1DSNx_RvcLI87cdL07l6jQyyBXMoxVg_l2Th-x3S1)"
    R"(WDhjDly79ajL4Kkd0AZMaZmh9ubmf63e3kyMj2"})";
constexpr char kEs512Token[] =
    "eyJhbGciOiJFUzUxMiJ9.UGF5bG9hZA.AdwMgeerwtHoh-l192l60hp9wAHZFVJbLfD_UxMi70cwnZOYaRI1bKPW"
    "ROc-mZZqwqT2SI-KGDKB34XO0aw_7XdtAG8GaSwFKdCAPZgoXD2YBJZCPEX3xKpRwcdOO8KpEHwJjyqOgzDO7iKv"
    "U8vcnwNrmxYbSW9ERBXukOXolLzeO_Jn";

// RFC 8037, A.2 and A.4.
constexpr char kEdDsaKey[] =
    R"({"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"})";
constexpr char kEdDsaToken[] =
    "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc.hgyY0il_MGCjP0JzlnLWG1PPOt7-09P"
    "GcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg";

// RFC 7515, A.5.
constexpr char kUnsignedToken[] =
    "eyJhbGciOiJub25lIn0.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxl"
    "LmNvbS9pc19yb290Ijp0cnVlfQ.";

TEST(TokenRfcTest, SupportedExamplesVerifyWithTheirOwnKeyOnly) {
  EXPECT_TRUE(Verifies(kRs256Token, kRs256Key));
  EXPECT_TRUE(Verifies(kEs256Token, kEs256Key));
  EXPECT_FALSE(Verifies(kRs256Token, kEs256Key));
  EXPECT_FALSE(Verifies(kEs256Token, kRs256Key));
}

TEST(TokenRfcTest, ExampleClaimsExpiredIn2011) {
  ASSERT_OK_AND_ASSIGN(const Token token, Token::Parse(kRs256Token));
  ASSERT_TRUE(token.Claims().has_value());
  const ClaimRules rules{.issuer = "joe", .audience = ""};
  EXPECT_EQ(CheckClaims(*token.Claims(), rules, {1'300'819'379'000'000}), ClaimVerdict::kGood);
  EXPECT_EQ(CheckClaims(*token.Claims(), rules, {1'300'819'411'000'000}), ClaimVerdict::kExpired);
}

TEST(TokenRfcTest, OtherAlgorithmsAreRefusedWithTheSupportedList) {
  for (const char* token : {kHs256Token, kEs512Token, kEdDsaToken, kUnsignedToken}) {
    EXPECT_THAT(Token::Parse(token).status().ToString(), testing::HasSubstr("RS256")) << token;
  }
}

TEST(TokenRfcTest, OtherKeyTypesAreSkippedInAKeySet) {
  for (const std::string key : {kHs256Key, kEs512Key, kEdDsaKey}) {
    EXPECT_FALSE(KeySet::Parse(R"({"keys":[)" + key + "]}").ok()) << key;
    EXPECT_TRUE(Verifies(kEs256Token, key + "," + kEs256Key)) << key;
  }
}

}  // namespace
}  // namespace api
