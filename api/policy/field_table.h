// The words in which fields_root.cc and fields_kinds.cc write the field table, and the records
// that both use. Each word takes a sentence for the reference, so no field can lack one.

#pragma once

#include "api/policy/fields.h"

namespace api::policy::table {

using enum Field::Trait;

constexpr Field Typed(Field::Type type, std::string_view name, std::string_view about,
                      unsigned traits) {
  return {.name = name, .type = type, .traits = traits, .about = about};
}
constexpr Field Text(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kText, name, about, traits);
}
constexpr Field Flag(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kFlag, name, about, traits);
}
constexpr Field Integer(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kInteger, name, about, traits);
}
constexpr Field Number(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kNumber, name, about, traits);
}
constexpr Field Any(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kAny, name, about, traits);
}
constexpr Field TextOrList(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kTextOrList, name, about, traits);
}
constexpr Field Texts(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Text(name, about, traits).List();
}
// Leaving such a field out lifts a restriction, so a blank or empty value must not mean the same.
inline constexpr unsigned kRestricts = kKeptEmpty | kKeptBlank;
constexpr Field AllowList(std::string_view name, std::string_view about) {
  return Texts(name, about, kRestricts | kWarnsIfEmpty | kDecides);
}
constexpr Field Record(std::string_view name, std::span<const Field> members,
                       std::string_view about, unsigned traits = 0) {
  return Typed(Field::Type::kRecord, name, about, traits)
      .With(&Field::first_member, members.data())
      .With(&Field::member_count, members.size());
}

// Halo carries some sections to gateways, which read them with fixed types. Within these sections a
// key has the same type wherever it stands. Other keys have the type that YAML gives them.
namespace key {

constexpr Field Flag(std::string_view name) {
  return {name, Field::Type::kFlag};
}
constexpr Field Integer(std::string_view name) {
  return {name, Field::Type::kInteger};
}
constexpr Field Number(std::string_view name) {
  return {name, Field::Type::kNumber};
}
constexpr Field Text(std::string_view name) {
  return {name, Field::Type::kText};
}
constexpr Field Texts(std::string_view name) {
  return Text(name).List();
}

// clang-format off
inline constexpr Field kCarried[] = {
    Flag("distinctGroups"), Flag("enabled"), Flag("recommended"), Flag("requireSignatures"),
    Flag("scanResponses"),
    Integer("limitTokens"), Integer("maxScanBytes"), Integer("perGroup"), Integer("perUser"),
    Integer("quorum"), Integer("threshold"), Integer("timeoutMinutes"),
    Number("alertAt").List(), Number("limitUSD"),
    Texts("allow"), Texts("args"), Texts("command"), Texts("deny"), Texts("disable"),
    Texts("groups"), Texts("models"), Texts("repos"), Texts("rings"), Texts("scopes"),
    Texts("units"), Texts("users"), Text("headers").Map(),
    Text("action"), Text("clientID"), Text("clientIDMetadataURL"), Text("commit"),
    Text("cosignKey"), Text("digest"), Text("end"), Text("file"), Text("from"), Text("github"),
    Text("haloVersion"), Text("id"), Text("identifier"), Text("identity"), Text("injection"),
    Text("issuer"), Text("kind"), Text("location"), Text("mode"), Text("name"), Text("oci"),
    Text("onOverLimit"), Text("org"), Text("path"), Text("period"), Text("project"),
    Text("publicKey"), Text("reason"), Text("regex"), Text("registryName"), Text("releaseChannel"),
    Text("ring"), Text("role"), Text("rule"), Text("scan"), Text("scope"), Text("secrets"),
    Text("server"), Text("sha256"), Text("start"), Text("ticket"), Text("timezone"), Text("to"),
    Text("type"), Text("url"), Text("user"), Text("version"), Text("window"),
};
// clang-format on

}  // namespace key

constexpr Field Carried(std::string_view name, std::string_view about, unsigned traits = 0) {
  return Record(name, key::kCarried, about, traits).With(&Field::type, Field::Type::kAny);
}

inline constexpr TextFormat kVersion = {
    R"((0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?)",
    "an exact version such as 2.1.280"};
inline constexpr TextFormat kHttpUrl = {R"(https?://[^\s/?#:]\S*)", "an http or https URL"};

inline constexpr char kEngines[] = "halo-proxy, kong, external";

constexpr Field Name(std::string_view about) {
  return Text("name", about, kRequired).Like(kNameFormat);
}
constexpr Field FormatVersion(unsigned traits) {
  return Text("apiVersion", "The version of the format; the older one gives a warning.",
              kCheckedElsewhere | traits)
      .OneOf("halos.dev/v1, halos.dev/v1alpha1");
}

inline constexpr Field kServerTools[] = {
    Texts("allow", "The only tools of the server that may be used.", kDecides),
    Texts("deny", "The tools that may not be used, even if `allow` has them.", kDecides),
};
inline constexpr Field kServerAuth[] = {
    Text("mode", "How a harness logs in: `none`, `oauth`, `enterprise` or `halos`."),
    Text("issuer", "The issuer of the server's tokens."),
    Text("clientID", "The id of an OAuth client that you have registered."),
    Text("clientIDMetadataURL", "The URL of a metadata document that serves as the client's id."),
    Texts("scopes", "The OAuth scopes to ask for."),
};
inline constexpr Field kServer[] = {
    Text("name", "The server's name.", kRequired),
    Text("url", "The address of a remote server.", kForDevices),
    Texts("command", "The program and arguments that start a local server.", kForDevices),
    Text("headers", "The HTTP headers for a remote server, by name.", kForDevices).Map(),
    Record("tools", kServerTools, "Limits on the server's tools.", kForDevices),
    Record("auth", kServerAuth, "The login at a remote server.", kForDevices),
};

}  // namespace api::policy::table
