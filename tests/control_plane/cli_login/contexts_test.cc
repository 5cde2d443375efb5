// The contexts that `halo login` keeps, and which server and credential a command then uses.

#include "engine/base/bytes.h"
#include "tests/control_plane/cli_login/fixture.h"
#include "tests/support/certificate.h"

namespace plane::cli_login {
namespace {

class ContextsTest : public CliLoginPlane {
 protected:
  static std::string LogIn(const std::string& user, const std::string& arguments = "$A") {
    return "echo " + engine::ToHex(user) + " | halo login --with-token " + arguments;
  }
};
ON_STORES(ContextsTest, "Files");

TEST_P(ContextsTest, ATokenIsCheckedAndStoredPrivately) {
  Start();
  const std::string url = a().server->url();
  const std::string token = engine::ToHex(kAlice);
  EXPECT_EQ(Run(LogIn("nobody")),
            "1 error: the server answered 401: invalid token; nothing is stored\n");
  for (const std::string bad : {"", "# none\n", "one\ntwo\n", "a\x1b[2Jb"}) {
    Write("token", bad);
    EXPECT_THAT(Run("halo login $A --with-token < token"), StartsWith("1 error: ")) << bad;
  }
  EXPECT_THAT(Run(LogIn(kAlice, "$A --name 'a b'")), StartsWith("2 error: --name needs"));
  EXPECT_EQ(Run("halo context; test ! -e $FILE"), "0 no contexts; run `halo login URL`\n");

  for (const std::string& text :
       {token, "Bearer " + token + "\n", "\"me:" + token + "\"", "'me': '" + token + "'",
        "\xEF\xBB\xBF# The form is name:token.\r\n\r\nme:" + token + " # mine\r\nyou:other\r\n"}) {
    Write("token", text);
    EXPECT_EQ(Run("umask 0; halo login $A/ --with-token < token"),
              "0 logged in to " + url + " as " + kAlice + "; the current context is " +
                  url.substr(7) + "\n")
        << text;
  }
  EXPECT_EQ(Run("stat -c %a $FILE ${FILE%/*}; ls ${FILE%/*}"), "0 600\n700\ncontexts.json\n");
  EXPECT_THAT(Run("halo context; halo context -o json"), Not(HasSubstr(token)));
  EXPECT_THAT(Run("halo toggle kill github-mcp --reason x"), StartsWith("0 toggle github-mcp is"));
  EXPECT_THAT(Run("halo agents delegate planner"), HasSubstr("or run `halo login`"));
  EXPECT_THAT(Run("halo requests create nothing x --justification y"),
              EndsWith("`halo catalog` lists what you can request\n"));
  EXPECT_THAT(Run("halo logout"), StartsWith("0 the token is removed"));
  EXPECT_THAT(Run("cat $FILE"), Not(HasSubstr(token)));
  EXPECT_EQ(Run("XDG_CONFIG_HOME=relative; " + LogIn(kAlice) + " > out; ls user/.config"),
            "0 halo-contexts\n");
}

TEST_P(ContextsTest, VariablesWinAndACredentialStaysWithItsServer) {
  Start();
  Run(LogIn(kAlice, "$A --name alice") + ";" + LogIn(kCarol, "$A --name carol"));
  EXPECT_THAT(Run("halo me"), HasSubstr(kCarol));
  EXPECT_THAT(Run("halo me --server $A/"), HasSubstr(kCarol));
  EXPECT_THAT(Run("HALO_CONTEXT=alice halo me"), HasSubstr(kAlice));
  EXPECT_THAT(Run("HALO_TOKEN=" + engine::ToHex(kAlice) + " halo me"), HasSubstr(kAlice));
  EXPECT_THAT(Run("HALO_TOKEN= halo me"), StartsWith("1 error: HALO_TOKEN is empty"));
  EXPECT_THAT(Run("HALO_SERVER= halo me"), HasSubstr("HALO_SERVER is empty"));
  EXPECT_THAT(Run("halo me --server ''"), StartsWith("2 error: --server or HALO_SERVER is empty"));
  EXPECT_THAT(Run("HALO_SESSION=" + SessionValue("bob") + " halo me"), HasSubstr("bob"));
  for (const char* other : {"HALO_SERVER=http://localhost:${A##*:} halo me",
                            "halo me --server $A/other", "halo me --server https${A#http}"}) {
    EXPECT_THAT(Run(other), AllOf(StartsWith("1 error: set HALO_TOKEN"), HasSubstr("halo login")));
  }
  EXPECT_EQ(Run("HALO_CONTEXT=bob halo me"),
            "1 error: there is no context bob; you have alice, carol\n");
  EXPECT_THAT(Run("halo context use bob"), StartsWith("1 error: there is no context bob"));
  EXPECT_THAT(Run("halo context use alice; halo context list"),
              testing::ContainsRegex("\\* +alice +http[^ ]+ +alice@example.com +token"));

  Run(LogIn(kAlice, "$A --name third"));
  EXPECT_EQ(Run("halo context delete third"),
            "0 the context third is deleted, and no context is current\n");
  EXPECT_THAT(Run("halo me"), StartsWith("2 error: name the server"));
  EXPECT_THAT(Run("halo me --server $A"), HasSubstr("alice and carol are both for this server"));
  EXPECT_THAT(Run("halo context delete alice; halo me --server $A"), HasSubstr(kCarol));
}

TEST_P(ContextsTest, AContextKeepsItsCaFileAlsoForTheDoctor) {
  const support::Certificate own = Must(support::MakeCertificate());
  flags["server-https-enabled"] = "true";
  flags["server-https-cert-file"] = Write("own.pem", own.certificate);
  flags["server-https-key-file"] = Write("own.key", own.key);
  Start();
  EXPECT_THAT(Run(LogIn(kAlice)), HasSubstr("certificate"));
  EXPECT_THAT(Run(LogIn(kAlice, "${A#https://} --ca-file own.pem")), StartsWith("0 "));
  EXPECT_THAT(Run("cd policy; halo logout;" + LogIn(kCarol, "") + "> ../out; halo me"),
              HasSubstr(kCarol));
  for (const char* doctor : {"halo doctor", "halo doctor --server $A"}) {
    EXPECT_THAT(Run(doctor), HasSubstr("the server has no sink"));
  }
}

TEST_P(ContextsTest, AnOpenOrDamagedFileIsRefusedButStopsNoScript) {
  Start();
  const std::string script = "HALO_SERVER=$A HALO_TOKEN=" + engine::ToHex(kCarol) + " halo me";
  Run(LogIn(kAlice) + "; chmod 640 $FILE");
  EXPECT_THAT(Run("halo me"), AllOf(StartsWith("1 error: other users"), HasSubstr("chmod 600")));
  EXPECT_THAT(Run(script), HasSubstr(kCarol));
  Run(R"(chmod 600 $FILE; sed -i 's/"token":"/&\\r\\nA: /' $FILE)");
  EXPECT_THAT(Run("halo me"), HasSubstr("contexts.json is damaged (a credential has a control"));
  for (const std::string text : {"", "[]", R"({"contexts":[{"name":"a"}]})", R"({"current":)"}) {
    Write("damaged", text);
    EXPECT_THAT(Run("cat damaged > $FILE;" + LogIn(kAlice)), HasSubstr("is damaged")) << text;
    EXPECT_EQ(Run("cat $FILE"), "0 " + text);
  }
  EXPECT_THAT(Run(script), HasSubstr(kCarol));
}

TEST_P(ContextsTest, LoginsAtOnceLoseNoContext) {
  Start();
  Run(LogIn(kAlice, "$A --name first"));
  // The script holds the lock, and changes the file, while the logins wait for it.
  EXPECT_EQ(
      Run("exec 9< ${FILE%/*}; flock 9; cp -p $FILE before; for n in 1 2 3 4; do (exec 9<&-;" +
          LogIn(kCarol, "$A --name n$n") +
          "> out$n) & done; sleep 0.5; mv before $FILE; exec 9<&-; wait;"
          "halo context | grep -c example.com"),
      "0 5\n");
}

TEST_P(ContextsTest, LogoutRemovesTheTokenFromTheTargetOfALink) {
  Start();
  // The chain of two relative links has no target yet.
  Run("mkdir -p ${FILE%/*}; mkdir -m 755 dots; ln -s ../../dots/link $FILE; ln -s real dots/link");
  ASSERT_THAT(Run(LogIn(kAlice)), StartsWith("0 logged in"));
  EXPECT_THAT(Run("cat dots/real"), HasSubstr(engine::ToHex(kAlice)));
  EXPECT_THAT(Run("halo logout"), StartsWith("0 the token is removed"));
  EXPECT_EQ(Run("grep -r " + engine::ToHex(kAlice) + " dots config"), "1 ");
  EXPECT_EQ(Run("test -L $FILE; stat -c %a dots dots/real; ls dots"), "0 755\n600\nlink\nreal\n");
  EXPECT_THAT(Run("rm dots/real; ln -s link dots/real; " + LogIn(kAlice)),
              StartsWith("1 error: cannot follow the link"));
}

}  // namespace
}  // namespace plane::cli_login
